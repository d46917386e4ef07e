/** The state of the cluster before the drill. The forecast begins with this state. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Standing, StandingOrder} from '../sim/rehearsal.ts';
import {isFrozenInstance, isRunning} from '../../operator/status/model.ts';

/** Returns which node runs which service, and which freezes, drains and stops are in force. */
export function standingOf({services, nodes, clusterFrozen}: DaemonView): Standing {
  const owners = new Map(
    services.flatMap(({name, owner}) => (owner === null ? [] : [[name, owner] as const])),
  );
  const instances = new Map(
    services
      .filter(({flex}) => flex !== undefined && flex.up > 0)
      .map((one) => [one.name, one.instances.filter(isRunning).map(({node}) => node)]),
  );
  const ofServices = services.flatMap((service) => {
    const {name, owner} = service;
    // This service is down in the real cluster, but the simulated cluster would start it. To keep
    // it down in the simulation too, freeze it there on all its nodes.
    const isDown = owner === null && !instances.has(name);
    if (isDown) return service.nodes.map(orderOf(`freeze-stop ${name}`));
    const frozen = service.instances.filter(isFrozenInstance);
    return frozen.map(({node}) => node).map(orderOf(`freeze ${name}`));
  });
  const frozen = nodes.filter((node) => node.frozen || clusterFrozen !== null);
  const drained = nodes.filter((node) => node.drained);
  return {
    owners,
    ...(instances.size > 0 && {instances}),
    orders: [
      ...ofServices,
      ...frozen.map(({name}) => name).map(orderOf('freeze --node')),
      ...drained.map(({name}) => name).map(orderOf('drain')),
    ],
  };
}

function orderOf(command: string): (node: NodeName) => StandingOrder {
  return (node) => ({node, command});
}

/** Returns the services that may still run after a failed stop, each with its node. */
export function stuckIn({services}: DaemonView): ReadonlyMap<ServiceName, NodeName> {
  return new Map(
    services.flatMap(({name, instances}) => {
      const stuck = instances.find(({state}) => state === 'STOP_FAILED');
      return stuck === undefined ? [] : [[name, stuck.node] as const];
    }),
  );
}
