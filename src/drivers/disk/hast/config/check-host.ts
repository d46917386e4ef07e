/** Checks `[disk#N]` with `type = hast` against the hast.conf of this host. */

import type {Report} from '../../../../config/findings/findings.ts';
import type {HostFacts} from '../../../../config/check/host-facts.ts';
import type {HastDisk} from '../type.ts';
import type {ResourceConfig} from '../../../../config/types.ts';
import {namesOfHost, resourceOn} from './on-node.ts';
import {parseHastConf} from './parse.ts';
import type {HastFault} from './tokens.ts';

export function checkHastHost(
  resources: readonly ResourceConfig[],
  facts: HostFacts,
  report: Report,
): void {
  for (const resource of resources) {
    if (resource.type === 'disk.hast' && !resource.disabled) checkDisk(resource, facts, report);
  }
}

function checkDisk(disk: HastDisk, facts: HostFacts, report: Report): void {
  const text = facts.texts?.get(disk.conf);
  if (text === undefined) return;
  const tell = ({line, message, hint}: HastFault): void => {
    const place = {file: disk.conf, line};
    report('HA_CONF_HAST_FILE', place, `${disk.rid}: ${message}`, hint);
  };
  if (typeof text !== 'string') {
    tell({line: 0, message: `this file can not be read: ${text.failure}`});
    return;
  }
  const read = parseHastConf(text);
  if (!read.ok) {
    tell(read.fault);
    return;
  }
  const names = namesOfHost(facts.hostName ?? facts.nodeName, null);
  for (const name of disk.names) {
    const found = resourceOn(read.conf, name, names);
    if (found === null) continue;
    if ('message' in found) tell(found);
    else if (found.replication === 'async') {
      const message =
        `${disk.rid}: HAST resource ${name} replicates asynchronously, ` +
        'so a takeover might lose data';
      report('HA_CONF_HAST_ASYNC', {file: disk.conf, line: found.line}, message);
    }
  }
}
