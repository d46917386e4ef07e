/**
 * Answers the questions that the rolling update (`ha patch`) asks about the cluster status: in
 * which directive to patch the nodes, and what currently prevents a step. One node at a time is
 * drained, runs the operator's patch command, and is undrained again.
 *
 * Each `why...` function returns a reason to wait as text, or null if nothing is in the way. In the
 * status, an "instance" is the state of one service on one node. A service with `flex` is a clone,
 * which runs on several nodes at once. `orchestrate = ha` means that the cluster restarts and moves
 * the service automatically.
 */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {PatchStop} from '../../base/common/patch.ts';
import type {EngineView} from '../../state/view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {NodeView} from '../../state/view-nodes.ts';
import {tooOldText} from '../../base/common/too-old.ts';
import {plainStates} from '../../base/common/words.ts';

/** The part of the cluster status that the patch needs. `node` is the local node. */
export type PatchClusterStatus = Pick<EngineView, 'node' | 'nodes' | 'services' | 'clusterFrozen'>;
/** A reason to stop or refuse the patch: a category (`reason`) and a message (`text`). */
export type PatchStopReason = Omit<PatchStop, 'lines'>;

const downStates = new Set(['STOPPED', 'START_FAILED', 'FROZEN_STOP']);

/** Returns the nodes that run the service. Only a clone can have more than one. */
function nodesRunning({instances, flex}: ServiceView): readonly NodeName[] {
  const up = instances.filter(({state}) => state === 'STARTED' || state === 'FROZEN_START');
  return up.slice(0, flex === undefined ? 1 : undefined).map(({node}) => node);
}

function firstNodeRunning(service: ServiceView): NodeName | undefined {
  return nodesRunning(service)[0];
}

/**
 * Returns true if a clone service would still have `flex_min` instances after losing one, and would
 * restart the lost one automatically.
 */
function hasOneToSpare(service: ServiceView): boolean {
  return (
    service.orchestrate === 'ha' && nodesRunning(service).length > (service.flex?.min ?? Infinity)
  );
}

/**
 * Returns the instances that could take the service over from `from`. A drain never moves a service
 * between the primary site and the disaster recovery site.
 */
function targetsFor(service: ServiceView, from: NodeName): InstanceView[] {
  const {instances, drpnodes = [], flex} = service;
  if (flex !== undefined)
    return instances.filter(
      ({node, state}) => state !== 'FROZEN_STOP' && !nodesRunning(service).includes(node),
    );
  const isAtRecoverySite = (node: NodeName): boolean => drpnodes.includes(node);
  return instances.filter(
    ({node}) => node !== from && isAtRecoverySite(node) === isAtRecoverySite(from),
  );
}

/** Returns the services that run on the node. */
export function servicesOn({services}: PatchClusterStatus, node: NodeName): readonly ServiceView[] {
  return services.filter((service) => nodesRunning(service).includes(node));
}

/**
 * Returns the order in which to patch the nodes. Nodes with fewer database primaries come first,
 * because a standby must not run an older version than its primary. Ties go to the node with fewer
 * services, and the node on which the operator works comes last.
 */
export function patchOrder(scene: PatchClusterStatus): readonly NodeName[] {
  // The factor 2 makes the number of services count for more than being the local node.
  const weight = ({name, local}: NodeView): number =>
    2 * servicesOn(scene, name).length + Number(local);
  // Only the instances of a promotable service, such as a database, have a `role`.
  const primaries = ({name}: NodeView): number =>
    servicesOn(scene, name).filter(({instances}) => instances.some(({role}) => role)).length;
  return scene.nodes
    .toSorted((one, other) => primaries(one) - primaries(other) || weight(one) - weight(other))
    .map(({name}) => name);
}

/**
 * Returns true if the node is reachable and its daemon is not shutting down, whether with its
 * services (`leaving`) or without them (`keeping`).
 */
export function isUpAndStaying({state, local, keeping, leaving}: NodeView): boolean {
  return (local || state === 'alive' || state === 'degraded') && !keeping && !leaving;
}

/**
 * Returns true if the node is reachable, but runs a release that is too old for directives, such as
 * a drain.
 */
export function runsTooOldRelease(node: NodeView): boolean {
  return node.takesNoOrders === true && isUpAndStaying(node);
}

/** Returns a message that says why a node fails `isUpAndStaying`. */
export function absenceMessage({name, state, keeping, leaving}: NodeView): string {
  if (keeping || leaving || state === 'left') return `the daemon of ${name} was stopped`;
  return state === 'joining'
    ? `no heartbeat has been received from ${name} yet`
    : `${name} is ${state}`;
}

/**
 * Returns a condition that stops the patch because waiting would not resolve it, such as a freeze.
 * Returns null if there is none. `members` are the nodes that the cluster had when the patch began.
 */
