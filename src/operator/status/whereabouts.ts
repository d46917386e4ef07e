/**
 * Finds the nodes on which a service may still be running although no node reports it. To its
 * peers, a node with a crashed daemon looks the same as a node without power. But after a daemon
 * crash, the services may still run and write data. The status must not report such a service as
 * down.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {AlarmView, ServiceView} from '../../state/view.ts';
import {runningNodes} from './model.ts';

/**
 * Returns the silent nodes that may still run the service, because they are not proven to be reset
 * or off. If the node that last ran the service is among them, returns only that node.
 */
export function mayStillRunOn(view: DaemonView, service: ServiceView): readonly string[] {
  const verdicts = service.instances.flatMap(({local}) => local?.verdicts ?? []);
  const isOut = (name: string): boolean =>
    verdicts.some(
      ({node, verdict}) =>
        node === name &&
        verdict.decision === 'take' &&
        (verdict.proof === 'P3' || verdict.proof === 'P4'),
    );
  const silent = service.instances.filter(
    ({node}) =>
      view.nodes.some((one) => one.name === node && one.state === 'silent') && !isOut(node),
  );
  const owners = silent.filter(({owner}) => owner);
  return (owners.length > 0 ? owners : silent).map(({node}) => node);
}

/**
 * True if a `DUAL_ACTIVE` (split brain) alarm is obsolete, because an operator has stopped one of
 * the two instances. This is assumed if the service's state is known on all nodes and at most one
 * node runs it. The service is still frozen after the split brain, but the status has a separate
 * entry for that freeze.
 */
export function isChosen(view: DaemonView, {code, text}: AlarmView): boolean {
  if (code !== 'DUAL_ACTIVE') return false;
  const service = view.services.find(({name}) => text.startsWith(`${name} `));
  if (service === undefined || runningNodes(service).length > 1) return false;
  return service.instances.every(({state}) => state !== 'UNKNOWN');
}

/**
 * Returns for example `node1 is silent; web may still run there`, or null if no silent node can
 * still be running the service.
 */
export function whereaboutsText(view: DaemonView, service: ServiceView): string | null {
  const nodes = mayStillRunOn(view, service);
  if (nodes.length === 0) return null;
  const are = nodes.length === 1 ? 'is' : 'are';
  return `${nodes.join(' and ')} ${are} silent; ${service.name} may still run there`;
}
