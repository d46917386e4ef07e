/**
 * Checks whether this host's watchdog is reliable enough to prove a reset (proof P3). If it is not,
 * an expired lease only proves that a working daemon would have stopped the service (P2). Other
 * hosts' watchdogs can not be checked from here. The daemon repeats the check when it arms the
 * watchdog, because some properties are only visible then.
 */

import {presumedOptions} from '../../arbitration/watchdog-drivers.ts';
import {gradeWatchdog} from '../../arbitration/watchdog.ts';
import type {HostFacts} from '../../config/host-facts.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {NodeName} from '../../base/common/ids.ts';

export interface WeakWatchdog {
  readonly node: NodeName;
  /** Why the watchdog is not reliable enough to prove a reset (proof P3). */
  readonly why: string;
}

/**
 * Used in place of the watchdog's name if the name is unknown. Some drivers only report the name
 * when the device is opened, and this check must not open it, because that arms the watchdog. A
 * watchdog with an unknown name is assumed to be a hardware watchdog.
 */
const nameNotAsked = 'its watchdog';

export function weakWatchdogs(config: ClusterConfig, facts: HostFacts): readonly WeakWatchdog[] {
  const node = config.nodes.find((name) => name === facts.nodeName);
  const watchdog = node === undefined ? undefined : config.watchdogs.get(node);
  if (node === undefined || watchdog === undefined || facts.watchdog === undefined) return [];
  const {kind, isVirtual, identity = nameNotAsked, driver} = facts.watchdog;
  if (kind === 'missing') return [{node, why: `${watchdog.device} does not exist`}];
  const unfit = sayUnfit(watchdog.timeoutMs, driver?.limitsMs);
  if (unfit !== null) return [{node, why: unfit}];
  const {proof, detail} = gradeWatchdog({
    identity,
    options: driver?.options ?? presumedOptions(identity),
    nowayout: driver?.nowayout ?? null,
    action: driver?.action ?? null,
    isDriver: kind === 'device',
    isVirtual,
    assume: watchdog.assume,
  });
  return proof === 'P3' ? [] : [{node, why: detail}];
}

/**
 * Returns an error message if the driver does not support the configured timeout. Otherwise null.
 */
function sayUnfit(timeoutMs: number, limitsMs: readonly [number, number] = [0, 0]): string | null {
  const [minMs, maxMs] = limitsMs;
  if (timeoutMs >= minMs && (maxMs === 0 || timeoutMs <= maxMs)) return null;
  const limit = timeoutMs < minMs ? `${formatDuration(minMs)} or more` : formatDuration(maxMs);
  const most = timeoutMs < minMs ? limit : `${limit} at most`;
  return (
    `the watchdog driver supports a timeout of ${most}, but ${formatDuration(timeoutMs)} is ` +
    'needed'
  );
}
