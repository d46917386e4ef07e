/**
 * Finds where a service may still run although no node reports it. A node whose daemon died looks
 * like a node without power, but its services may still run and write data. Such a service must not
 * be reported as down.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {AlarmView, ServiceView} from '../engine/state/view.ts';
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
 * True if a `DUAL_ACTIVE` alarm is out of date, because an operator has stopped one of the two
 * instances. That is the case if the service's state is known on all nodes and at most one runs it.
 * The service stays frozen, which is reported separately.
 */
export function isChosen(view: DaemonView, {code, text}: AlarmView): boolean {
  if (code !== 'DUAL_ACTIVE') return false;
  const service = view.services.find(({name}) => text.startsWith(`${name} `));
  if (service === undefined || runningNodes(service).length > 1) return false;
  return service.instances.every(({state}) => state !== 'UNKNOWN');
}

/**
 * Returns for example `node1 is silent; web may still run there`, or null if there is no such node.
 */
export function whereaboutsText(view: DaemonView, service: ServiceView): string | null {
  const nodes = mayStillRunOn(view, service);
  if (nodes.length === 0) return null;
  const are = nodes.length === 1 ? 'is' : 'are';
  return `${nodes.join(' and ')} ${are} silent; ${service.name} may still run there`;
}
