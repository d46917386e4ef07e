/**
 * Answers the questions that the rolling update (`ha patch`) asks about the cluster status: in
 * which order to patch the nodes, and what currently prevents a step. Each `why...` function
 * returns the reason as text, or null if nothing is in the way.
 */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {PatchStop} from '../../base/common/patch.ts';
import type {EngineView, InstanceView, NodeView, ServiceView} from '../../state/view.ts';
import {tooOldText} from '../../base/common/too-old.ts';
import {plainStates} from '../../base/common/words.ts';

export type PatchScene = Pick<EngineView, 'node' | 'nodes' | 'services' | 'clusterFrozen'>;
export type Surprise = Omit<PatchStop, 'lines'>;

const downStates = new Set(['STOPPED', 'START_FAILED', 'FROZEN_STOP']);

function runnersOf({instances, flex}: ServiceView): readonly NodeName[] {
  const up = instances.filter(({state}) => state === 'STARTED' || state === 'FROZEN_START');
  return up.slice(0, flex === undefined ? 1 : undefined).map(({node}) => node);
}

function runnerOf(service: ServiceView): NodeName | undefined {
  return runnersOf(service)[0];
}

/**
 * Returns true if a clone service would still have `flex_min` instances after losing one, and would
 * restart the lost one automatically.
 */
function hasOneToSpare(service: ServiceView): boolean {
  return (
    service.orchestrate === 'ha' && runnersOf(service).length > (service.flex?.min ?? Infinity)
  );
}

/**
 * Returns the instances that could take the service over from `from`. A drain never moves a service
 * between the primary site and the disaster recovery site.
 */
function successorsOf(service: ServiceView, from: NodeName): InstanceView[] {
  const {instances, drpnodes = [], flex} = service;
  if (flex !== undefined)
    return instances.filter(
      ({node, state}) => state !== 'FROZEN_STOP' && !runnersOf(service).includes(node),
    );
  const isAway = (node: NodeName): boolean => drpnodes.includes(node);
  return instances.filter(({node}) => node !== from && isAway(node) === isAway(from));
}

export function servicesOn({services}: PatchScene, node: NodeName): readonly ServiceView[] {
  return services.filter((service) => runnersOf(service).includes(node));
}

/**
 * Returns the order in which to patch the nodes. Nodes with fewer database primaries come first,
 * because a standby must not run an older version than its primary. Ties go to the node with fewer
 * services, and the node on which the operator works comes last.
 */
export function patchOrder(scene: PatchScene): readonly NodeName[] {
  const weight = ({name, local}: NodeView): number =>
    2 * servicesOn(scene, name).length + Number(local);
  const primaries = ({name}: NodeView): number =>
    servicesOn(scene, name).filter(({instances}) => instances.some(({role}) => role)).length;
  return scene.nodes
    .toSorted((one, other) => primaries(one) - primaries(other) || weight(one) - weight(other))
    .map(({name}) => name);
}

export function isHeard({state, local, keeping, leaving}: NodeView): boolean {
  return (local || state === 'alive' || state === 'degraded') && !keeping && !leaving;
}

export function isOlder(node: NodeView): boolean {
  return node.takesNoOrders === true && isHeard(node);
}

export function absence({name, state, keeping, leaving}: NodeView): string {
  if (keeping || leaving || state === 'left') return `the daemon of ${name} was stopped`;
  return state === 'joining' ? `${name} was not heard yet` : `${name} is ${state}`;
}

/**
 * Returns a condition that stops the patch because waiting would not resolve it, such as a freeze
 * or a change of the membership. Returns null if there is none.
 */
export function surpriseIn(scene: PatchScene, members: readonly NodeName[]): Surprise | null {
  const {nodes, clusterFrozen} = scene;
  if (nodes.length !== members.length || nodes.some(({name}) => !members.includes(name))) {
    return {reason: 'node', text: 'a node was added to the cluster, or removed from it'};
  }
  const older = nodes.find(isOlder);
  if (older !== undefined) return {reason: 'node', text: tooOldText(older.name)};
  if (clusterFrozen !== null) return {reason: 'frozen', text: 'the cluster is frozen'};
  const frozen = nodes.find((node) => node.frozen);
  if (frozen !== undefined) return {reason: 'frozen', text: `${frozen.name} is frozen`};
  for (const {name, instances} of scene.services) {
    const held = instances.find(({state}) => state === 'FROZEN_START');
    if (held !== undefined) return {reason: 'frozen', text: `${name} is frozen on ${held.node}`};
  }
  return null;
}

