/**
 * Decides whether this node may start the service now (docs/safety.md). Five conditions are checked
 * in order. The result names the first condition that is not fulfilled, and when to check again.
 */

import {proofRank} from '../../arbitration/types.ts';
import {isByOrder} from '../../config/placement.ts';
import type {Verdict} from '../../arbitration/types.ts';
import type {Cause} from '../../kernel/words.ts';
import {exitCodes} from '../../kernel/exit-codes.ts';
import {staleCopy} from '../../ownership/copies.ts';
import {cause} from '../state/emit.ts';
import type {Reading} from '../../ownership/evidence.ts';
import {placementText, unmetHere} from '../placement/relations.ts';
import type {Engine} from '../state/state.ts';
import {isAlive} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {awaitsOrder} from '../../ownership/other-site.ts';
import {passPeers} from '../../ownership/pass-peers.ts';
import {ranking, orderNow} from './rank.ts';
import {
  ours,
  no,
  stalled,
  type Over,
  type MayStart,
  type Refusal,
} from '../../ownership/refusal.ts';
import {lastOwner, handedBy} from '../../ownership/title.ts';
import {owedLook} from '../../ownership/fresh-probe.ts';

export function mayStart(engine: Engine, service: ServiceRuntime, reading: Reading): MayStart {
  const refused = forbidden(engine, service) ?? notOrchestrated(engine, service);
  if (refused !== null) return refused;
  const unseen = owedLook(service);
  if (unseen !== null) return unseen;
  const unmet = unmetHere(engine, service);
  if (unmet !== null) return {ok: false, cause: unmet, waitMs: null, exit: exitCodes.unsafe};
  const passed = passPeers(engine, service, reading);
  if (!passed.ok) return passed;
  const {over} = passed;
  if (reading.own.stalled) return stalled(engine);
  const stale = staleCopy(
    service,
    over.map(({peer}) => peer),
  );
  if (stale !== null) return ours({ok: false, cause: stale, waitMs: null, exit: exitCodes.unsafe});
  // Check this node's own obstacles before `ranking` decides whose turn it is. The other nodes wait
  // for the preferred node. If that is this node and it can not start the service, it must report
  // this, so that they stop waiting.
  const unable = withoutRight(engine, service, reading) ?? damping(engine, service, over);
  if (unable !== null) return ours(unable);
  const rank = ranking(engine, service);
  if (rank !== null) return rank;
  return {ok: true, cause: reasonToStart(engine, service, weakest(over)), over};
}

/**
 * Checks condition 1, and returns the refusal or null. The condition has four parts:
 * - The service, this node and the cluster are not frozen.
 * - This node is in the service's `nodes`.
 * - No other machine uses this node's name.
 * - The state directory can be written.
 */
export function forbidden(engine: Engine, service: ServiceRuntime): Refusal | null {
  const {facts} = engine;
  if (engine.leaving !== 'no') return no('node-leaving', 'this daemon is shutting down');
  if (service.config.removed === true) {
    return no('service-removed', 'the service is not configured any more, and can only be stopped');
  }
  if (!service.listed.includes(engine.node)) {
    return no('not-a-member', `${engine.node} is not in the node list of ${service.config.name}`);
  }
  if (service.freeze !== null) return frozen('frozen', `frozen by ${service.freeze.by}`);
  if (facts.clusterFrozen !== null)
    return frozen('cluster-frozen', `the cluster is frozen by ${facts.clusterFrozen.by}`);
  if (facts.frozen !== null)
    return frozen('node-frozen', `this node is frozen by ${facts.frozen.by}`);
  if (facts.drained !== null)
    return frozen('node-drained', `this node is drained by ${facts.drained.by}`);
  if (engine.storageFault !== null) return no('journal-refused', engine.storageFault);
  if (engine.duplicateNode) {
    return no('duplicate-node', `another machine uses the name ${engine.node}`);
  }
  return null;
}

/**
 * How long this node waits before it restarts a service, as a multiple of the dead time. The wait
 * begins once the node has regained its lease or its contact with the other nodes.
 */
const steadyDeads = 4;

/**
 * Refuses the start if this node has neither a lease nor acknowledgements from all peers, because
 * the service would have to stop again at once.
 *
 * If the service was stopped because both were missing, an automatic start also waits until the
 * lease or the acknowledgements have been back for `steadyDeads` dead times. This keeps the service
 * from flapping.
 */
