/**
 * Stops a service when a service that it depends on goes down, and starts it again afterwards. A
 * service lists the services that it depends on in `parents`, and is then their *child*. This file
 * implements the child's side of that ordering, and children-first.ts implements the parent's side.
 *
 * In this file, `service` is always the child, and a `tie` is its dependency on one parent.
 * `reading` holds what this step of the engine knows about the other nodes and the leases.
 */

import {tiesToParents} from '../../config/service/order.ts';
import {isDisasterNode} from '../../config/times/sites.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {forbidden} from '../../ownership/own-conditions.ts';
import {checkPeersAllowStart} from '../../ownership/instance.ts';
import {parentState} from '../placement/parent-state.ts';
import {stopsChild} from '../placement/parents-down.ts';
import {whyConstraintsBlockStart, upNode} from '../placement/relations.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isQueuedInGroupMove, obeysStopOrdering} from './children-first.ts';
import {sendEvent} from './machine.ts';
import {abortPlan} from './plans.ts';

/**
 * Stops a running or starting service if one of its parents is down or stopping. A parent whose
 * state is unknown does not cause a stop.
 */
export function followParents(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): void {
  const {state, plan, config, freeze} = service;
  if ((state !== 'STARTED' && state !== 'STARTING') || plan?.aborted === true) return;
  service.resumes = false;
  for (const tie of tiesToParents(engine.config.services, config.name)) {
    if (!stopsChild(engine, tie)) continue;
    const parent = parentState(engine, tie, {on: engine.node, reading});
    if (parent === 'up') continue;
    const mayStopNow =
      freeze === null &&
      obeysStopOrdering(engine, engine.node) &&
      !isQueuedInGroupMove(engine, config);
    if (parent === 'unknown' || !mayStopNow) {
      // Check again after one heartbeat interval. A timer is needed because the parent can become
      // known to be down without any state change, for example when its node's lease expires.
      service.relativesDueMs = engine.nowMs + engine.config.timing.beatMs;
      continue;
    }
    // A tie of the kind `beside` needs the parent's instance on this node. `resumes` makes
    // `resumeChild` start the service again later.
    const node = tie.kind === 'beside' ? engine.node : tie.node;
    const where = node === null ? '' : ` on ${node}`;
    const why = cause('parent-down', `it needs ${tie.parent.name}${where}, which stops or is down`);
    notice(engine, 'warning', service, why);
    service.resumes = true;
    abortPlan(engine, service);
    sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
    return;
  }
}

/**
 * Restarts a service that the daemon itself stopped (`resumes`), for example because its parent
 * went down. This is needed only if the normal start rules would not start the service, as with
 * `orchestrate = no`. The restart is justified because no operator asked for the stop.
 */
export function resumeChild(engine: Engine, service: ServiceRuntime, reading: TurnEvidence): void {
  if (service.resumes !== true) return;
  const {config} = service;
  // A node at the disaster recovery site never starts a service automatically. A service with
  // `flex` runs on several nodes, so an instance elsewhere does not replace the one here.
  const startsByRule = config.orchestrate === 'ha' && !isDisasterNode(config, engine.node);
  const isElsewhere = config.flex === undefined && upNode(engine, config.name) !== null;
  if (startsByRule || isElsewhere) {
    service.resumes = false;
    return;
  }
  if ((whyConstraintsBlockStart(engine, service) ?? forbidden(engine, service)) !== null) return;
  // Request the start if the other nodes' states allow it. Otherwise check again soon.
  if (checkPeersAllowStart({engine, service, reading}).ok)
    service.pendingStart.give(service.pendingStart.kind ?? 'restart');
  else service.relativesDueMs = engine.nowMs + engine.config.timing.beatMs;
}
