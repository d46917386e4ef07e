/**
 * Builds the status of this node's guard, its watchdog and the witness.
 *
 * The *guard* is the separate process that stops or suspends services when this node's lease
 * expires.
 *
 * A `keepRisk` is the reason why the guard would end services, or the watchdog would reset the
 * node, after `ha daemon stop --keep`. It is null if there is no such risk.
 */

import {guardKeepRisk} from '../guard/guard-at-exit.ts';
import {whyGuardCannotReset} from '../guard/guard-abilities.ts';
import {watchdogKeepRisk} from '../guard/watchdog-at-exit.ts';
import type {Engine} from '../../state/state.ts';
import type {EngineView} from '../../state/view.ts';
import type {WatchdogView, WitnessView} from '../../state/view-protection.ts';
import type {WitnessRow} from '../../arbitration/witness.ts';
import {holdsWitnessLease} from '../../ownership/witness.ts';

/** Returns the state of the guard process and its last report, unless the guard is off. */
export function guardView(engine: Engine): Pick<EngineView, 'guard'> {
  const {state, detail, pid, replacedCount, resetFault, last: latest} = engine.guard;
  if (state === 'off') return {};
  const last = latest && {...latest.news, ageMs: Math.max(0, engine.nowMs - latest.atMs)};
  const risks = {noReset: whyGuardCannotReset(engine), keepRisk: guardKeepRisk(engine)};
  return {guard: {state, detail, pid, replacedCount, resetFault, ...risks, last}};
}

/** Returns the settings and the state of this node's watchdog. */
export function watchdogView(engine: Engine): WatchdogView {
  const {watchdog, config, node, nowMs} = engine;
  const configured = config.watchdogs.get(node) ?? watchdog.config;
  return {
    mode: config.watchdogs.get(node)?.mode ?? 'off',
    state: watchdog.state,
    device: configured?.device ?? null,
    timeoutMs: watchdog.state === 'armed' ? watchdog.timeoutMs : null,
    proof: watchdog.proof,
    detail: watchdog.detail,
    fedAgeMs: watchdog.fedMs === null ? null : nowMs - watchdog.fedMs,
    selfFence: configured?.selfFence ?? null,
    keepRisk: watchdogKeepRisk(engine),
  };
}

/** Returns the state of the witness as plain data, or null if none is configured. */
export function witnessView(engine: Engine): WitnessView | null {
  const {witness, config, nowMs} = engine;
  if (config.witness === null) return null;
  const {fault, answeredMs, lease, revision} = witness;
  const holds = holdsWitnessLease(engine);
  return {
    id: config.witness.id,
    state: fault !== null ? 'failed' : holds ? 'held' : 'none',
    detail: fault === null ? '' : `${fault.kind}: ${fault.detail}`,
    ...(witness.write.fault !== null && {writeFault: witness.write.fault.detail}),
    leftMs: holds ? lease.untilMs - nowMs : null,
    ttlMs: config.witness.ttlMs,
    answeredAgeMs: answeredMs === null ? null : nowMs - answeredMs,
    revision,
    nodes: config.nodes.map((node) => ({node, lease: leaseOf(witness.rows.get(node))})),
  };
}

/**
 * Returns the state of a node's lease from its entries on the witness. `present` exists while it
 * holds a lease, and `member` once it has ever joined. `mark` is written by another node that is
 * taking over, and keeps this one from getting a new lease too early.
 */
function leaseOf(row: WitnessRow | undefined): WitnessView['nodes'][number]['lease'] {
  if (row === undefined || (row.present === null && row.member === null)) return 'never-seen';
  if (row.present !== null) return 'held';
  return row.mark === null ? 'none' : 'marked-out';
}