function withoutRight(engine: Engine, service: ServiceRuntime, {rights}: Reading): Refusal | null {
  const {nowMs, config} = engine;
  if (!rights.bind(service)) return null;
  const leftMs = rights.stopBeginsMs(service) - nowMs;
  if (leftMs <= 0) {
    if (service.rightlessMs !== null) service.rightlessMs = nowMs;
    const others = `at least one other node does not acknowledge ${engine.node}'s heartbeats`;
    const detail =
      `${engine.node} does not hold a valid lease, and ${others}. To run this service, ` +
      `${engine.node} needs either a lease or acknowledgements from all other nodes`;
    return no('no-right', detail);
  }
  if (service.rightlessMs === null || service.ordered !== null) return null;
  const restMs = service.rightlessMs + steadyDeads * config.timing.deadMs - nowMs;
  if (restMs <= 0) return null;
  const detail =
    'this node recently lost its lease or its contact with the other nodes, so the start is ' +
    'delayed until the lease or contact is stable';
  // The start is delayed until the lease or the contact has lasted for some time without a break.
  // Only this function notices a break. So check again when the delay ends (`restMs`), or earlier
  // if the lease or contact would expire before that (`leftMs`).
  return {...no('no-right', detail), waitMs: Math.min(restMs, leftMs)};
}

/**
 * Refuses an automatic start of a service that only an operator may start. A handover from another
 * node counts as an operator's command.
 */
function notOrchestrated(engine: Engine, service: ServiceRuntime): Refusal | null {
  if (service.ordered !== null || handedBy(engine, service) !== null) return null;
  const otherSite = awaitsOrder(engine, service);
  if (otherSite !== null) return otherSite;
  const {orchestrate} = service.config;
  if (orchestrate === 'ha') return null;
  if (orchestrate === 'start' && !service.autostarted) return null;
  return no(
    'not-orchestrated',
    `orchestrate = ${orchestrate}, so only an operator can start it now`,
  );
}

/**
 * True if the local replica may lack the latest writes. This is assumed whenever the service last
 * ran on another node that is still alive, even if no replication fault is known. The reason:
 * replication can fail unnoticed, for example while that node was stopping the service.
 */
export function hasOlderCopy(engine: Engine, service: ServiceRuntime): boolean {
  const last = service.ahead ?? lastOwner(engine, service);
  const peer = last === null ? undefined : engine.peers.get(last);
  return peer !== undefined && isAlive(peer);
}

function damping(engine: Engine, service: ServiceRuntime, over: readonly Over[]): Refusal | null {
  const windowMs = engine.config.timing.dampingMs;
  if (service.ordered !== null || service.takenOverAtMs === null || windowMs === 0) return null;
  // This node was the last to start the service, so starting it again is not a takeover.
  if (service.owner) return null;
  if (over.every(({verdict}) => verdict.proof === 'P4')) return null;
  const agoMs = engine.nowMs - service.takenOverAtMs;
  if (agoMs >= windowMs) return null;
  const ago = `${Math.round(agoMs / 1_000)} s ago`;
  const detail =
    `${engine.node} already took over the service ${ago}; another automatic takeover is ` +
    'delayed to prevent flapping';
  return {
    ok: false,
    cause: cause('damping', detail),
    waitMs: windowMs - agoMs,
    exit: exitCodes.noProof,
  };
}

/**
 * Returns the verdict with the weakest proof among the nodes in `over`, or null if there are none.
 * A takeover from several nodes is recorded with that proof.
 */
export function weakest(over: readonly Over[]): Verdict | null {
  let least: Verdict | null = null;
  for (const {verdict} of over) {
    if (least === null || proofRank(verdict.proof) < proofRank(least.proof)) least = verdict;
  }
  return least;
}

function reasonToStart(engine: Engine, service: ServiceRuntime, verdict: Verdict | null): Cause {
  if (service.ordered !== null) return cause('operator-order', 'ordered by an operator');
  if (verdict !== null) return verdict.cause;
  const handed = handedBy(engine, service);
  if (handed !== null)
    return cause(
      'handed-over',
      `${handed.name} stopped the service and handed it over to this node`,
    );
  const {placement} = service.config;
  if (!isByOrder(placement)) {
    return cause('placed-here', placementText(engine, placement, orderNow(engine, service)));
  }
  if (lastOwner(engine, service) === engine.node) return cause('last-owner', 'it ran here last');
  return cause('rank-first', 'this node comes first among the nodes that can run the service');
}

function frozen(reason: Cause['reason'], detail: string): Refusal {
  return {ok: false, cause: cause(reason, detail), waitMs: null, exit: exitCodes.frozen};
}
