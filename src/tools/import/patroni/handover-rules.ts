/** Decides whether the handover may stop Patroni, which it does only if ha can take its place. */

import type {HandoverState} from '../../../base/common/handover.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {EngineView} from '../../../state/view.ts';
import type {ServiceView} from '../../../state/view-services.ts';

export interface NodeState extends HandoverState {
  readonly node: NodeName;
}

/** Returns the reason why these servers must not be stopped, or null. */
export function whyNotStoppable(
  states: readonly NodeState[],
  members: readonly {readonly name: string}[],
): string | null {
  const blocked = states.find(({obstacle}) => obstacle !== null);
  if (blocked !== undefined) return `${blocked.node}: ${blocked.obstacle}`;
  const managed = states.filter(({patroni}) => patroni !== 'stopped');
  if (members.length > states.length) {
    const names = members.map(({name}) => name).join(', ');
    return `Patroni has the members ${names}, but the service has only ${states.length} nodes.`;
  }
  const primaries = states.filter(({server}) => server === 'primary').map(({node}) => node);
  if (primaries.length > 1) return `${primaries.join(' and ')} each run a primary.`;
  // Without a primary, Patroni may be in the middle of a failover.
  if (primaries.length === 0 && managed.length > 0) return 'Patroni has no running primary.';
  return null;
}

type Cluster = Pick<EngineView, 'nodes' | 'joining' | 'clusterFrozen' | 'arbiter'>;

/** Returns the reason why the daemons would not start or protect the service, or null. */
export function whyNotReady(
  view: Cluster,
  service: Pick<ServiceView, 'name' | 'nodes' | 'frozen' | 'orchestrate' | 'orders' | 'instances'>,
): string | null {
  const {name} = service;
  if (view.joining) return 'The daemon has only just started, and is still joining the cluster.';
  if (view.clusterFrozen !== null)
    return `The cluster is frozen, so ha would not start ${name}. See ha status.`;
  if (service.frozen)
    return `${name} is frozen, so ha would not start it. Run ha unfreeze ${name}.`;
  if (service.orchestrate === 'no')
    return `${name} has orchestrate = no, so ha would not start it.`;
  if ((service.orders ?? []).length > 0)
    return `An operator has stopped or frozen ${name}. Run ha unfreeze ${name}.`;
  const busy = service.instances.find(({state}) => state !== 'UNKNOWN' && state !== 'STOPPED');
  if (busy !== undefined)
    return `${name} is ${busy.state} on ${busy.node}. See ha explain ${name}.`;
  for (const node of view.nodes.filter((one) => service.nodes.includes(one.name))) {
    if (node.frozen || node.drained) return `${node.name} is frozen or drained.`;
    if (node.configSkew) return `${node.name} has a different configuration.`;
  }
  const {arbiter: witness} = view;
  if (witness === undefined) return null;
  const fault = witness.state === 'held' ? witness.writeFault : witness.detail;
  if (fault !== undefined) return `ha cannot use etcd, so ${name} would not fail over (${fault}).`;
  const without = witness.nodes.find(
    ({node, lease}) => service.nodes.includes(node) && lease !== 'held',
  );
  return without === undefined ? null : `${without.node} has no lease in etcd.`;
}
