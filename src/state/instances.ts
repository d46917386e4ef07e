/** Counts the instances of a clone, as far as this node knows them. */

import type {NodeName} from '../base/common/ids.ts';
import type {ServiceState} from '../base/common/words.ts';
import {isDown} from './claims.ts';
import {isAlive, isOff} from './peer.ts';
import type {ServiceRuntime} from './service.ts';
import {claimOf, type Engine} from './state.ts';

interface Instances {
  readonly up: readonly NodeName[];
  readonly starting: readonly NodeName[];
  /** An instance may run there: its probe or stop has failed, or the node is silent and not off. */
  readonly unknown: readonly NodeName[];
}

export function countInstances(engine: Engine, service: ServiceRuntime): Instances {
  const nodesIn = (...states: readonly ServiceState[]): readonly NodeName[] =>
    service.config.nodes.filter((node) => states.includes(instanceOn(engine, service, node)));
  return {
    up: nodesIn('STARTED', 'FROZEN_START'),
    starting: nodesIn('START_READY', 'STARTING'),
    unknown: nodesIn('UNKNOWN', 'STOP_FAILED'),
  };
}

export function instanceOn(engine: Engine, service: ServiceRuntime, node: NodeName): ServiceState {
  if (node === engine.node) return service.state;
  const peer = engine.peers.get(node);
  if (peer === undefined) return 'STOPPED';
  const state = claimOf(service, peer)?.state ?? 'UNKNOWN';
  if (isAlive(peer)) return state;
  return isOff(peer) || (peer.left && isDown(state)) ? 'STOPPED' : 'UNKNOWN';
}

/** True for a clone that no lease or fencing concerns. It must not affect those of others. */
export function needsNoProof({config}: ServiceRuntime): boolean {
  return config.flex !== undefined && config.serviceClass === 'none';
}
