/**
 * Decides what to do with an *ailing* resource: a program that is running but fails its health
 * check.
 *
 * For example, a web server fails its check because its database is down. Neither a restart nor a
 * failover helps then. So the program is restarted, but its service moves only if another node
 * might do better. Otherwise the service keeps running with its IP address, and serves clients
 * again as soon as the database is back.
 *
 * The rules in this file only suppress stops, and never permit a start.
 *
 * A *standby* resource is one that also runs on the nodes where the service is stopped. Each peer's
 * heartbeats carry a *readiness report* (`ReadinessReport`), whose `word` says whether the peer
 * could take the service over.
 *
 * If a standby resource ails, its instances on the peers show whether the fault is local, but their
 * last checks may predate the fault. This node's heartbeats therefore ask the peers for a limited
 * time to check again (`asksPeersToRecheck`). The answer is a readiness report with `isFresh`, and
 * the failover waits for the first such answer or for the end of that time.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import type {ReadinessReport} from '../../base/common/readiness.ts';
import {hasRoles} from '../../replica/roles.ts';
import {handedBy} from '../../ownership/epoch.ts';
import type {Ailing} from '../../state/resource-health.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {policyOf} from '../../config/service/repair-policy.ts';
import {isCandidate} from '../placement/candidates.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {pauseAfter} from './retry-pace.ts';

/** The probe interval, in ms, while this node waits for the peers to repeat their checks. */
const probeMsWhileAwaitingPeers = 500;
/** The probe interval, in ms, once this node has decided to keep the service. */
const probeMsWhileStaying = 5_000;

/**
 * Returns true if the coming start should count as successful even if it leaves a program ailing.
 * `isRepair` is true if the start only restarts the failed resources of a running service.
 */
export function mayStartLeaveAiling(
  engine: Engine,
  service: ServiceRuntime,
  isRepair: boolean,
): boolean {
  // A service with a primary and standbys must always pass its checks.
  if (hasRoles(service.config)) return false;
  // After a repair, the service keeps running until `decideToStay` has weighed a failover.
  if (isRepair) return true;
  // A start that an operator or a switchover has requested must fail, so that the requester learns
  // of the problem. An automatic start must fail if that gives a peer the chance to do better.
  const isRequested = service.pendingStart.kind !== null || handedBy(engine, service) !== null;
  return !isRequested && reportsOfFailoverTargets(engine, service, true).length === 0;
}

/** Records that a start or restart has left the resource `rid` ailing. */
export function noteStartLeftAiling(
  engine: Engine,
  service: ServiceRuntime,
  rid: ResourceId,
): void {
  const entry = noteAiling(engine, service, rid);
  entry.triedMs = engine.nowMs;
  entry.isFromStart ||= service.state === 'STARTING';
  // The resource's checks have failed for the whole `settle_timeout`, so treat its `check_failures`
  // threshold as reached.
  const {failures} = policyOf(service.config, resourceOf(service, rid));
  service.checks.set(rid, {atMs: engine.nowMs, failures, wasUp: false});
}

/** Records that the resource `rid` is ailing, and returns its entry in `service.ailing`. */
export function noteAiling(engine: Engine, service: ServiceRuntime, rid: ResourceId): Ailing {
  // A standby resource also runs on the peers, so their instances show whether the fault is local.
  // For `recheckMs`, this node's heartbeats ask the peers to check those instances again.
  const {standby = false, probeMs = 0, settleMs = 0} = resourceOf(service, rid) ?? {};
  const recheckMs = standby ? 2 * probeMs + settleMs + engine.config.timing.deadMs : 0;
  const fresh = {triedMs: null, isFromStart: false, asksUntilMs: engine.nowMs + recheckMs};
  const entry = service.ailing.get(rid) ?? fresh;
  service.ailing.set(rid, entry);
  return entry;
}

/** Returns true while this node is asking the peers to check their own instances again. */
export function asksPeersToRecheck({nowMs}: Engine, {state, ailing}: ServiceRuntime): boolean {
  return state === 'STARTED' && [...ailing.values()].some(({asksUntilMs}) => nowMs < asksUntilMs);
}

