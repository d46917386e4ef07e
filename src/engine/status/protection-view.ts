/**
 * Builds the status of this node's guard, its watchdog and the witness.
 *
 * The *guard* is the separate process that stops or suspends services when this node's lease
 * expires. The code's *arbiter* is the manual's witness, the etcd server that stores the leases.
 *
 * A `keepRisk` is the reason why the guard would end services, or the watchdog would reset the
 * node, after `ha daemon stop --keep`. It is null if there is no such risk.
 */

import {guardKeepRisk} from '../proof/guard-at-exit.ts';
import {whyGuardCannotReset} from '../proof/guard-abilities.ts';
import {watchdogKeepRisk} from '../proof/watchdog-at-exit.ts';
import type {Engine} from '../../state/state.ts';
import type {EngineView} from '../../state/view.ts';
import type {WatchdogView, ArbiterView} from '../../state/view-protection.ts';
import type {ArbiterRow} from '../../arbitration/arbiter.ts';
import {holdsWitnessLease} from '../../ownership/arbiter.ts';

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

/** Returns the state of the witness (`arbiter`) as plain data, or null if none is configured. */
export function arbiterView(engine: Engine): ArbiterView | null {
  const {arbiter, config, nowMs} = engine;
  if (config.arbiter === null) return null;
  const {fault, answeredMs, lease, revision} = arbiter;
  const holds = holdsWitnessLease(engine);
  return {
    id: config.arbiter.id,
    state: fault !== null ? 'failed' : holds ? 'held' : 'none',
    detail: fault === null ? '' : `${fault.kind}: ${fault.detail}`,
    ...(arbiter.write.fault !== null && {writeFault: arbiter.write.fault.detail}),
    leftMs: holds ? lease.untilMs - nowMs : null,
    ttlMs: config.arbiter.ttlMs,
    answeredAgeMs: answeredMs === null ? null : nowMs - answeredMs,
    revision,
    nodes: config.nodes.map((node) => ({node, lease: leaseOf(arbiter.rows.get(node))})),
  };
}

/**
 * Returns the state of a node's lease from its entries on the witness. `present` exists while it
 * holds a lease, and `member` once it has ever joined. `mark` is written by another node that is
 * taking over, and keeps this one from getting a new lease too early.
 */
function leaseOf(row: ArbiterRow | undefined): ArbiterView['nodes'][number]['lease'] {
  if (row === undefined || (row.present === null && row.member === null)) return 'never-seen';
  if (row.present !== null) return 'held';
  return row.mark === null ? 'none' : 'marked-out';
}
