/** What the daemon itself reads from a view: which nodes are there, and where a service runs. */

import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {NodeView} from '../../state/view-nodes.ts';

/** The states in which a service runs on a node. */
const runningStates: ReadonlySet<string> = new Set(['STARTED', 'FROZEN_START']);

export function isRunning(instance: InstanceView): boolean {
  return runningStates.has(instance.state);
}

/** The nodes on which the service runs as far as this node knows, in the configured order. */
export function runningNodes(service: ServiceView): readonly string[] {
  return service.instances.filter(isRunning).map((instance) => instance.node);
}

export function isPresent(node: NodeView): boolean {
  return node.state === 'alive' || node.state === 'degraded';
}
