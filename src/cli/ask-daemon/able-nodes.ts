/**
 * Finds the nodes that are able to start a service. Also builds the message that tells the user
 * what happens to a service after `ha stop --node`.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {ServiceView} from '../../state/view-services.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isFailed, isFrozenInstance, isPresent, runningNodes} from '../../operator/status/model.ts';

/**
 * Returns the nodes that could run the service, in configuration order. Such a node is alive, is
 * neither frozen nor drained, and is not at the disaster site. This does not check whether the
 * service itself is frozen on the node.
 */
export function ableNodes(view: DaemonView, service: ServiceView): readonly NodeName[] {
  return service.nodes.filter((name) => {
    const node = view.nodes.find((candidate) => candidate.name === name);
    const isFree = node !== undefined && isPresent(node) && !node.frozen && !node.drained;
    return isFree && service.drpnodes?.includes(name) !== true;
  });
}

/**
 * Returns the last message of `ha stop --node`: whether the service still runs elsewhere, may start
 * on another node, or stays down.
 */
export function afterStopOn(node: NodeName, view: DaemonView, service: ServiceView): string {
  const {name, instances, orchestrate} = service;
  const frozen = `The service is frozen on ${node}`;
  const runs = runningNodes(service).filter((other) => other !== node);
  if (runs.length > 0) return `${frozen}; it still runs on ${runs.join(' and ')}.`;
  const stuck = instances.find((one) => one.state === 'STOP_FAILED' && one.node !== node)?.node;
  if (stuck !== undefined) {
    return (
      `${frozen}. The service might still be running on ${stuck}, ` +
      `because ${stuck} failed to stop it. See: ha explain ${name}`
    );
  }
  const isHeld = instances.filter((one) => isFrozenInstance(one) || isFailed(one));
  const held = new Set(isHeld.map((one) => one.node));
  const heirs = ableNodes(view, service).filter((other) => other !== node && !held.has(other));
  const isFree = view.clusterFrozen === null && orchestrate === 'ha';
  if (isFree && heirs.length > 0) return `${frozen}; ${heirs.join(' or ')} can run it now.`;
  return `${frozen}, and no other node can start it automatically. To start it: ha start ${name}`;
}
