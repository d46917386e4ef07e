/**
 * The longest time that fencing can take, and which node waits if two nodes want to fence each
 * other.
 */

import {isBlind} from './fence-seen.ts';
import {leasesOf} from './inequalities.ts';
import {rereadMs} from './silence.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ClusterConfig, FenceConfig, Timing} from '../types.ts';
import {storesOf} from '../../lease/groups.ts';

type Fenced = Pick<ClusterConfig, 'fences' | 'timing'>;

const levelsOf = (fences: readonly FenceConfig[], node: NodeName): readonly FenceConfig[] =>
  fences.filter((fence) => fence.node === node);

/** The longest time in ms that fencing `node` can take, including all levels and retries. */
export function fenceMsMax({fences}: Fenced, node: NodeName): number {
  return levelsOf(fences, node).reduce(
    (sumMs, {timeoutMs, retries}) => sumMs + timeoutMs * (retries + 1),
    0,
  );
}

/**
 * When two nodes lose their connection, one may notice it later than the other. Returns the largest
 * possible difference, ms. docs/reference/rules.md calls it T_skew.
 */
export function skewMs({beatMs, delayMs, stallMs}: Timing): number {
  return beatMs + delayMs + stallMs;
}

/**
 * The longest time in ms from a lost connection until `node` has finished its first attempt to
 * fence a peer. It is the sum of two times:
 * - `skewMs`, because `node` may notice the loss later than the peer
 * - the longest timeout of any peer's first fence device
 *
 * Timing rule I11 (docs/reference/rules.md) recommends that the peers wait at least this long
 * before they fence `node`, so that two nodes do not fence each other.
 */
export function firstShotMs({fences, timing}: Fenced, node: NodeName): number {
  const others = fences.filter((fence) => fence.node !== node);
  const first = others.filter(
    (one) => !others.some((other) => other.node === one.node && other.level < one.level),
  );
  return Math.max(0, ...first.map(({timeoutMs}) => timeoutMs)) + skewMs(timing);
}

/**
 * Returns the first fence device of `node`, for querying its power state. Null if there is no
 * device, or if it can not report the power state.
 */
export function powerDeviceOf(
  {fences}: Pick<ClusterConfig, 'fences'>,
  node: NodeName,
): FenceConfig | null {
  const first = fences.find((fence) => fence.node === node);
  return first === undefined || isBlind(first) ? null : first;
}

/** A heartbeat is missed after so many beats. The device of its node is then asked. */
export const lateBeats = 1.2;
/** A device that answers later than this has probably lost a packet, ms. */
export const promptMs = 1_000;
/** From the `off` at the device until the machine does nothing more, ms. */
const supplyMs = 1_500;
/**
 * One slow call says little about the next, so a slow device is assumed to hold a request for at
 * least this many ms. That is the sum of an agent's usual `login_timeout` and `shell_timeout`.
 */
const heldUpMs = 8_000;

/** How long a silent node gets to be heard again, if its device did not answer promptly. */
export function secondLookMs({beatMs, delayMs}: Timing): number {
  return 2 * beatMs + delayMs;
}

/** From the start of a fencing until its `off`, if a `status` takes `callMs`. */
export function beforeOffMs(timing: Timing, callMs: number): number {
  return callMs + (callMs > 0.7 * promptMs ? secondLookMs(timing) : 0);
}

/** The measurements of a fence device that was slow once, and is prompt again. */
export interface Recovery {
  /** When the first prompt call after the slow one began. */
  readonly sinceMs: number;
  /** How long the slow call took. */
  readonly slowMs: number;
  /** How long the other calls took at most. */
  readonly callMs: number;
}

/**
 * Returns the time by which a fencing that was held up by the slow device has cut the power. Its
 * call may have begun just before the device recovered. The second look, a repeated `status` and
 * the `off` follow.
 */
export function heldUpUntilMs(timing: Timing, {sinceMs, slowMs, callMs}: Recovery): number {
  return sinceMs + Math.max(slowMs, heldUpMs) + secondLookMs(timing) + 2 * callMs + supplyMs;
}

/**
 * The fence delay of `node`: how many ms a peer that runs fewer services waits before it fences
 * `node`. If both want to fence each other, this lets `node` fence first and survive.
 *
 * `callMs` is a `status` of the device that `node` would call. A fencing sends its `off` after two
 * of them. The measured delay counts only if it is about a third of what the timeout gives: so two
 * of them, and a fencing, end before the delay of a node that has measured nothing.
 */
export function biasMs(config: Fenced, node: NodeName, callMs = Infinity): number {
  const {timing} = config;
  const longestMs = firstShotMs(config, node);
  const measuredMs = skewMs(timing) + beforeOffMs(timing, callMs) + callMs + supplyMs;
  const isPrompt = 3 * measuredMs <= longestMs + skewMs(timing);
  return levelsOf(config.fences, node)[0]?.delayMs ?? (isPrompt ? measuredMs : longestMs);
}

/**
 * Returns the shortest and the longest time in ms that the node `own` waits before it fences
 * `node`.
 *
 * The wait keeps two nodes from fencing each other at the same time. The node that believes it runs
 * fewer services is the one that waits, for the fence delay of the other node. If both believe
 * this, both wait. To break that tie, the node that is listed later in `nodes` waits longer: for
 * the sum of both nodes' fence delays. A measured device only shortens the wait. With a lease it
 * ends when that has run out.
 */
export function turnSpan(
  config: Fenced & Pick<ClusterConfig, 'nodes' | 'services' | 'disks' | 'witness' | 'quorum'>,
  node: NodeName,
  own: NodeName,
): {readonly fromMs: number; readonly untilMs: number} {
  const {nodes, services} = config;
  const shared = services.filter((one) => one.nodes.includes(node) && one.nodes.includes(own));
  const onceMs = biasMs(config, node);
  const isLater = shared.length > 1 && nodes.indexOf(own) > nodes.indexOf(node);
  const untilMs = isLater ? onceMs + biasMs(config, own) : onceMs;
  const isWritten = levelsOf(config.fences, node)[0]?.delayMs != null;
  if (leasesOf(config).length === 0 || isWritten) {
    return {fromMs: shared.length > 1 ? 0 : biasMs(config, node, 0), untilMs};
  }
  // From the silence until the end of the lease is seen: in a read, or in the others' heartbeats.
  const {quorum, timing} = config;
  const seenMs = Math.max(
    ...storesOf(config).map((disk) => Math.max(0, disk.leaseMs - disk.deadMs) + rereadMs(disk)),
    quorum?.leaseMs == null ? 0 : 3 * timing.beatMs + 4 * timing.delayMs,
  );
  return {fromMs: 0, untilMs: Math.min(untilMs, seenMs)};
}
