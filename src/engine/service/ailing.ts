/**
 * A program that runs but fails its check is ailing. The cause may lie behind it, as with a
 * database that is away, and then neither a restart nor a move helps. So it gets one restart, and
 * moves only to a node that may do better. Otherwise it keeps running, with its address, and serves
 * as soon as the cause is gone. This only leaves out stops: it permits no start.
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

/** The pause between two checks while the other nodes are asked, and while the service stays. */
const askingMs = 500;
const stayingMs = 5_000;

/**
 * True if a start or restart leaves an ailing program running. A start does so only if no other
 * node may do better. An operator, and a node that has handed the service over, get the failure.
 */
export function endures(engine: Engine, service: ServiceRuntime, isRepair: boolean): boolean {
  if (hasRoles(service.config)) return false;
  if (isRepair) return true;
  const isOrdered = service.ordered.kind !== null || handedBy(engine, service) !== null;
  return !isOrdered && betterNodes(engine, service, true).length === 0;
}

/** Call it when a start or restart of the service has left this resource ailing. */
export function noteVainStart(engine: Engine, service: ServiceRuntime, rid: ResourceId): void {
  const known = noteAiling(engine, service, rid);
  known.triedMs = engine.nowMs;
  known.isFromStart ||= service.state === 'STARTING';
  // Its checks have failed for all of `settle_timeout`, which is enough for any `check_failures`.
  const {failures} = policyOf(service.config, resourceOf(service, rid));
  service.checks.set(rid, {atMs: engine.nowMs, failures, wasUp: false});
}

/** The other nodes check a standby resource themselves, so they are asked to do that now. */
export function noteAiling(engine: Engine, service: ServiceRuntime, rid: ResourceId): Ailing {
  const {standby = false, probeMs = 0, settleMs = 0} = resourceOf(service, rid) ?? {};
  const askMs = standby ? 2 * probeMs + settleMs + engine.config.timing.deadMs : 0;
  const fresh = {triedMs: null, isFromStart: false, asksUntilMs: engine.nowMs + askMs};
  const known = service.ailing.get(rid) ?? fresh;
  service.ailing.set(rid, known);
  return known;
}

export function asksOthers({nowMs}: Engine, {state, ailing}: ServiceRuntime): boolean {
  return state === 'STARTED' && [...ailing.values()].some(({asksUntilMs}) => nowMs < asksUntilMs);
}

export function failsSinceStart({ailing}: ServiceRuntime): boolean {
  return [...ailing.values()].some(({isFromStart}) => isFromStart);
}

interface Stay {
  readonly why: string;
  readonly probeMs: number;
  /** True if it is not decided yet. */
  readonly isAsking: boolean;
}

/** Why the service is not moved for these ailing resources. Null if a move may help. */
export function reasonToStay(
  engine: Engine,
  service: ServiceRuntime,
  rids: readonly ResourceId[],
): Stay | null {
  // A failure of another node has the same cause only if the program was not well here since.
  const heedsFailures = rids.some(
    (rid) => service.ailing.get(rid)!.isFromStart && resourceOf(service, rid)?.standby !== true,
  );
  const better = betterNodes(engine, service, heedsFailures);
  if (better.length > 0) {
    if (!asksOthers(engine, service) || better.some((one) => one?.isFresh !== false)) return null;
    return {why: 'the other nodes check whether they do better', probeMs: askingMs, isAsking: true};
  }
  for (const known of service.ailing.values()) known.asksUntilMs = 0;
  const why =
    'it keeps running, because no other node would do better. Look at what it depends on, and ' +
    'at the check itself';
  return {why, probeMs: stayingMs, isAsking: false};
}

/**
 * When a resource that stays is restarted once more. Even if the last restart was in vain, the
 * program may need one after its cause has gone.
 */
export function nextRestartMs(service: ServiceRuntime, rid: ResourceId): number {
  const {retry = retryDefaults} = service.config;
  const {triedMs} = service.ailing.get(rid)!;
  if (triedMs !== null) return triedMs + retry.retryDelayMaxMs;
  const last = service.restarts.get(rid);
  return last === undefined ? 0 : last.atMs + pauseAfter(last.count - 1, retry);
}

/** What the nodes say that would take the service, and where nothing shows that it would fail. */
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
