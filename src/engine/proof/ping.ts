/**
 * Decides whether this node reaches enough of its ping targets. A target counts as reachable if it
 * has replied to a recent ping. The age of a reply is measured from when the ping was sent, so late
 * or lost replies need no special handling.
 */

import {pingIntervalsKept} from '../../config/ping.ts';
import type {PingConfig} from '../../config/types.ts';
import type {Engine} from '../state/state.ts';
import {markAllDirty} from '../state/state.ts';
import type {Input} from '../state/types.ts';
import type {PingView} from '../state/view.ts';

/**
 * True if enough ping targets answer. False if they do not, or if nothing is known yet. Null if
 * none are configured.
 */
export function pingReachable(engine: Engine): boolean | null {
  const config = engine.config.pings.get(engine.node);
  return config === undefined ? null : answering(engine, config).length >= config.needed;
}

export function onPinged(engine: Engine, input: Input & {readonly type: 'pinged'}): void {
  const {ping} = engine;
  const configured = engine.config.pings.get(engine.node)?.targets ?? [];
  for (const target of ping.askedMs.keys()) {
    if (!configured.includes(target)) ping.askedMs.delete(target);
  }
  for (const {target, askedMs} of input.answers) {
    if (!configured.includes(target)) continue;
    ping.askedMs.set(target, Math.max(ping.askedMs.get(target) ?? -Infinity, askedMs));
  }
  ping.fault = input.fault;
  const reachable = pingReachable(engine);
  if (reachable === ping.reachable) return;
  ping.reachable = reachable;
  markAllDirty(engine);
}

export function pingView(engine: Engine): PingView | null {
  const config = engine.config.pings.get(engine.node);
  if (config === undefined) return null;
  const answered = answering(engine, config);
  return {
    needed: config.needed,
    reachable: answered.length >= config.needed,
    fault: engine.ping.fault,
    targets: config.targets.map((address) => ({
      address,
      answers: answered.includes(address),
      ageMs: ageOf(engine, address),
    })),
  };
}

/** Returns text for an alarm or a verdict that says how many ping targets answer. */
export function pingText(engine: Engine, config: PingConfig): string {
  const count = answering(engine, config).length;
  const {targets, needed} = config;
  const counts = `${count} of ${targets.length} ping targets answer, but ${needed} must answer`;
  return engine.ping.fault === null ? counts : `${counts} (${engine.ping.fault})`;
}

function answering(engine: Engine, config: PingConfig): readonly string[] {
  const keptMs = pingIntervalsKept * config.intervalMs;
  return config.targets.filter((target) => (ageOf(engine, target) ?? Infinity) < keptMs);
}

function ageOf(engine: Engine, target: string): number | null {
  const askedMs = engine.ping.askedMs.get(target);
  return askedMs === undefined ? null : engine.nowMs - askedMs;
}
