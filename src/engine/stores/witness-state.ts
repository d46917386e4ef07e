/**
 * Says how well the witness works for this node. The alarms, the readiness checks and the status
 * all use this summary, whereas the rules for a takeover treat the witness like any other store.
 */

import {whyNoLease} from '../../ownership/store-trust.ts';
import {mediumOf, type Engine} from '../../state/state.ts';

export interface WitnessState {
  /** Why this node cannot use the witness at all, or null. */
  readonly fault: string | null;
  /** Why the witness takes no writes although it answers, or null. */
  readonly writeFault: string | null;
  /** True if the fault will last until an operator acts. */
  readonly needsOperator: boolean;
  /** True if there is a fault that is more than a single lost response. */
  readonly isLasting: boolean;
  /** How long ago the last successful read began. Null if there has been none. */
  readonly answeredAgeMs: number | null;
  /** What is left of `ttl` since this node's last write. Null if nothing is. */
  readonly leftMs: number | null;
}

/** Returns null if the cluster has no witness. */
export function witnessState(engine: Engine): WitnessState | null {
  const {config, nowMs} = engine;
  if (config.witness === null) return null;
  const {id, leaseMs} = config.witness;
  const {faults, readMs, writeMs, bornMs, witness} = mediumOf(engine, id);
  const distrust = whyNoLease(engine, id);
  const fault = distrust ?? faults.read;
  const needsOperator = distrust !== null || (fault !== null && witness?.isRefused === true);
  const isOverdue = nowMs - Math.min(readMs ?? bornMs, writeMs ?? bornMs) > leaseMs / 2;
  const leftMs = (writeMs ?? -Infinity) + leaseMs - nowMs;
  return {
    fault,
    writeFault: fault === null ? faults.write : null,
    needsOperator,
    isLasting: needsOperator || ((fault ?? faults.write) !== null && isOverdue),
    answeredAgeMs: readMs === null ? null : nowMs - readMs,
    leftMs: leftMs > 0 ? leftMs : null,
  };
}
