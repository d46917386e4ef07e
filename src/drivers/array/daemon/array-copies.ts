/**
 * Runs `ha sync` for the copy groups of storage arrays. This file defines which commands each type
 * of array supports, and when a command is refused. The drivers read the state of a group from the
 * array, and choose the commands that are needed.
 */

import type {ArrayCopy} from '../../types.ts';
import type {ResourceConfig, ServiceConfig} from '../../../config/types.ts';
import type {CopyRun} from '../hp3par/driver.ts';
import type {DriverContext, StepOutcome} from '../../../failover/types.ts';
import {unmetOf} from '../../../failover/conditions.ts';
import {isSelected} from '../../../failover/selection.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {verdictOnCopy} from '../../../base/common/overwrite.ts';
import type {SyncVerb} from '../../../base/common/sync-verbs.ts';
import {
  copyActionOf,
  copyBetween,
  orderBetween,
  partsOf,
  type WorkPorts,
} from '../../../daemon/sync/copy-work.ts';
import type {End, SyncPorts} from '../../../daemon/sync/ports.ts';
import type {TimedCopy} from '../../../daemon/sync/timed-copies.ts';

export interface ArrayPorts extends Pick<SyncPorts, 'mayRun' | 'isUp' | 'log' | 'node'>, WorkPorts {
  readonly run: (resource: ArrayCopy, context: DriverContext, how: CopyRun) => Promise<StepOutcome>;
  readonly epochOf: (service: ServiceName) => number;
  /**
   * Returns a node on which the service might still be running, or null if the service is stopped
   * on all nodes. A node that was fenced or confirmed dead runs nothing.
   */
  readonly restless: (service: ServiceName) => NodeName | null;
}

export interface ArrayOrder {
  readonly service: ServiceConfig;
  readonly verb: SyncVerb;
  /** The value of `--rid`. Null for all groups. */
  readonly rid: string | null;
  readonly force: boolean;
  readonly dryRun: boolean;
  readonly scheduled: boolean;
}

type Intents = Readonly<Partial<Record<SyncVerb, CopyRun['intent']>>>;

const common: Intents = {
  update: 'update',
  resync: 'update',
  break: 'break',
  // `ha sync verify` is implemented as a dry run of a service start. With --force, it also shows
  // which data would be lost if the service were started.
  verify: 'start',
};

/**
 * Maps each `ha sync` command to an operation on the array, for each resource type. A type does not
 * support the commands that are not listed.
 */
const intents: Readonly<Record<ArrayCopy['type'], Intents>> = {
  'sync.hp3par': {
    ...common,
    quiesce: 'quiesce',
    resume: 'resume',
    swap: 'swap',
    revert: 'revert',
    recover: 'recover',
    restore: 'restore',
  },
  // `restore` copies the data of the clones back to the sources.
  'sync.symclone': {...common, restore: 'revert'},
  'sync.symsrdfs': {
    ...common,
    establish: 'update',
    split: 'break',
    quiesce: 'quiesce',
    resume: 'resume',
    swap: 'swap',
  },
};

function isCopy(one: ResourceConfig): one is ArrayCopy {
  return Object.hasOwn(intents, one.type) && !one.disabled;
}

/** Returns the selected copy groups, except those that do not support the command. */
export function groupsFor({service, verb, rid}: ArrayOrder): readonly ArrayCopy[] {
  const copies = service.resources.filter(isCopy);
  const able = copies.filter(
    (one) => intents[one.type][verb] !== undefined && isSelected(one, rid),
  );
  // `restore` means something else for clones, so one order never does both.
  const clones = able.filter(({type}) => type === 'sync.symclone');
  return verb === 'restore' && clones.length > 0 ? clones : able;
}

/** Changes the groups one after the other, and stops at the first failure. */
export async function runGroups(
  order: ArrayOrder,
  ports: ArrayPorts,
  {progress, signal}: {readonly progress: (text: string) => void; readonly signal: AbortSignal},
): Promise<End> {
  const copies = groupsFor(order).map((resource) => {
    const intent = intents[resource.type][order.verb]!;
    return {resource, intent, refused: refusal(order, {resource, intent}, ports)};
  });
  // Check all groups before changing any, because a change can not be undone. If the command is
  // refused for one group, no group is changed.
  const refused = copies.find((one) => one.refused !== null)?.refused ?? null;
  if (refused !== null) return refused;
  const lines: string[] = [];
  for (const {resource, intent} of copies) {
    const {name} = order.service;
    const context: DriverContext = {
      service: order.service,
      epoch: ports.epochOf(name),
      deadlineMs: deadlineOf(resource, intent),
      signal,
      ...(order.force ? {forced: true} : {}),
      log: (line) => {
        ports.log(name, resource.rid, line);
        progress(`${resource.rid}: ${line}`);
      },
    };
    const {scheduled, dryRun} = order;
    const run = (within: DriverContext): Promise<StepOutcome> =>
      ports.run(resource, within, {intent, scheduled, dryRun});
    const action = dryRun ? null : copyActionOf(order.verb);
    const {kind, detail} = await (action === null
      ? run(context)
      : copyBetween({resource, action, context}, ports, run));
    ports.log(name, resource.rid, `${order.verb} ${kind}: ${detail}`);
    lines.push(`${resource.rid}: ${kind === 'done' ? '' : `${kind}: `}${detail}`);
    if (kind !== 'done') return {exit: exitCodes.failed, text: lines.join('\n')};
  }
  return {exit: exitCodes.done, text: lines.join('\n')};
}

