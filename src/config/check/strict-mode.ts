/** Says which single failure stops the writes of a database with `synchronous_strict`. */

import {configCodes} from '../findings/codes.ts';
import type {Finding} from '../findings/place.ts';
import {isStrictPair, strictNodesOf, strictResource} from '../times/strict-mode.ts';
import type {ClusterConfig} from '../types.ts';

const code = 'HA_CONF_STRICT_NO_SPARE';

/** Only `ha check` gives these notes, because the operator has asked for this behaviour. */
export function strictModeNotes({services}: ClusterConfig): readonly Finding[] {
  const {severity, remedy: hint} = configCodes[code];
  return services.flatMap((service) => {
    const {name, drpnodes} = service;
    const resource = strictResource(service);
    if (resource === undefined) return [];
    const isAloneAtFarSite =
      drpnodes.length === 1 && !strictNodesOf(service).includes(drpnodes[0]!);
    const times = [
      ...(isStrictPair(service)
        ? ['while either of its nodes is down, even after a failover']
        : []),
      ...(isAloneAtFarSite
        ? [`while it runs on ${drpnodes[0]}, which has no standby at its site`]
        : []),
    ];
    if (times.length === 0) return [];
    const when = times.join(', or ');
    const message = `${name} has synchronous_strict, so its clients cannot write ${when}`;
    return {...resource.place, severity, code, message, hint};
  });
}
