/**
 * `[ping]` of cluster.conf: the addresses that a node pings to find out whether it is cut off from
 * the network.
 */

import {nodeName, type NodeName} from '../../base/common/ids.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {Report} from '../findings/findings.ts';
import type {IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import {readSection, type Section} from '../section/section.ts';
import type {PingConfig, Timing} from '../types.ts';
import {limits} from '../../base/common/limit-table.ts';
import {pingIntervalsKept} from '../times/inequalities.ts';
import {majorityOf} from '../../lease/majority.ts';

const targetsMax = limits.cluster.pingTargets.most;
const intervalMsMin = 50;

export const pingKeys = {
  targets: key.addresses(
    'One to eight addresses that answer pings. Write a link-local address as `fe80::1%eth0`. ' +
      'Do not use the addresses of cluster nodes.',
    {scoped: true},
  ),
  needed: key.integer(
    'The number of targets that must answer for the node to count as connected.',
    {range: [1, targetsMax], otherwise: 'more than half of the targets', scoped: true},
  ),
  interval: key.duration(
    'The interval between two pings to the same target. The sum 3 x interval + beat + delay ' +
      'must not exceed `dead`.',
    {range: [intervalMsMin, '1m'], otherwise: '`beat`, or less if `dead` is short', scoped: true},
  ),
} as const;

export interface PingSource {
  readonly section: IniSection | null;
  readonly nodes: readonly string[];
  readonly timing: Timing;
  /** Dead times of all links. */
  readonly deadMs: readonly number[];
}

/** Returns the ping targets of each node that has any. */
export function readPings(source: PingSource, report: Report): ReadonlyMap<NodeName, PingConfig> {
  const pings = new Map<NodeName, PingConfig>();
  const {section, nodes} = source;
  if (section === null) return pings;
  const values = readSection(section, pingKeys, {report, nodes});
  for (const node of nodes) {
    const ping = readPing(values, node, {...source, report});
    if (ping !== null) pings.set(nodeName(node), ping);
  }
  return pings;
}

function readPing(
  values: Section<typeof pingKeys>,
  node: string,
  source: PingSource & {readonly report: Report},
): PingConfig | null {
  const {report} = source;
  const place = values.placeOf('targets', node);
  const targets = [...new Set(values.get('targets', node) ?? [])];
  if (targets.length === 0) {
    if (!values.has('targets', node)) {
      const hint =
        'Set "targets" to a list of one to eight addresses, such as the address of the gateway.';
      report('HA_CONF_PING_TARGETS', place, '[ping] lacks the key "targets"', hint);
    }
    return null;
  }
  if (targets.length > targetsMax) {
    const found = `${targets.length} addresses`;
    const message = `the key "targets" lists ${found}, but the limit is ${targetsMax}`;
    report('HA_CONF_PING_TARGETS', place, message);
  }
  const needed = values.get('needed', node) ?? majorityOf(targets.length);
  if (needed > targets.length) {
    const message =
      `needed = ${needed} requires replies from ${needed} ping targets, ` +
      `but the key "targets" lists only ${targets.length}`;
    report('HA_CONF_PING_TARGETS', values.placeOf('needed', node), message);
  }
  const latestMs = latestInterval(source);
  const fittingMs = Math.max(intervalMsMin, Math.min(source.timing.beatMs, latestMs));
  const intervalMs = values.get('interval', node) ?? fittingMs;
  if (intervalMs > latestMs) reportSlow(values.placeOf('interval', node), intervalMs, source);
  return {targets, needed, intervalMs, place};
}

/**
 * Returns the longest safe interval between two pings.
 *
 * A node that loses its network must find this out from the pings before its peer's dead time
 * expires. Otherwise it could take over a service that the peer still runs. The formula assumes the
 * worst case: the peer's last heartbeat was sent one beat before the outage, and the last ping
 * reply arrived just before the outage.
 */
function latestInterval({timing, deadMs}: PingSource): number {
  const spanMs = Math.min(timing.deadMs, ...deadMs) - timing.beatMs - timing.delayMs;
  return Math.floor(spanMs / pingIntervalsKept);
}

function reportSlow(
  place: PingConfig['place'],
  intervalMs: number,
  source: PingSource & {readonly report: Report},
): void {
  const {timing, deadMs, report} = source;
  const neededMs = pingIntervalsKept * intervalMs + timing.beatMs + timing.delayMs;
  const shortestMs = Math.min(timing.deadMs, ...deadMs);
  const message =
    `the ping interval is too long: 3 x interval + beat + delay is ${formatDuration(neededMs)}, ` +
    `but must not exceed the dead time of ${formatDuration(shortestMs)}`;
  const latestMs = latestInterval(source);
  const hint =
    latestMs < intervalMsMin ? undefined : `Write interval = ${formatDuration(latestMs)}.`;
  report('HA_CONF_PING_SLOW', place, message, hint);
}
