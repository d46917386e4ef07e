/**
 * Applies the operator's freeze, stop and unfreeze commands to one service on this node. Such a
 * command is stored as an "directive" in a record that is replicated to all nodes (exchange.ts),
 * and each node then obeys it by itself. For example, `ha stop web` on node1 adds a stop directive,
 * and node2 freezes and stops `web` once it has received that directive.
 *
 * An unreachable node receives no directives. The last three functions therefore update the state
 * that this node assumes for such a node, after an unfreeze or `ha clear --confirm-stopped`.
 */

import {proofNeeded, proofRank} from '../../judge/types.ts';
import type {Cause, ServiceState} from '../../base/common/words.ts';
import {setFreeze} from '../../ownership/epoch.ts';
import {forceStandby} from '../resources/standby.ts';
import {sendEvent} from '../service/machine.ts';
import {withdrawStart} from '../service/commands-in-progress.ts';
import {abortPlan} from '../service/plans.ts';
import {noteFreezeEnded} from '../service/probe-freshness.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import {storePeerReport} from '../../state/reports.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import {frozenOf} from '../../state/facts.ts';
import {longestOf, directivesAbout} from '../../state/directive-record.ts';
import {appliesToNode} from '../../state/directive-row.ts';
import {isAlive} from '../../state/peer.ts';
import type {FreezeInfo, Directive} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {peersLackingDirectives} from './exchange.ts';
import {giveOrder, markDirectiveCarriedOut} from './write.ts';

/** How long a requested stop waits for the other nodes to store the directive, in ms. */
export const stopDirectiveWaitMs = 2_000;

/**
 * Freezes, unfreezes or stops the service as its directives require. Called before each decision
 * about the service, and whenever its directives have changed. `unfreezeCause` is logged for an
 * unfreeze.
 */
export function obeyDirectives(
  engine: Engine,
  service: ServiceRuntime,
  unfreezeCause?: Cause,
): void {
  const {record, applied, stopsMs} = engine.standing;
  const {name} = service.config;
  // `applied` maps each frozen service to the id of the directive that froze it.
  if (service.freeze === null) applied.delete(name);
  if (service.freeze === null && !record.bySubject.has(name)) return;
  // Of the directives that apply to this node, the one that lasts longest determines the freeze.
  const directives = directivesAbout(record, name).filter((directive) =>
    appliesToNode(directive, engine.node),
  );
  const directive = longestOf(directives);
  // A stop directive is a freeze that also stops the service. It has `isOwed` until this node has
  // carried out the stop. `stopsMs` lists the services whose stop is being delayed by `obeyStop`.
  const pendingStops = directives.filter(({isOwed}) => isOwed);
  const wasStopping = pendingStops.length === 0 && stopsMs.delete(name);
  // No directive applies. If a directive caused the current freeze, that directive has been
  // cancelled, so unfreeze. Any other freeze, such as one that the daemon has imposed itself, still
  // needs a directive so that the other nodes learn of it.
  if (directive === null) {
    if (applied.has(name)) unfreezeHere(engine, service, unfreezeCause ?? unfrozenElsewhere);
    else if (service.freeze !== null) addDirectiveForLocalFreeze(engine, service, service.freeze);
    return;
  }
  const isNew = applied.get(name) !== directive.id;
  // After a restart of the daemon, the same freeze is already in effect from the saved state.
  const isRestoredFreeze = !applied.has(name) && service.freeze?.since === directive.info.since;
  applied.set(name, directive.id);
  if (isNew) setFreeze(service, directive.info);
  // A stop that is still owed comes first. Otherwise freeze the service if the directive is new, or
  // if a delayed stop has been cancelled while a freeze remains.
  if (pendingStops.length > 0) obeyStop(engine, service, pendingStops);
  else if (wasStopping || (isNew && !isRestoredFreeze)) freezeHere(engine, service, directive.info);
}

const unfrozenElsewhere = cause('unfrozen', 'unfrozen on another node');

/**
 * Adds a directive for a freeze or stop of the service on this node to the replicated record, and
 * marks the directive as already applied. It does not freeze anything: that is up to the caller.
 */
export function addDirectiveForLocalFreeze(
  engine: Engine,
  {config: {name: service}}: ServiceRuntime,
  info: FreezeInfo,
  kind: 'freeze' | 'stop' = 'freeze',
): void {
  giveOrder(engine, {kind, service, node: engine.node, info});
  const {record, applied} = engine.standing;
  applied.set(service, directivesAbout(record, service).at(-1)!.id);
}

/** Freezes the service on this node, and cancels any start that is pending here. */
export function freezeHere(engine: Engine, service: ServiceRuntime, freeze: FreezeInfo): void {
  setFreeze(service, freeze);
  withdrawStart(engine, service);
  const why = `frozen by ${freeze.by}: ${freeze.why || 'no reason given'}`;
  sendEvent(engine, service, {type: 'freeze', cause: cause('frozen-by-operator', why)});
  persistChanged(engine, service);
}