/** Returns true if an ailing resource has not passed any check since the service started here. */
export function failsSinceStart({ailing}: ServiceRuntime): boolean {
  return [...ailing.values()].some(({isFromStart}) => isFromStart);
}

/** The reason to keep a service with ailing resources on this node, and when to probe it again. */
interface DecisionToStay {
  readonly why: string;
  readonly probeMs: number;
  /**
   * True if the decision is provisional, because the peers' new check results are still awaited.
   */
  readonly isProvisional: boolean;
}

/**
 * Decides whether the service stays on this node although the resources `rids` are ailing. Returns
 * the decision to stay, or null if a failover might help.
 */
export function decideToStay(
  engine: Engine,
  service: ServiceRuntime,
  rids: readonly ResourceId[],
): DecisionToStay | null {
  // If the program was ailing on a peer, and has never been healthy here either, the cause is
  // probably common to both nodes, so moving back is pointless. If it was healthy here for a while,
  // the peer's failure does not suggest a common cause. For a standby resource, the peer's current
  // check is used instead.
  const skipsPeersWhereItAiled = rids.some(
    (rid) => service.ailing.get(rid)!.isFromStart && resourceOf(service, rid)?.standby !== true,
  );
  const targets = reportsOfFailoverTargets(engine, service, skipsPeersWhereItAiled);
  if (targets.length > 0) {
    // A peer might do better, so allow the failover. Delay it only while this node is asking for
    // new checks and every target's report is still from before that request.
    if (!asksPeersToRecheck(engine, service) || targets.some((report) => report?.isFresh !== false))
      return null;
    return {
      why: 'the other nodes check whether they do better',
      probeMs: probeMsWhileAwaitingPeers,
      isProvisional: true,
    };
  }
  // No peer would do better, so stop asking for new checks.
  for (const entry of service.ailing.values()) entry.asksUntilMs = 0;
  const why =
    'it keeps running, because no other node would do better. Look at what it depends on, and ' +
    'at the check itself';
  return {why, probeMs: probeMsWhileStaying, isProvisional: false};
}

/**
 * Returns when to restart an ailing resource again while its service stays on this node. Even if
 * the last restart did not help, the program may need another one after the cause has gone.
 */
export function nextRestartMs(service: ServiceRuntime, rid: ResourceId): number {
  const {retry} = service.config;
  const {triedMs} = service.ailing.get(rid)!;
  // If a start or restart has already left it ailing (at `triedMs`), use the longest retry delay.
  // Otherwise use the normal backoff between restarts.
  if (triedMs !== null) return triedMs + retry.retryDelayMaxMs;
  const last = service.restarts.get(rid);
  return last === undefined ? 0 : last.atMs + pauseAfter(last.count - 1, retry);
}

/**
 * Returns one readiness report for each peer to which the service could fail over. The entry is
 * null for a peer that has sent no report. An empty list means that no peer would do better. With
 * `skipsPeersWhereItAiled`, a peer on which the service was ailing too is left out.
 */
function reportsOfFailoverTargets(
  engine: Engine,
  service: ServiceRuntime,
  skipsPeersWhereItAiled: boolean,
): readonly (ReadinessReport | null)[] {
  if (service.config.orchestrate !== 'ha') return [];
  // The last filter recognizes a peer where the service was ailing: that peer reports a failure
  // (`hasFailed`), but not a hard one such as a crash (`hasEnded`).
  return [...engine.peers.values()]
    .filter((peer) => isCandidate(engine, service, peer))
    .map(({name}) => readyOn(engine, service, name))
    .filter((one) => one?.word !== 'not-ready')
    .filter((one) => !skipsPeersWhereItAiled || one?.hasFailed !== true || one.hasEnded === true);
}

function resourceOf({config}: ServiceRuntime, rid: ResourceId) {
  return config.resources.find((one) => one.rid === rid);
}
