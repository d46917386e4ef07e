/**
 * Determines whether this node reaches enough of its ping targets. A target counts as reachable if
 * it has replied to a recent ping. The age of a reply is measured from when the ping was sent, so
 * late or lost replies need no special handling.
 */

import type {Engine} from './state.ts';
import type {PingConfig} from '../config/types.ts';
import {pingIntervalsKept} from '../config/times/inequalities.ts';

/**
 * True if enough ping targets answer. False if they do not, or if nothing is known yet. Null if
 * none are configured.
 */
export function pingReachable(engine: Engine): boolean | null {
  const config = engine.config.pings.get(engine.node);
  return config === undefined ? null : answeringTargets(engine, config).length >= config.needed;
}

/** Returns the targets that have replied to a recent ping. */
export function answeringTargets(engine: Engine, config: PingConfig): readonly string[] {
  const keptMs = pingIntervalsKept * config.intervalMs;
  return config.targets.filter((target) => (replyAgeMs(engine, target) ?? Infinity) < keptMs);
}

/** Returns how many ms ago the last ping that the target answered was sent, or null if none was. */
export function replyAgeMs(engine: Engine, target: string): number | null {
  const askedMs = engine.ping.askedMs.get(target);
  return askedMs === undefined ? null : engine.nowMs - askedMs;
}
