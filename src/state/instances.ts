/**
 * Counts the instances of a clone, which is a service that runs on several nodes at once, as far as
 * this node knows them.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {ServiceState} from '../base/common/words.ts';
import {isDown} from './reports.ts';
import {isAlive, isOff} from './peer.ts';
import type {ServiceRuntime} from './service.ts';
import {reportOf, type Engine} from './state.ts';

interface Instances {
  readonly up: readonly NodeName[];
  readonly starting: readonly NodeName[];
  /**
   * The nodes on which an instance may be running, because a probe or a stop has failed there, or
   * because the node is unreachable and not known to be off.
   */
  readonly unknown: readonly NodeName[];
}

/** Returns the nodes on which the clone is up, is starting, or is in an unknown state. */
export function countInstances(engine: Engine, service: ServiceRuntime): Instances {
  const nodesIn = (...states: readonly ServiceState[]): readonly NodeName[] =>
    service.config.nodes.filter((node) => states.includes(instanceOn(engine, service, node)));
  return {
    up: nodesIn('STARTED', 'FROZEN_START'),
    starting: nodesIn('START_READY', 'STARTING'),
    unknown: nodesIn('UNKNOWN', 'STOP_FAILED'),
  };
}

/** Returns the state of the instance on a node, or UNKNOWN if that cannot be determined. */
export function instanceOn(engine: Engine, service: ServiceRuntime, node: NodeName): ServiceState {
  if (node === engine.node) return service.state;
  const peer = engine.peers.get(node);
  if (peer === undefined) return 'STOPPED';
  const state = reportOf(service, peer)?.state ?? 'UNKNOWN';
  if (isAlive(peer)) return state;
  // The peer is unreachable. Its instance counts as stopped only if the peer is known to be powered
  // off, or has shut down cleanly (`left`) with the instance down.
  return isOff(peer) || (peer.left && isDown(state)) ? 'STOPPED' : 'UNKNOWN';
}

/**
 * Returns true for a clone of class `none`, which needs neither a lease nor fencing. Such a service
 * must not influence the leases or the fencing that other services need.
 */
export function needsNoProof({config}: ServiceRuntime): boolean {
  return config.flex !== undefined && config.serviceClass === 'none';
}
