/** Checks `[disk#N]` with `type = hast` against the hast.conf of this host. */

import type {Report} from '../../../../config/findings/findings.ts';
import type {HostFacts} from '../../../../config/host-facts.ts';
import {namesOfHost, resourceOn} from './on-node.ts';
import {parseHastConf} from './parse.ts';
import type {HastFault} from './tokens.ts';
import type {ResourceBase} from '../../../../config/declare/base.ts';
import {checkOldFailover} from './old-failover.ts';

type Disk = ResourceBase & {readonly names: readonly string[]; readonly conf: string};

export function checkHost(disks: readonly Disk[], facts: HostFacts, report: Report): void {
  for (const disk of disks) checkDisk(disk, facts, report);
  checkOldFailover(facts, report);
}

function checkDisk(disk: Disk, facts: HostFacts, report: Report): void {
  const text = facts.texts?.get(disk.conf);
  if (text === undefined) return;
  const tell = ({line, message, hint}: HastFault): void => {
    const place = {file: disk.conf, line};
    report('HA_CONF_HAST_FILE', place, `${disk.rid}: ${message}`, hint);
  };
  if (typeof text !== 'string') {
    tell({line: 0, message: `this file cannot be read: ${text.failure}`});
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
