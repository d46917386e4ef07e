/** Says what fencing will do after a failed stop, and words the failures of a fence device. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view.ts';
import {hasOrder, isRunning, mainInstances, movesByItself} from './model.ts';
import {ableNodes} from './readiness.ts';

/**
 * What follows if `service` can not be stopped on `stuck`. Empty if no fencing is to be expected.
 * The view has neither `stop_failed` nor the fence device of its own node, so these are worded as
 * conditions.
 */
export function fencingSentences(
  view: DaemonView,
  service: ServiceView,
  stuck: string,
): readonly string[] {
  const node = view.nodes.find(({name}) => name === stuck);
  if (node === undefined || node.frozen || node.fence?.lied === true) return [];
  if (node.fence?.state === 'confirmed') return [`${stuck} has been switched off by fencing.`];
  if (node.fence?.state === 'pending') return [`${stuck} is being switched off by fencing.`];
  const hasDevice = (node.local ? view.nodes : [node]).some(({fence}) => (fence?.levels ?? 0) > 0);
  const heirs = heirsOf(view, service, stuck).map((one) => one.node);
  const isHeard = node.state === 'alive' || node.state === 'degraded';
  if (!hasDevice || !isHeard || heirs.length === 0) return [];
  const condition = node.local ? `If ${stuck} has a fence device, ` : '';
  return [
    `${condition}${heirs.join(' or ')} will switch ${stuck} off, with everything that runs ` +
      `there, and then start ${service.name}.`,
    'This is prevented by "stop_failed = latch", "takeover = manual", a freeze, or a recent ' +
      `fencing of ${stuck}. Then an operator may have to act.`,
  ];
}

/** The nodes that only wait for the end of the service on `stuck`. */
function heirsOf(view: DaemonView, service: ServiceView, stuck: string): readonly InstanceView[] {
  const main = mainInstances(service);
  const others = main.filter(({node}) => node !== stuck);
  const needsProof = ['exclusive', 'data'].includes(service.serviceClass);
  const isHeld = view.clusterFrozen !== null || view.nodes.some(({configSkew}) => configSkew);
  if (!needsProof || !movesByItself(service) || isHeld) return [];
  if (others.length === main.length || others.some(isRunning)) return [];
  const able = ableNodes(view);
  const waits = ({local}: InstanceView): boolean =>
    local === null || ['peer-stop-failed', 'peer-runs-it'].includes(local.waiting?.reason ?? '');
  return others.filter(
    (one) => able.has(one.node) && one.state === 'STOPPED' && !hasOrder(service, one) && waits(one),
  );
}

/** Leaves out each try of a fence device that has ended like the next one. */
export function withoutRepeatedTries(text: string): string {
  const parts = text.split(/(?=\blevel \d+: )/);
  const gist = (part = ''): string => part.replaceAll(/ after [\d.]+ ?m?s\b|; $/g, '');
  return parts.filter((part, at) => at === 0 || gist(part) !== gist(parts[at + 1])).join('');
}