/** Returns why a patch could not finish, as far as that can be known before it begins, or null. */
export function patchRefusal(scene: PatchScene): Surprise | null {
  const absent = scene.nodes.find((node) => !isHeard(node));
  if (absent !== undefined) return {reason: 'node', text: absence(absent)};
  const drained = scene.nodes.find((node) => node.drained);
  if (drained !== undefined) {
    const {name} = drained;
    return {reason: 'drain', text: `${name} is drained. Type first: ha undrain ${name}`};
  }
  for (const service of scene.services) {
    const runner = runnerOf(service);
    if (runner === undefined || successorsOf(service, runner).length > 0) continue;
    if (hasOneToSpare(service)) continue;
    const {name, flex} = service;
    const text =
      flex === undefined || service.orchestrate !== 'ha'
        ? `no other node can take ${name} from ${runner}. Type first: ha stop ${name}`
        : `a drain would leave ${name} below flex_min = ${flex.min}. Lower it, and set flex_target`;
    return {reason: 'drain', text};
  }
  return surpriseIn(scene, patchOrder(scene));
}

/**
 * Returns why the service is neither running nor deliberately stopped, or null if it is one of
 * these.
 */
function whyUnsettled(service: ServiceView): string | null {
  const {name, instances, orchestrate} = service;
  const busy = instances.find(
    ({state}) => state !== 'STARTED' && state !== 'FROZEN_START' && !downStates.has(state),
  );
  if (busy !== undefined) return `${name} is ${busy.state} on ${busy.node}`;
  const isResting =
    orchestrate !== 'ha' ||
    service.flex?.min === 0 ||
    instances.every(({state}) => state === 'FROZEN_STOP');
  return isResting || runnerOf(service) !== undefined ? null : `${name} runs nowhere`;
}

function whyUnready({name}: ServiceView, {node, state, readiness}: InstanceView): string | null {
  if (state === 'STOPPED' && readiness?.word === 'ready') return null;
  const why = readiness?.why?.detail ?? (state === 'STOPPED' ? 'it has not said so' : state);
  return `${node} is not ready for ${name}: ${why}`;
}

function firstOf<One>(list: readonly One[], find: (one: One) => string | null): string | null {
  for (const one of list) {
    const found = find(one);
    if (found !== null) return found;
  }
  return null;
}

function drainedNode({nodes}: PatchScene): string | null {
  return firstOf(nodes, ({name, drained}) => (drained ? `${name} is drained` : null));
}

export function whyNotSettled({services}: PatchScene): string | null {
  return firstOf(services, whyUnsettled);
}

/** Returns why this node cannot be drained yet. */
export function whyNotLeave(scene: PatchScene): string | null {
  return (
    drainedNode(scene) ??
    whyNotSettled(scene) ??
    firstOf(servicesOn(scene, scene.node), (service) =>
      firstOf(successorsOf(service, scene.node), (successor) => whyUnready(service, successor)),
    )
  );
}

/**
 * Returns why the patch command must not run on this node: the node is not drained, or a service
 * may still run here.
 */
export function whyNotEmpty({node, nodes, services}: PatchScene): string | null {
  if (!nodes.some(({local, drained}) => local && drained)) return `${node} is no longer drained`;
  return firstOf(services, ({name, instances}) => {
    const state = instances.find((one) => one.node === node)?.state ?? 'STOPPED';
    return downStates.has(state) ? null : `${name} is ${plainStates(state)} on ${node}`;
  });
}

/**
 * Returns why this node is not yet back in service after its patch. `isChecked` says whether the
 * readiness of a service has been checked since the patch.
 */
export function whyNotBack(
  scene: PatchScene,
  isChecked: (service: ServiceName) => boolean,
): string | null {
  const {node, services} = scene;
  const lack = (service: ServiceView): string | null => {
    const runner = runnerOf(service);
    const own = runner && successorsOf(service, runner).find((one) => one.node === node);
    if (own === undefined) return null;
    const isShort =
      service.orchestrate === 'ha' && runnersOf(service).length < (service.flex?.target ?? 0);
    if (isShort) return `${service.name} has not started on ${node} again`;
    const stale = isChecked(service.name) ? null : `${service.name} was not checked again yet`;
    return whyUnready(service, own) ?? stale;
  };
  return drainedNode(scene) ?? whyNotSettled(scene) ?? firstOf(services, lack);
}
