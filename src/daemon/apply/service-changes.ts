/** Says what a new configuration will do to the services. */

import {alikeBetween, renamesBetween, type Rename} from '../../config/service/renames.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {ServiceChange} from '../../operator/control/apply-types.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {ApplyPorts} from '../files/ports.ts';
import {
  asStarted,
  startedOf,
  isRetired,
  waitsFor,
  stopsAlone,
  type Started,
} from '../../config/service/as-started.ts';
import {hasRoles} from '../../replica/roles.ts';
import {restartPlan} from '../../failover/restart-plan.ts';
import {successorsAfter, type Successor} from '../../config/service/successors.ts';

type Effect = readonly [change: ServiceChange['change'], text: string, isDangerous?: true];

/** `paths` has the files that change. */
export function serviceChanges(
  ports: Pick<ApplyPorts, 'config' | 'nodeOf' | 'frozen'> & Pick<Edit, 'isUp'>,
  after: ClusterConfig,
  paths: readonly string[],
): ServiceChange[] {
  const [before, frozen] = [ports.config(), ports.frozen()];
  const old = new Map(before.services.map((service) => [service.name, service]));
  const kept = new Set(after.services.map(({name}) => name));
  const renames = new Map(renamesBetween(before, after).map((one) => [one.from, one]));
  const renamed = new Set([...renames.values()].map(({to}) => to));
  const roots = new Set(paths.map((path) => path.split('/')[0]));
  const effectOf = (service: ServiceConfig): Effect | null => {
    const {name} = service;
    const was = old.get(name);
    if (was === undefined) return renamed.has(name) ? null : ['added', startText(service, frozen)];
    const files = {
      hasFile: roots.has(service.place.file),
      hasScripts: roots.has(`${name}.d`),
    };
    return changeOf({...ports, was, now: service, before, after}, files);
  };
  const alike = alikeBetween(before, after).filter(({next}) => !renamed.has(next.name));
  const endOf = (name: ServiceName): Effect => {
    const [rename, node] = [renames.get(name), ports.nodeOf(name)];
    if (rename !== undefined) return renameOf(rename, node);
    const successors = namesOf(successorsAfter(old.get(name)!, undefined, {before, after}));
    const removal = removalOf(name, node, {losesScripts: roots.has(`${name}.d`), successors});
    const twin = alike.find((pair) => pair.old.name === name)?.next.name;
    if (twin === undefined) return removal;
    const doubt =
      `${twin} has the same settings, but is treated as a different service, because their ` +
      'scripts differ or more than one service matches. If this is a rename, apply it as a ' +
      'separate change';
    return ['removed', `${removal[1]}. ${doubt}`, true];
  };
  const effects = [
    ...before.services
      .filter(({name}) => !kept.has(name))
      .map(({name}) => [name, endOf(name)] as const),
    ...after.services.map((service) => [service.name, effectOf(service)] as const),
  ];
  return effects.flatMap(([service, effect]) =>
    effect === null
      ? []
      : [{service, change: effect[0], text: effect[1], isDangerous: effect[2] === true}],
  );
}

function startText({name, orchestrate, origin}: ServiceConfig, frozen: ReadonlySet<string>) {
  if (origin === 'openha' || frozen.has(name))
    return `added, and frozen. To start it, run: ha unfreeze ${name}`;
  return orchestrate === 'no' ? `added. To start it, run: ha start ${name}` : 'added; it starts';
}

function renameOf({to, obstacles, warnings}: Rename, node: string | undefined): Effect {
  const renamed = `renamed to ${to}`;
  if (node === undefined) return ['renamed', [renamed, ...warnings].join('; ')];
  if (obstacles.length > 0) {
    return [
      'renamed',
      `${renamed}, but its next start may not find its data: ${obstacles.join('; ')}`,
      true,
    ];
  }
  return ['renamed', [renamed, `it keeps running on ${node}`, ...warnings].join('; ')];
}

function removalOf(
  name: string,
  node: string | undefined,
  {losesScripts, successors}: {readonly losesScripts: boolean; readonly successors: string},
): Effect {
  if (node === undefined) return ['removed', 'removed; it is not running'];
  const text =
    `removed while it is running on ${node}. It keeps running, but will no longer be ` +
    'restarted or failed over. ' +
    (successors === ''
      ? ''
      : `Until it is stopped, ${successors} cannot start any of its resources that it is ` +
        'unable to adopt there. ') +
    (losesScripts
      ? `It cannot be stopped without its scripts, so first run: ha stop ${name}. To restore ` +
        'the scripts afterwards, run: ha config rollback'
      : `To stop it, run on ${node}: ha stop ${name}`);
  return ['removed', text, true];
}

