/**
 * Handles the freeze and drain commands. A freeze by itself neither starts nor stops a service.
 * Each freeze is saved to disk BEFORE the operator gets the response. The record says who froze
 * what, why, and for how long.
 */

import {proofNeeded, proofRank} from '../../arbitration/types.ts';
import {exitCodes} from '../../kernel/exit-codes.ts';
import type {ServiceState} from '../../kernel/words.ts';
import {keepClaim} from '../state/claims.ts';
import {answer, cause, notice, persistChanged, reply} from '../state/emit.ts';
import {drainRefusal, drainServices} from './drain.ts';
import {noteLift} from '../service/probe-freshness.ts';
import {sendEvent} from '../service/machine.ts';
import {isAlive} from '../state/peer.ts';
import {openOrder, withdrawStart} from '../service/orders.ts';
import {abortPlan} from '../service/plans.ts';
import {forceStandby} from '../resources/standby.ts';
import {claimOf, markDirty} from '../state/state.ts';
import type {Engine} from '../state/state.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import {frozenOf} from '../state/facts.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {FreezeInfo} from '../state/saved-state.ts';
import type {Command, Scope, Asked} from '../state/types.ts';
import type {NodeFreezes} from '../../ownership/title.ts';
import {setFreeze, setNodeFreezes} from '../../ownership/title.ts';

export function onFreezeCommand(engine: Engine, command: Command, asked: Asked): void {
  switch (command.verb) {
    case 'freeze':
      freezeScope(engine, command.scope, command.freeze, asked);
      return;
    case 'unfreeze':
      freezeScope(engine, command.scope, null, asked);
      return;
    case 'freeze-stop':
    case 'freeze-start': {
      const service = engine.byName.get(command.service);
      if (service === undefined) return;
      const unmet = command.verb === 'freeze-stop' ? stopRefusal(service, command.force) : null;
      if (unmet !== null && service.state === 'STARTED') reply(engine, asked.id, unmet);
      else if (command.verb === 'freeze-stop') {
        if (command.force === true) forceStandby(engine, service);
        freezeStop(engine, service, command.freeze, asked);
      } else freezeStart(engine, service, command.freeze, asked);
      return;
    }
    case 'drain':
      drainNode(engine, command.freeze, asked);
      return;
    case 'undrain':
      liftFromNode(engine, {drained: null});
      reply(engine, asked.id, answer(exitCodes.done, `${engine.node} accepts services again`));
      return;
    default:
      reply(engine, asked.id, answer(exitCodes.usage, `the command ${command.verb} is unknown`));
  }
}

function drainNode(engine: Engine, drained: FreezeInfo, asked: Asked): void {
  const refusal = drainRefusal(engine);
  if (refusal !== null) {
    reply(engine, asked.id, refusal);
    return;
  }
  setNodeFreezes(engine, {drained});
  drainServices(engine, asked);
}

function freezeScope(engine: Engine, scope: Scope, freeze: FreezeInfo | null, asked: Asked): void {
  const word = freeze === null ? 'unfrozen' : 'frozen';
  if (scope.kind === 'node') {
    if (freeze === null) liftFromNode(engine, {frozen: null});
    else setNodeFreezes(engine, {frozen: freeze});
    reply(engine, asked.id, answer(exitCodes.done, `${engine.node} is ${word}`));
    return;
  }
  if (scope.kind === 'cluster') {
    if (freeze === null) liftFromNode(engine, {clusterFrozen: null});
    else setNodeFreezes(engine, {clusterFrozen: freeze});
    reply(
      engine,
      asked.id,
      answer(exitCodes.done, `${engine.node} now treats the cluster as ${word}`),
    );
    return;
  }
  const service = engine.byName.get(scope.service);
  if (service === undefined) {
    reply(engine, asked.id, answer(exitCodes.noSuch, `no service is called ${scope.service}`));
    return;
  }
  if (freeze === null) unfreezeService(engine, service, asked);
  else freezeService(engine, service, freeze, asked);
}

function freezeService(
  engine: Engine,
  service: ServiceRuntime,
  freeze: FreezeInfo,
  asked: Asked,
): void {
  setFreeze(service, freeze);
  withdrawStart(service);
  const why = cause(
    'frozen-by-operator',
    `frozen by ${freeze.by}: ${freeze.why || 'no reason given'}`,
  );
  sendEvent(engine, service, {type: 'freeze', cause: why});
  persistChanged(engine, service);
  markDirty(engine, service);
  reply(
    engine,
    asked.id,
    answer(exitCodes.done, `${service.config.name} is frozen on ${engine.node}`),
  );
}

/**
 * Ends the freeze of a service. The state becomes UNKNOWN, and a new probe finds out whether the
 * service runs.
 */
function unfreezeService(engine: Engine, service: ServiceRuntime, asked: Asked): void {
  const why = cause('unfrozen', `unfrozen by ${asked.actor}`);
  if (frozenOf(service) !== null) noteLift(engine, service);
  setFreeze(service, null);
  service.dual = false;
  thawSilentPeers(engine, service);
  service.freezeAfterStart = null;
  const frozen = service.state === 'FROZEN_START' || service.state === 'FROZEN_STOP';
  if (frozen) service.probe = null;
  sendEvent(engine, service, {type: 'unfreeze', probed: 'unknown', cause: why});
  persistChanged(engine, service);
  markDirty(engine, service);
  reply(
    engine,
    asked.id,
    answer(exitCodes.done, `${service.config.name} is unfrozen on ${engine.node}`),
  );
}