export function reasonToStopPatch(
  scene: PatchClusterStatus,
  members: readonly NodeName[],
): PatchStopReason | null {
  const {nodes, clusterFrozen} = scene;
  if (nodes.length !== members.length || nodes.some(({name}) => !members.includes(name))) {
    return {reason: 'node', text: 'a node was added to the cluster, or removed from it'};
  }
  const older = nodes.find(runsTooOldRelease);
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
export function patchRefusal(scene: PatchClusterStatus): PatchStopReason | null {
  const absent = scene.nodes.find((node) => !isUpAndStaying(node));
  if (absent !== undefined) return {reason: 'node', text: absenceMessage(absent)};
  const drained = scene.nodes.find((node) => node.drained);
  if (drained !== undefined) {
    const {name} = drained;
    return {reason: 'drain', text: `${name} is drained. First run: ha undrain ${name}`};
  }
  // Each running service must survive a drain: it needs another node to move to, or must be a clone
  // that can spare an instance.
  for (const service of scene.services) {
    const runner = firstNodeRunning(service);
    if (runner === undefined || targetsFor(service, runner).length > 0) continue;
    if (hasOneToSpare(service)) continue;
    const {name, flex} = service;
    const text =
      flex === undefined || service.orchestrate !== 'ha'
        ? `no other node can take over ${name} from ${runner}. First run: ha stop ${name}`
        : `a drain would leave ${name} below flex_min = ${flex.min}. Lower flex_min, and set ` +
          'flex_target';
    return {reason: 'drain', text};
  }
  return reasonToStopPatch(scene, patchOrder(scene));
}

/**
 * Says which running database cannot commit while one of its two nodes is down, because it has
 * `synchronous_strict`. Returns null if there is none.
 */
export function whyPatchStopsWrites({services}: PatchClusterStatus): string | null {
  const strict = services.find((one) => one.strictNodes?.length === 2 && firstNodeRunning(one));
  if (strict === undefined) return null;
  return (
    `${strict.name} has synchronous_strict and only one standby, so its clients cannot write ` +
    'while a node reboots or its standby is stopped. To let them write, first set ' +
    'synchronous_strict = no and run ha apply. To accept the downtime, first run ' +
    `ha stop ${strict.name}`
  );
}

/**
 * Returns why the service is neither running nor deliberately stopped, or null if it is one of
 * these.
 */
function whyServiceInFlux(service: ServiceView): string | null {
  const {name, instances, orchestrate} = service;
  const busy = instances.find(
    ({state}) => state !== 'STARTED' && state !== 'FROZEN_START' && !downStates.has(state),
  );
  if (busy !== undefined) return `${name} is ${busy.state} on ${busy.node}`;
  const mayStayDown =
    orchestrate !== 'ha' ||
    service.flex?.min === 0 ||
    instances.every(({state}) => state === 'FROZEN_STOP');
  return mayStayDown || firstNodeRunning(service) !== undefined ? null : `${name} is down`;
}

/** Returns why the instance's node could not start the service now, or null if it is ready. */
function whyInstanceUnready(
  {name}: ServiceView,
  {node, state, readiness}: InstanceView,
): string | null {
  if (state === 'STOPPED' && readiness?.word === 'ready') return null;
  const why =
    readiness?.why?.detail ??
    (state === 'STOPPED' ? 'it has not reported that it is ready' : state);
  return `${node} is not ready for ${name}: ${why}`;
}

/** Returns the first reason that `find` gives for an element of the list, or null. */
function firstOf<One>(list: readonly One[], find: (one: One) => string | null): string | null {
  for (const one of list) {
    const found = find(one);
    if (found !== null) return found;
  }
  return null;
}

/** Returns a message that names a drained node, or null if no node is drained. */
function whyStillDrained({nodes}: PatchClusterStatus): string | null {
  return firstOf(nodes, ({name, drained}) => (drained ? `${name} is drained` : null));
}

/** Returns why some service is neither running nor deliberately stopped, or null. */
export function whyNotSettled({services}: PatchClusterStatus): string | null {
  return firstOf(services, whyServiceInFlux);
}

/**
 * Returns why this node cannot be drained yet, or null. No node may be drained, all services must
 * have settled, and every node that could receive one of this node's services must be ready for it.
 */
export function whyNotDrainable(scene: PatchClusterStatus): string | null {
  return (
    whyStillDrained(scene) ??
    whyNotSettled(scene) ??
    firstOf(servicesOn(scene, scene.node), (service) =>
      firstOf(targetsFor(service, scene.node), (successor) =>
        whyInstanceUnready(service, successor),
      ),
    )
  );
}

/**
 * Returns why the patch command must not run on this node: the node is not drained, or a service
 * may still run here.
 */
export function whyNotEmpty({node, nodes, services}: PatchClusterStatus): string | null {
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
  scene: PatchClusterStatus,
  isChecked: (service: ServiceName) => boolean,
): string | null {
  const {node, services} = scene;
  const whyServiceNotBack = (service: ServiceView): string | null => {
    const runner = firstNodeRunning(service);
    // Only the services that could move to this node matter. This node must be ready for each of
    // them, and a clone must have regained its target number of instances.
    const own = runner && targetsFor(service, runner).find((one) => one.node === node);
    if (own === undefined) return null;
    const lacksInstances =
      service.orchestrate === 'ha' && nodesRunning(service).length < (service.flex?.target ?? 0);
    if (lacksInstances) return `${service.name} has not started on ${node} again`;
    const stale = isChecked(service.name) ? null : `${service.name} has not been checked again yet`;
    return whyInstanceUnready(service, own) ?? stale;
  };
  return whyStillDrained(scene) ?? whyNotSettled(scene) ?? firstOf(services, whyServiceNotBack);
}
