/**
 * Exchanges readiness between the nodes. It reduces this node's checks of a service to one result
 * (the `word`, such as `ready` or `not-ready`), announces that in the heartbeats, and stores the
 * results that the other nodes announce.
 */

import {isPlain} from '../../config/options/placement.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {saidBy} from '../../base/common/said-by.ts';
import {holdsMove, readyBitsOf, readyClaimOf, weakestOf} from '../../base/common/readiness.ts';
import type {AgedCheck, Check, ReadyClaim} from '../../base/common/readiness.ts';
import {announceService} from '../../state/claims.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {asksOthers, failsSinceStart} from '../service/ailing.ts';
import {isUnwell} from '../service/failing.ts';
import {askResources, expireMark} from './ask.ts';
import {startChecks} from './checks.ts';
import {tendExpectation} from './expect.ts';
import {lacksProof} from './proofs.ts';
import {tendBid} from './bid.ts';

/** True if the service runs on this node, or is being started or stopped here. */
export function isActiveHere({state}: Pick<ServiceRuntime, 'state'>): boolean {
  return ['STARTING', 'STARTED', 'FROZEN_START', 'STOPPING'].includes(state);
}

/**
 * Returns true if something hinders a takeover but not a planned move, such as a replica that is
 * behind.
 */
export function needsMove(engine: Engine, service: ServiceRuntime): boolean {
  const isMended = ({isMendedByMove}: Check): boolean => isMendedByMove === true;
  const {retry, ready, config} = service;
  const mayBe =
    retry.mark !== null ||
    !isPlain(config.placement) ||
    [...ready.answers.values()].some(({check}) => isMended(check));
  return mayBe && startChecks(engine, service).some(isMended);
}

/** Runs the due checks, and announces this node's readiness for the service if it has changed. */
export function tendReadiness(engine: Engine, service: ServiceRuntime): void {
  const {ready, config} = service;
  expireMark(engine, service);
  tendExpectation(engine, service);
  tendBid(engine, service);
  askResources(engine, service);
  const isAsked = !isActiveHere(service) && config.nodes.length > 1;
  const checks = isAsked ? startChecks(engine, service) : [];
  const word = weakestOf(checks.filter(holdsMove))?.word ?? 'ready';
  const isUnproved = isAsked && (needsMove(engine, service) || lacksProof(engine, service));
  const isFresh = ready.wantedMs !== null && ready.beganMs >= ready.wantedMs;
  const hasFailed = isAsked ? service.retry.mark !== null : failsSinceStart(service);
  const loses = checks.some((one) => one.loses !== undefined);
  const hasEnded = isAsked && service.retry.mark?.hasEnded === true;
  const asks = ready.asks || asksOthers(engine, service);
  const claim = {word, isUnproved, asks, isFresh, hasFailed, loses, hasEnded};
  const sent = readyClaimOf(readyBitsOf({...claim, isUnwell: isUnwell(service)}));
  if (sent === ready.sent) return;
  // The result affects placement, which was already decided in this turn, so evaluate the service
  // again.
  if (sent.word !== ready.sent.word && service.state === 'STOPPED') markDirty(engine, service);
  ready.sent = sent;
  announceService(engine, service);
}

/** Stores the readiness that a peer reports in its heartbeat. */
export function hearReady(
  engine: Engine,
  service: ServiceRuntime,
  {node, claim}: {readonly node: NodeName; readonly claim: ReadyClaim | undefined},
): void {
  const {heard} = service.ready;
  const known = heard.get(node);
  if (known?.claim === claim) return;
  const keys = ['word', 'isUnproved', 'loses'] as const;
  const isSameWord = keys.every((key) => known?.claim[key] === claim?.[key]);
  if (claim === undefined) heard.delete(node);
  else heard.set(node, {checks: [], atMs: engine.nowMs, ...(isSameWord && known), claim});
  if (!isSameWord) engine.readyNewsCount += 1;
  markDirty(engine, service);
}

/** Stores the detailed check results that a peer has sent over TCP. */
export function onPeerChecks(
  engine: Engine,
  report: {
    readonly node: NodeName;
    readonly service: ServiceName;
    readonly checks: readonly AgedCheck[];
  },
): void {
  const service = engine.byName.get(report.service);
  const known = service?.ready.heard.get(report.node);
  if (service === undefined || known === undefined) return;
  const checks = report.checks.map((one) => ({...one, detail: saidBy(report.node, one.detail)}));
  service.ready.heard.set(report.node, {...known, checks, atMs: engine.nowMs});
  markDirty(engine, service);
}
