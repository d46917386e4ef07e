/**
 * Decides what to do with an *ailing* resource, which is a program that is running but fails its
 * health check. The cause may be something that the program depends on, such as a database that is
 * down, and then neither a restart nor a failover helps.
 *
 * An ailing program is therefore restarted once, and its service moves only if another node might
 * do better. Otherwise the service keeps running with its IP address, so it serves clients again as
 * soon as the cause is gone. The rules in this file only suppress stops, and never permit a start.
 *
 * `service.ailing` has one entry for each ailing resource. `triedMs` is when a start or restart
 * last failed to cure it, and `isFromStart` is true if it has passed no check since the service
 * started here. Until `asksUntilMs`, this node asks the other nodes to check whether they would do
 * better.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import type {ReadyClaim} from '../../base/common/readiness.ts';
import {hasRoles} from '../../base/common/roles.ts';
import {retryDefaults} from '../../config/declare/deadlines.ts';
import {handedBy} from '../../ownership/epoch.ts';
import type {Ailing, ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {policyOf} from '../../config/service/repair-policy.ts';
import {isCandidate} from '../placement/candidates.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {pauseAfter} from './retry-pace.ts';

/**
 * The probe intervals for an ailing resource, in ms. `askingMs` applies while this node waits for
 * the other nodes' check results, and `stayingMs` once it has decided to keep the service.
 */
const askingMs = 500;
const stayingMs = 5_000;

/**
 * Returns true if a start or repair should leave an ailing program running instead of failing. A
 * repair does so, and an automatic start does so only if no other node might do better. A start
 * that an operator requested or that is part of a switchover fails instead, so that the requester
 * learns of the problem. For a service with a promotable resource, the result is always false.
 */
export function toleratesAiling(
  engine: Engine,
  service: ServiceRuntime,
  isRepair: boolean,
): boolean {
  if (hasRoles(service.config)) return false;
  if (isRepair) return true;
  const isOrdered = service.pendingStart.kind !== null || handedBy(engine, service) !== null;
  return !isOrdered && betterNodes(engine, service, true).length === 0;
}

/** Records that a start or restart has left the resource `rid` ailing. */
export function noteStartLeftAiling(
  engine: Engine,
  service: ServiceRuntime,
  rid: ResourceId,
): void {
  const known = noteAiling(engine, service, rid);
  known.triedMs = engine.nowMs;
  known.isFromStart ||= service.state === 'STARTING';
  // The resource's checks have failed for the whole `settle_timeout`, so treat its `check_failures`
  // threshold as reached.
  const {failures} = policyOf(service.config, resourceOf(service, rid));
  service.checks.set(rid, {atMs: engine.nowMs, failures, wasUp: false});
}

/**
 * Records that the resource `rid` is ailing, and returns its entry. A standby resource also runs on
 * the other nodes, so in that case they are asked for a fresh check of their own instances.
 */
export function noteAiling(engine: Engine, service: ServiceRuntime, rid: ResourceId): Ailing {
  const {standby = false, probeMs = 0, settleMs = 0} = resourceOf(service, rid) ?? {};
  const askMs = standby ? 2 * probeMs + settleMs + engine.config.timing.deadMs : 0;
  const fresh = {triedMs: null, isFromStart: false, asksUntilMs: engine.nowMs + askMs};
  const known = service.ailing.get(rid) ?? fresh;
  service.ailing.set(rid, known);
  return known;
}

/** Returns true while this node is asking the other nodes to check their instances again. */
export function asksOthers({nowMs}: Engine, {state, ailing}: ServiceRuntime): boolean {
  return state === 'STARTED' && [...ailing.values()].some(({asksUntilMs}) => nowMs < asksUntilMs);
}

/** Returns true if an ailing resource has not passed any check since the service started here. */
export function failsSinceStart({ailing}: ServiceRuntime): boolean {
  return [...ailing.values()].some(({isFromStart}) => isFromStart);
}

/** The reason to keep a service with ailing resources on this node, and when to probe it again. */
interface Stay {
  readonly why: string;
  readonly probeMs: number;
  /**
   * True if the decision is provisional, because the other nodes' check results are still awaited.
   */
  readonly isAsking: boolean;
}

/**
 * Returns why the service stays on this node although the resources `rids` are ailing. Returns null
 * if moving the service might help.
 */
export function reasonToStay(
  engine: Engine,
  service: ServiceRuntime,
  rids: readonly ResourceId[],
): Stay | null {
  // An earlier failure on another node suggests a common cause only if the program has never been
  // healthy since it started here. Only in that case does such a failure rule that node out.
  const heedsFailures = rids.some(
    (rid) => service.ailing.get(rid)!.isFromStart && resourceOf(service, rid)?.standby !== true,
  );
  const better = betterNodes(engine, service, heedsFailures);
  if (better.length > 0) {
    // Move, unless this node is still waiting for new check results and no candidate has sent one
    // (`isFresh`).
    if (!asksOthers(engine, service) || better.some((one) => one?.isFresh !== false)) return null;
    return {why: 'the other nodes check whether they do better', probeMs: askingMs, isAsking: true};
  }
  // No node would do better, so stop asking the others.
  for (const known of service.ailing.values()) known.asksUntilMs = 0;
  const why =
    'it keeps running, because no other node would do better. Look at what it depends on, and ' +
    'at the check itself';
  return {why, probeMs: stayingMs, isAsking: false};
}

/**
 * Returns when to restart an ailing resource again while its service stays on this node. Even if
 * the last restart did not help, the program may need another one after the cause has gone.
 */
export function nextRestartMs(service: ServiceRuntime, rid: ResourceId): number {
  const {retry = retryDefaults} = service.config;
  const {triedMs} = service.ailing.get(rid)!;
  if (triedMs !== null) return triedMs + retry.retryDelayMaxMs;
  const last = service.restarts.get(rid);
  return last === undefined ? 0 : last.atMs + pauseAfter(last.count - 1, retry);
}

/**
 * Returns the readiness reports of the peers that could take the service and show no sign that it
 * would fail there. An entry is null if that peer has sent no report.
 *
 * With `heedsFailures`, a peer on which the service was already ailing is left out. Such a peer
 * reports a failure (`hasFailed`) that was not a hard one such as a crash (`hasEnded`).
 */
function betterNodes(
  engine: Engine,
  service: ServiceRuntime,
  heedsFailures: boolean,
): readonly (ReadyClaim | null)[] {
  if (service.config.orchestrate !== 'ha') return [];
  return [...engine.peers.values()]
    .filter((peer) => isCandidate(engine, service, peer))
    .map(({name}) => readyOn(engine, service, name))
    .filter((one) => one?.word !== 'not-ready')
    .filter((one) => !heedsFailures || one?.hasFailed !== true || one.hasEnded === true);
}

function resourceOf({config}: ServiceRuntime, rid: ResourceId) {
  return config.resources.find((one) => one.rid === rid);
}
