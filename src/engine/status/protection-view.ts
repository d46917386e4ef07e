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
import {mediumOf, type Engine} from '../../state/state.ts';
import type {EngineView} from '../../state/view.ts';
import type {WatchdogView, WitnessView} from '../../state/view-protection.ts';
import {witnessState} from '../stores/witness-state.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {WitnessConfig} from '../../config/types.ts';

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
  const {config, peers} = engine;
  const state = witnessState(engine);
  if (config.witness === null || state === null) return null;
  const {fault, writeFault, leftMs, answeredAgeMs} = state;
  const {id, leaseMs} = config.witness;
  const {witness, writeMs, readMs} = mediumOf(engine, id);
  // Like those of the peers, this node's entry describes the moment of the last read.
  const wasHeld = writeMs !== null && (readMs ?? writeMs) < writeMs + leaseMs;
  const own = wasHeld ? 'held' : writeMs === null ? 'never-seen' : 'none';
  return {
    id,
    state: fault === null ? (leftMs === null ? 'none' : 'held') : 'failed',
    detail: fault ?? '',
    ...(writeFault !== null && {writeFault}),
    leftMs,
    ttlMs: leaseMs,
    answeredAgeMs,
    revision: witness?.revision ?? 0,
    nodes: config.nodes.map((node) => {
      const peer = peers.get(node);
      return {node, lease: peer === undefined ? own : leaseOf(engine, peer, config.witness!)};
    }),
  };
}

/** Returns what the last read of the witness has shown of the peer's lease. */
function leaseOf(
  engine: Engine,
  peer: PeerRuntime,
  {id, leaseMs}: WitnessConfig,
): WitnessView['nodes'][number]['lease'] {
  const {lastMs, watchedMs, isGivenUp} = engine.peerView.health(peer.name, id, engine.nowMs);
  if (peer.oldWitnessEntry !== null) return peer.oldWitnessEntry.holdsLease ? 'held' : 'none';
  if (watchedMs === 0) return 'never-seen';
  // A slot that has not been seen to change may have been written just before the first read.
  const changedMs = lastMs ?? engine.nowMs - watchedMs;
  const isExpired = (mediumOf(engine, id).readMs ?? 0) - changedMs > leaseMs;
  if (!isExpired && isGivenUp !== true && !peer.left) return 'held';
  return !peer.left && peer.passedMs >= changedMs ? 'marked-out' : 'none';
}
