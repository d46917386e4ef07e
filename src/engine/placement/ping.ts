/**
 * Stores the replies of the ping targets, and describes them for the status. Ping targets are
 * addresses outside the cluster, such as gateways, that show whether this node's own network works.
 */

import type {PingConfig} from '../../config/types.ts';
import type {Engine} from '../../state/state.ts';
import type {Input} from '../../state/inputs.ts';
import type {PingView} from '../../state/view-protection.ts';
import {answeringTargets, replyAgeMs} from '../../state/ping.ts';

/** Stores the results of a round of pings. */
export function onPinged(engine: Engine, input: Input & {readonly type: 'pinged'}): void {
  const {ping} = engine;
  const configured = engine.config.pings.get(engine.node)?.targets ?? [];
  // `askedMs` holds, for each target, the send time of the last ping that it has answered.
  for (const target of ping.askedMs.keys()) {
    if (!configured.includes(target)) ping.askedMs.delete(target);
  }
  for (const {target, askedMs} of input.answers) {
    if (!configured.includes(target)) continue;
    ping.askedMs.set(target, Math.max(ping.askedMs.get(target) ?? -Infinity, askedMs));
  }
  ping.fault = input.fault;
}

/** Returns the state of the ping targets for `ha status`, or null if this node has none. */
export function pingView(engine: Engine): PingView | null {
  const config = engine.config.pings.get(engine.node);
  if (config === undefined) return null;
  const answered = answeringTargets(engine, config);
  return {
    needed: config.needed,
    reachable: answered.length >= config.needed,
    fault: engine.ping.fault,
    targets: config.targets.map((address) => ({
      address,
      answers: answered.includes(address),
      ageMs: replyAgeMs(engine, address),
    })),
  };
}

/** Returns text for an alarm or a verdict that says how many ping targets answer. */
export function pingText(engine: Engine, config: PingConfig): string {
  const count = answeringTargets(engine, config).length;
  const {targets, needed} = config;
  const counts = `${count} of ${targets.length} ping targets answer, but ${needed} must answer`;
  return engine.ping.fault === null ? counts : `${counts} (${engine.ping.fault})`;
}