function freezeStop(
  engine: Engine,
  service: ServiceRuntime,
  freeze: FreezeInfo,
  asked: Asked,
): void {
  const why = cause('frozen-by-operator', `freeze-stop by ${asked.actor}`);
  setFreeze(service, freeze);
  withdrawStart(service);
  if (service.plan?.kind === 'start') abortPlan(engine, service);
  sendEvent(engine, service, {type: 'freeze.stop', cause: why});
  persistChanged(engine, service);
  openOrder(engine, service, {...asked, verb: 'freeze-stop', target: null});
}

/**
 * The command `freeze-start` of OpenHA: starts the service if it is stopped, and then freezes it.
 */
function freezeStart(
  engine: Engine,
  service: ServiceRuntime,
  freeze: FreezeInfo,
  asked: Asked,
): void {
  const {state} = service;
  if (state === 'STARTED' || state === 'STARTING' || state === 'FROZEN_START') {
    freezeService(engine, service, freeze, asked);
    return;
  }
  if (state !== 'STOPPED' && state !== 'START_READY' && state !== 'START_FAILED') {
    const {name} = service.config;
    const isFrozen = state === 'FROZEN_STOP';
    const lift = isFrozen ? `; to end the freeze: ha unfreeze ${name}` : '';
    const exit = isFrozen ? exitCodes.frozen : exitCodes.failed;
    reply(engine, asked.id, answer(exit, `${name} is ${state} here${lift}`));
    return;
  }
  if (state === 'START_FAILED') {
    const why = cause('cleared', `freeze-start by ${asked.actor}`);
    sendEvent(engine, service, {type: 'clear', confirmStopped: false, cause: why});
  }
  service.ordered = 'start';
  service.freezeAfterStart = freeze;
  openOrder(engine, service, {...asked, verb: 'freeze-start', target: engine.node});
}

/** Stores an operator's confirmation that the service does not run on the silent nodes. */
export function forgetSilentPeers(engine: Engine, service: ServiceRuntime): void {
  service.peerLatch = null;
  tellOfSilent(engine, service, ['FROZEN_START', 'STOP_FAILED'], 'STOPPED');
}

/**
 * Updates what we assume about silent nodes when a service is unfrozen here.
 * A silent node has not received the unfreeze. If it was running the frozen service, it keeps doing
 * so even after its lease has expired. A takeover could then run the service twice, so we block it
 * by recording the state STOP_FAILED for the silent node. If the service's class tolerates running
 * twice, we record STOPPED instead.
 */
function thawSilentPeers(engine: Engine, service: ServiceRuntime): void {
  const {serviceClass} = service.config;
  const mayRunTwice = proofRank(proofNeeded[serviceClass]) < proofRank('P2');
  const {peerLatch} = service;
  if (mayRunTwice) {
    // Forget only that the peer had the service frozen. If the peer had a failed stop, keep that
    // record, because an unfreeze does not resolve a failed stop.
    if (peerLatch?.state === 'FROZEN_START') service.peerLatch = null;
    tellOfSilent(engine, service, ['FROZEN_START'], 'STOPPED');
    return;
  }
  if (peerLatch !== null) service.peerLatch = {...peerLatch, state: 'STOP_FAILED'};
  tellOfSilent(engine, service, ['FROZEN_START'], 'STOP_FAILED');
}

function tellOfSilent(
  engine: Engine,
  service: ServiceRuntime,
  from: readonly ServiceState[],
  state: ServiceState,
): void {
  for (const peer of engine.peers.values()) {
    const claim = claimOf(service, peer);
    if (claim === undefined || isAlive(peer) || !from.includes(claim.state)) continue;
    keepClaim(peer, service, {...claim, state});
  }
}

/**
 * Lifts this node's freeze, this node's drain and the cluster's freeze, each one when its time
 * limit has passed. Called at each heartbeat.
 */
export function expireNodeFreezes(engine: Engine): void {
  const live = (freeze: FreezeInfo | null): FreezeInfo | null =>
    freeze?.untilMs != null && engine.nowMs >= freeze.untilMs ? null : freeze;
  const {frozen, drained, clusterFrozen} = engine.facts;
  const next = {
    frozen: live(frozen),
    drained: live(drained),
    clusterFrozen: live(clusterFrozen),
  };
  const same = next.frozen === frozen && next.drained === drained;
  if (same && next.clusterFrozen === clusterFrozen) return;
  notice(
    engine,
    'info',
    null,
    cause('unfrozen', 'a temporary freeze or drain has expired on this node'),
  );
  liftFromNode(engine, next);
}

/**
 * Applies a `change` that ends a freeze or drain of this node. During the freeze or drain, an
 * operator could have moved services by hand, so all nodes must probe all services again.
 * `noteLift` first records on disk that these probes are due, so that they are not forgotten if the
 * daemon restarts.
 */
function liftFromNode(engine: Engine, change: Partial<NodeFreezes>): void {
  const {frozen, drained, clusterFrozen} = engine.facts;
  const isLifted =
    (frozen !== null && change.frozen === null) ||
    (drained !== null && change.drained === null) ||
    (clusterFrozen !== null && change.clusterFrozen === null);
  if (isLifted) for (const service of engine.services) noteLift(engine, service);
  setNodeFreezes(engine, change);
}