interface Edit extends Pick<ApplyPorts, 'nodeOf'> {
  readonly was: ServiceConfig;
  readonly now: ServiceConfig;
  readonly before: ClusterConfig;
  readonly after: ClusterConfig;
  /** Whether a changed resource, `SERVICE/RID`, is up on the node. Absent if it was not asked. */
  readonly isUp?: (node: NodeName, resource: string) => boolean;
}

function changeOf(
  edit: Edit,
  {hasFile, hasScripts}: {readonly hasFile: boolean; readonly hasScripts: boolean},
): Effect | null {
  const {was, now} = edit;
  const {name} = now;
  const rids = changedResources(was.resources, now.resources);
  const isOwnFile = hasFile && now.origin === 'service';
  if (rids.length === 0 && was.digest === now.digest && !isOwnFile && !hasScripts) return null;
  const node = edit.nodeOf(name);
  if (node !== undefined && !now.nodes.includes(node)) {
    return [
      'leaves-node',
      `keeps running on ${node}, although that is no longer one of its nodes. To move it, ` +
        `run: ha switch ${name}`,
    ];
  }
  const fates = [...(node === undefined ? [] : fatesOf(edit, node)), ...restartsOf(edit, node)];
  if (node === undefined) return ['changed', ['changed; it is not running', ...fates].join('. ')];
  if (fates.length > 0) return ['needs-restart', fates.join('. ')];
  const scripts = hasScripts ? ', and its next action uses the new scripts' : '';
  // What was changed may only have failed to start.
  const isIdle = olderOn({...edit, isUp: () => true}, node, true).length > 0;
  if (rids.length === 0 || isIdle) return ['changed', `keeps running on ${node}${scripts}`];
  const text = `${rids.join(', ')} changed; it keeps running on ${node}${scripts}`;
  return [
    'needs-restart',
    `${text}. Settings that are only read at start take effect after: ha restart ${name}`,
  ];
}

const resourcesOn = (service: ServiceConfig, node: NodeName): readonly ResourceConfig[] =>
  service.variants?.get(node) ?? service.resources;

/** What will run on the node with other settings than the new file has. */
function olderOn(
  {was, now, before, after, isUp}: Edit,
  node: NodeName,
  runs: boolean,
): readonly Started[] {
  const written = resourcesOn(now, node);
  return startedOf(resourcesOn(was, node), before)
    .filter(({resource}) => runs || resource.standby)
    .filter(({resource}) => isUp?.(node, `${now.name}/${resource.rid}`) !== false)
    .map((one): Started => {
      const today = asStarted(one, written, after);
      const isStranded = !runs && !today.standby;
      return {...one, resource: isStranded ? {...one.resource, older: 'changed'} : today};
    })
    .filter(({resource}) => resource.older !== undefined);
}

/** The commands that the status will offer, those for the standbys first. */
function restartsOf(edit: Edit, owner: NodeName | undefined): readonly string[] {
  const {was, now, after} = edit;
  const leaves = successorsAfter(was, now, edit).map(({rid}) => rid);
  // The daemon itself stops what passes to another service.
  const stays = ({resource}: Started): boolean =>
    !(leaves.includes(resource.rid) && isRetired(resource) && stopsAlone(resource));
  const on = (node: NodeName): readonly string[] => {
    const runs = node === owner || (owner !== undefined && now.flex !== undefined);
    const wanted = {...now, resources: resourcesOn(now, node)};
    const differing = olderOn(edit, node, runs).filter(stays);
    return restartPlan({cluster: after, wanted, node, runs, differing});
  };
  const swapped = owner === undefined ? [] : swapPartnersOf(edit);
  if (swapped.length > 0) {
    // Neither service can restart while the other one holds what it needs.
    const names = [now.name, ...swapped].sort();
    const steps = ['stop', 'start'].flatMap((verb) => names.map((name) => `ha ${verb} ${name}`));
    return [`To use the change: ${steps.join(', then ')}`];
  }
  const own = owner === undefined ? [] : on(owner);
  const others = was.nodes.filter((node) => node !== owner && now.nodes.includes(node)).flatMap(on);
  const commands = hasRoles(now) && own[0] === `ha restart ${now.name}` ? own : [...others, ...own];
  return commands.length === 0 ? [] : [`To activate the change, run: ${commands.join(', then ')}`];
}