/**
 * An array sends nothing for `ha sync nodes` and `ha sync drp`. So the conditions and triggers that
 * its section has for them are around all that the command does.
 */
export async function besideGroups(
  {verb, rid, context}: Pick<ArrayOrder, 'verb' | 'rid'> & {readonly context: DriverContext},
  ports: WorkPorts,
  work: () => Promise<End>,
): Promise<End> {
  if (!['nodes', 'drp', 'all'].includes(verb)) return work();
  const {service} = context;
  const actions = partsOf(verb).map(copyActionOf);
  const groups = service.resources.filter(isCopy).filter((one) => isSelected(one, rid));
  for (const group of groups) {
    const conditions = group.workRequires.filter(({action}) => actions.includes(action));
    const unmet = conditions.length === 0 ? null : unmetOf(conditions, await ports.look(service));
    if (unmet !== null) return {exit: exitCodes.failed, text: `${group.rid}: ${unmet}`};
  }
  const wrap = (inner: typeof work, {rid: own, triggers}: ArrayCopy): typeof work => {
    return () => orderBetween({verb, context, whose: {rid: own, triggers}}, ports, inner);
  };
  return groups.reduceRight(wrap, work)();
}

/** A restore gets more time, because the array must copy all differences from the clone. */
function deadlineOf(resource: ArrayCopy, intent: CopyRun['intent']): number {
  const isWayBack = resource.type === 'sync.symclone' && intent === 'revert';
  return resource.startMs + (isWayBack ? resource.restoreMs : 0);
}

/**
 * Returns one scheduled update for each copy group of the services. The caller supplies `run`,
 * which carries out an update, and must make sure that no two updates run at the same time.
 */
export function timedGroups(
  services: readonly ServiceConfig[],
  run: (order: ArrayOrder) => Promise<End>,
): readonly TimedCopy[] {
  return services.flatMap((service) =>
    service.resources.filter(isCopy).map(({rid, schedule}) => {
      const order = {service, rid, verb: 'update', force: false, dryRun: false} as const;
      return {service, rid, schedule, run: () => run({...order, scheduled: true})};
    }),
  );
}

function lossOf(resource: ArrayCopy, intent: CopyRun['intent']): string {
  if (intent === 'recover') {
    return 'recover overwrites the other array, and deletes the writes that only that array has';
  }
  if (resource.type !== 'sync.symclone') {
    return 'revert deletes all data that was written on this site since the failover';
  }
  const {symid, pairs, group} = resource;
  const sources = group === null ? pairs.map(({source}) => source).join(' ') : group.name;
  return (
    `restore overwrites the source devices (${sources} on array ${symid}) with their clones; ` +
    'make sure that no program uses the source devices'
  );
}

/** Refuses a command that could damage the data of a running service. */
function refusal(
  order: ArrayOrder,
  {resource, intent}: {readonly resource: ArrayCopy; readonly intent: CopyRun['intent']},
  ports: ArrayPorts,
): End | null {
  const {name} = order.service;
  if (intent === 'start') return null;
  if (ports.mayRun(name) && !ports.isUp(name)) {
    const text = `${name} is being started or stopped on ${ports.node}: try again`;
    return {exit: exitCodes.busy, text};
  }
  // A symclone update overwrites the clones, which are the devices that the service uses. So the
  // service must be stopped on all nodes.
  const takesData = resource.type === 'sync.symclone' && intent === 'update';
  // An SRDF update overwrites the devices on the remote array. So it is allowed while the service
  // runs on this node, but refused if the service might be running on another node.
  const overwrites =
    intent === 'recover' || (resource.type === 'sync.symsrdfs' && intent === 'update');
  if (!['swap', 'revert', 'restore'].includes(intent) && !takesData && !overwrites) return null;
  const node = ports.restless(name);
  if (node !== null && !(overwrites && node === ports.node)) {
    const text =
      `${name} might still run on ${node}. ` +
      `The service must be stopped before the ${order.verb}`;
    if (order.scheduled)
      return {exit: exitCodes.done, text: `${text}: this scheduled run was skipped`};
    return {exit: exitCodes.unsafe, text: `${text}. To stop it: ha stop ${name}`};
  }
  if (!['revert', 'recover'].includes(intent) || order.dryRun) return null;
  if (verdictOnCopy(order.force ? 'given-up' : 'unknown', null) === 'overwrite') return null;
  return {exit: exitCodes.unsafe, text: `${lossOf(resource, intent)}. To continue, add --force`};
}
