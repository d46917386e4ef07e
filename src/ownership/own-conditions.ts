/**
 * Checks the conditions for starting a service that concern only this node, such as freezes
 * (maintenance mode) and its own lease. Each check returns a refusal, or null if it passes.
 *
 * A node may run a service while it holds a lease, or while all other nodes acknowledge its
 * heartbeats, because each acknowledgement is a promise not to take over for some time.
 */

import type {Cause} from '../base/common/words.ts';
import type {Engine} from '../state/state.ts';
import {no, asLocalRefusal, type Refusal} from './refusal.ts';
import {NodeLease} from './node-lease.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {cause} from '../state/emit.ts';
import {exitCodes} from '../base/common/exit-codes.ts';

/** The refusal for a service that has been removed from the configuration. */
export const removed = no(
  'service-removed',
  'the service is not configured any more, and can only be stopped',
);

/**
 * Checks the start condition `allowed`, and returns a refusal or null. The condition requires that:
 * - The daemon is not shutting down.
 * - The service is still configured, and this node is in its `nodes`.
 * - The service, this node and the cluster are not frozen, and this node is not drained.
 * - The state directory can be written.
 * - No other machine uses this node's name.
 */
export function forbidden(engine: Engine, service: ServiceRuntime): Refusal | null {
  const {facts} = engine;
  if (engine.leaving !== 'no') return no('node-leaving', 'this daemon is shutting down');
  if (service.config.removed === true) return removed;
  if (!service.listed.includes(engine.node)) {
    return no('not-a-member', `${engine.node} is not in the node list of ${service.config.name}`);
  }
  const freeze = frozenBy(engine, service);
  if (freeze !== null) return freeze;
  if (facts.drained !== null)
    return frozen('node-drained', `this node was drained by ${facts.drained.by}`);
  if (engine.storageFault !== null)
    return asLocalRefusal(no('journal-refused', engine.storageFault));
  if (engine.duplicateNode) {
    return no('duplicate-node', `another machine uses the name ${engine.node}`);
  }
  return null;
}

/** Refuses if an operator has frozen the service, the cluster or this node. */
export function frozenBy({facts}: Engine, service: ServiceRuntime): Refusal | null {
  if (service.freeze !== null)
    return frozen('frozen', `the service was frozen by ${service.freeze.by}`);
  if (facts.clusterFrozen !== null)
    return frozen('cluster-frozen', `the cluster was frozen by ${facts.clusterFrozen.by}`);
  if (facts.frozen !== null)
    return frozen('node-frozen', `this node was frozen by ${facts.frozen.by}`);
  return null;
}

/** Builds a refusal with the exit code for a freeze. */
function frozen(reason: Cause['reason'], detail: string): Refusal {
  return {ok: false, cause: cause(reason, detail), waitMs: null, exit: exitCodes.frozen};
}

/**
 * Refuses if this node has neither a lease nor acknowledgements from all peers, because the service
 * would have to stop again at once.
 */
export function refuseWithoutLease(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: NodeLease,
): Refusal | null {
  if (!service.lease.isLost && !nodeLease.mustBeginStop(service)) return null;
  const others = `at least one other node does not acknowledge ${engine.node}'s heartbeats`;
  const detail =
    `${engine.node} does not hold a valid lease, and ${others}. To run this service, ` +
    `${engine.node} needs either a lease or acknowledgements from all other nodes`;
  return asLocalRefusal(no('no-right', detail));
}

/**
 * Delays an automatic start until a lease that has been flapping has been held for a while. A start
 * that an operator has requested does not wait.
 */
export function refuseIfLeaseFlaps(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: NodeLease,
): Refusal | null {
  const {nowMs, config} = engine;
  // A service that needs no lease does not wait, and neither does a pending operator command.
  if (!nodeLease.appliesTo(service)) return null;
  if (service.pendingStart.kind !== null) return null;
  const restMs = service.lease.steadyAtMs(config.timing.deadMs) - nowMs;
  if (restMs <= 0) return null;
  const detail =
    'this node recently lost its lease or its contact with the other nodes, so the start is ' +
    'delayed until the lease or contact is stable';
  // Only `refuseWithoutLease` notices that the lease is lost again. So check again when the delay
  // ends, or earlier if the lease would expire before that.
  const waitMs = Math.min(restMs, nodeLease.stopBeginsMs(service) - nowMs);
  return asLocalRefusal({...no('no-right', detail), waitMs});
}