/** Returns the running services that both take a resource from this one and give one to it. */
function swapPartnersOf(edit: Edit): readonly ServiceName[] {
  const {before, after, nodeOf} = edit;
  // The daemon itself releases a removed resource that can be stopped alone, so nothing waits.
  const waitingFor = (name: ServiceName): readonly ServiceName[] => {
    const [was, now] = [before, after].map((one) => one.services.find((s) => s.name === name));
    if (was === undefined || now === undefined) return [];
    const isReleased = (rid: string): boolean =>
      !now.resources.some((one) => one.rid === rid && !one.disabled) &&
      was.resources.some((one) => one.rid === rid && stopsAlone(one));
    return successorsAfter(was, now, edit).flatMap((one) =>
      isReleased(one.rid) ? [] : one.successor,
    );
  };
  const {name} = edit.now;
  return [...new Set(waitingFor(name))].filter(
    (other) => nodeOf(other) !== undefined && waitingFor(other).includes(name),
  );
}

/** What will be stopped, left running or started on the node that runs the service. */
function fatesOf(edit: Edit, node: NodeName): readonly string[] {
  const {was, now, after} = edit;
  const on = (one: ServiceConfig) => resourcesOn(one, node);
  const older = olderOn(edit, node, true);
  const added = on(now)
    .filter(
      (one) => !one.disabled && !one.neutral && !older.some((old) => waitsFor(old, one, after)),
    )
    .filter(({rid}) => on(was).every((one) => one.disabled || one.rid !== rid));
  const when = now.monitorMs === 0 ? `ha restart ${now.name}` : 'its next check';
  const started = added.map(({rid, optional}) =>
    optional
      ? `${rid} is new and optional. To start it, run: ha start ${now.name} --rid ${rid}`
      : `${rid} is new, and will be started on ${node} by ${when}`,
  );
  const successors = successorsAfter(was, now, edit);
  const fates = Map.groupBy(older, ({resource}) =>
    olderFate(resource, {
      node,
      successors: namesOf(successors.filter(({rid}) => rid === resource.rid)),
    }),
  );
  const told = [...fates].map(
    ([fate, all]) => `${all.map(({resource}) => resource.rid).join(', ')}: ${fate}`,
  );
  return [...told, ...started];
}

function namesOf(successors: readonly Successor[]): string {
  return [...new Set(successors.map(({successor}) => successor))].join(', ');
}

function olderFate(
  resource: ResourceConfig,
  {node, successors}: Readonly<Record<'node' | 'successors', string>>,
): string {
  if (successors !== '' && isRetired(resource) && stopsAlone(resource)) {
    return (
      `is transferred to ${successors}, and is stopped on ${node}, unless ${successors} ` +
      'adopts it there'
    );
  }
  const waits = successors === '' ? '' : `, and ${successors} cannot start until then`;
  return isRetired(resource)
    ? `${resource.older}, but keeps running on ${node}${waits}`
    : `keeps running as it was started on ${node}${waits}`;
}

function changedResources(
  before: readonly ResourceConfig[],
  after: readonly ResourceConfig[],
): readonly string[] {
  if (before === after) return [];
  const prints = (all: readonly ResourceConfig[]): ReadonlyMap<string, string> =>
    new Map(all.map((one) => [one.rid, JSON.stringify(one, withoutHandling)]));
  const [old, next] = [prints(before), prints(after)];
  return [...new Set([...old.keys(), ...next.keys()])].filter(
    (rid) => old.get(rid) !== next.get(rid),
  );
}

/** What runs does not depend on the line in the file, on time limits, or on how it is checked. */
function withoutHandling(key: string, value: unknown): unknown {
  if (/^places?$|Place$|^(?:start|stop|digestStop|probe|check)Ms$/.test(key)) return undefined;
  if (/^(?:repair|checkUrl|checkSend|checkExpect)$/.test(key)) return undefined;
  // The nodes say what these files need.
  if (key === 'carried') return undefined;
  return value instanceof Map ? [...(value as Map<unknown, unknown>)] : value;
}