/** Stops the service on this node. The caller must already have set the service's freeze. */
export function stopHere(
  engine: Engine,
  service: ServiceRuntime,
  {by, force}: {readonly by: string; readonly force: boolean | undefined},
): void {
  if (force === true) forceStandby(engine, service);
  withdrawStart(engine, service);
  if (service.plan?.kind === 'start') abortPlan(engine, service);
  const why = cause('frozen-by-operator', `freeze-stop by ${by}`);
  sendEvent(engine, service, {type: 'freeze.stop', cause: why});
  persistChanged(engine, service);
}

/**
 * Carries out a stop directive exactly once. A running service stops only after the reachable nodes
 * have stored the directive, or after `stopDirectiveWaitMs`, so that none of them takes over even
 * if this node fails right afterwards.
 */
function obeyStop(
  engine: Engine,
  service: ServiceRuntime,
  pendingStops: readonly Directive[],
): void {
  const {stopsMs, record} = engine.standing;
  const {name} = service.config;
  const {state, freeze} = service;
  // Until the first probe shows whether the service runs, only freeze it. The stop stays owed.
  if (state === 'UNKNOWN' && service.probe === null) {
    if (frozenOf(service) === null) freezeHere(engine, service, freeze!);
    return;
  }
  if (state === 'STARTED' || state === 'FROZEN_START') {
    if (!stopsMs.has(name)) stopsMs.set(name, engine.nowMs + stopDirectiveWaitMs);
    // `record.mark` is the current version number of our record.
    if (engine.nowMs < stopsMs.get(name)! && peersLackingDirectives(engine, record.mark).length > 0)
      return;
  }
  stopsMs.delete(name);
  for (const directive of pendingStops) markDirectiveCarriedOut(engine, directive);
  const force = pendingStops.some((directive) => directive.force);
  // If a condition for the stop is not met, the service keeps running, but is frozen.
  const refusal = state === 'STARTED' ? stopRefusal(service, force) : null;
  if (refusal === null) return stopHere(engine, service, {by: pendingStops.at(-1)!.info.by, force});
  notice(engine, 'alarm', service, cause('operator-order', `not stopped: ${refusal.text}`));
  freezeHere(engine, service, freeze!);
}

/**
 * Ends the local freeze. The state becomes UNKNOWN until a probe shows whether the service runs.
 */
export function unfreezeHere(engine: Engine, service: ServiceRuntime, why: Cause): void {
  engine.standing.applied.delete(service.config.name);
  if (frozenOf(service) !== null) noteFreezeEnded(engine, service);
  setFreeze(service, null);
  // `isSplitBrain` is set when the service has been found running on two nodes.
  service.isSplitBrain = false;
  updateUnreachablePeersAfterUnfreeze(engine, service);
  service.freezeAfterStart = null;
  if (service.state === 'FROZEN_START' || service.state === 'FROZEN_STOP') service.probe = null;
  sendEvent(engine, service, {type: 'unfreeze', probed: 'unknown', cause: why});
  persistChanged(engine, service);
}

/** Records an operator's confirmation that the service does not run on the unreachable nodes. */
export function assumeStoppedOnUnreachablePeers(engine: Engine, service: ServiceRuntime): void {
  // `holders` tracks the peers on which the service may still be running.
  service.holders.confirmStopped();
  setAssumedState(engine, service, ['FROZEN_START', 'STOP_FAILED'], 'STOPPED');
}

/**
 * Updates the state that this node assumes for an unreachable node that was running the service
 * while frozen. Called when that freeze is cancelled.
 *
 * The unreachable node does not learn of the unfreeze. A frozen service is not stopped when its
 * node loses contact with the cluster, so it may still be running there. This node therefore
 * assumes STOP_FAILED for that node, which blocks a takeover. If the service's class tolerates
 * running twice, it assumes STOPPED instead, which allows a takeover.
 */
export function updateUnreachablePeersAfterUnfreeze(engine: Engine, service: ServiceRuntime): void {
  const {serviceClass} = service.config;
  // The service's class determines the proof that a takeover needs. P2 is an expired lease, and a
  // class that needs less than that tolerates a service that runs on two nodes.
  const mayRunTwice = proofRank(proofNeeded[serviceClass]) < proofRank('P2');
  service.holders.thaw({mayRunTwice});
  setAssumedState(engine, service, ['FROZEN_START'], mayRunTwice ? 'STOPPED' : 'STOP_FAILED');
}

/**
 * Sets the assumed state of the service to `state` on each unreachable peer whose last reported
 * state is among `from`.
 */
function setAssumedState(
  engine: Engine,
  service: ServiceRuntime,
  from: readonly ServiceState[],
  state: ServiceState,
): void {
  for (const peer of engine.peers.values()) {
    const report = reportOf(service, peer);
    if (report === undefined || isAlive(peer) || !from.includes(report.state)) continue;
    storePeerReport(peer, service, {...report, state});
  }
}
