/** Says what a synchronously replicated pair risks without a heartbeat disk, bucket or witness. */

import {traitsOf} from '../../drivers/traits.ts';
import {configCodes} from '../findings/codes.ts';
import type {Finding} from '../findings/place.ts';
import {isLeasedByMajority} from '../times/inequalities.ts';
import {mainNodes} from '../times/sites.ts';
import {isStrictPair} from '../times/strict-mode.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../types.ts';

const code = 'HA_CONF_NO_MEDIUM';

/** Only `ha check` gives these notes, because such a pair is safe and needs no change. */
export function noStoreNotes(config: ClusterConfig): readonly Finding[] {
  if (config.witness !== null || config.disks.length > 0 || isLeasedByMajority(config)) return [];
  const {severity, remedy: hint} = configCodes[code];
  return config.services.flatMap((service) => {
    const primary = service.resources.find(
      (one) => !one.disabled && traitsOf(one).keepsCopy?.(one) === true,
    );
    // A pair in strict mode needs both nodes with or without a medium.
    if (primary === undefined || mainNodes(service).length !== 2 || isStrictPair(service))
      return [];
    return {...primary.place, severity, code, message: risksOf(config, service, primary), hint};
  });
}

function risksOf(
  {fences, takeover}: ClusterConfig,
  service: ServiceConfig,
  primary: ResourceConfig,
): string {
  const devices = mainNodes(service).map((node) => fences.filter((one) => one.node === node));
  const blackout =
    'the cluster has no heartbeat disk, bucket or witness, so after a blackout ' +
    `${service.name} waits until both nodes are back`;
  // In this case the warning HA_CONF_FENCE_STANDBY already says that commits wait.
  if (primary.part === 'primary' && devices.some((levels) => levels.length === 0)) return blackout;
  const powersOn =
    takeover !== 'manual' &&
    devices.every((levels) => levels.some(({action}) => action === 'reboot'));
  const power = powersOn ? ' (the first node to boot powers the other on)' : '';
  return (
    `${blackout}${power}. Its commits also wait while a failed standby cannot be fenced, ` +
    'for example because its management controller has lost power too'
  );
}
