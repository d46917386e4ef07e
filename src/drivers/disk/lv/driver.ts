/**
 * A single LVM logical volume. A node reserves it by tagging it with the node's name, as in vg.ts.
 * But the tag is on the volume and not on the group, so several services can use volumes of the
 * same group on different nodes.
 */

import type {LvResource} from './type.ts';
import type {Driver, DriverContext, ProbeOutcome} from '../../../failover/types.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import {inTurn, outcomeOf, refused, sentence, timed, type Untimed} from '../../kit/outcome.ts';
import {answer} from '../../kit/verdict.ts';
import {readMappedDevices} from '../mapped-devices.ts';
import {untilFree} from '../until-free.ts';
import {
  activeVolumes,
  changesFor,
  foreseenCommands,
  judgeTags,
  parseVolume,
  volumeCommand,
  type LogicalVolume,
} from '../volume-group.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {notReady} from '../../kit/ready/answers.ts';
import {withTools} from '../../kit/ready/programs.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {disksOfGroup, unreported} from '../lvm-ready.ts';

interface Order {
  readonly host: DriverHost;
  readonly resource: LvResource;
  readonly context: DriverContext;
  readonly sinceMs: number;
}

export function createLvDriver(host: DriverHost): Driver<LvResource> {
  const disks = new FoundDisks();
  const order = (resource: LvResource, context: DriverContext): Order => ({
    host,
    resource,
    context,
    sinceMs: performance.now(),
  });
  return {
    type: 'disk.lv',
    label: pathOf,
    describe: (resource, action) => describe(host, pathOf(resource), action),
    foresee: (resource, action, context) => foresee(order(resource, context), action),
    probe: (resource) => probe(resource),
    ready(resource, context) {
      if (!context.isElsewhere) disks.forget(resource);
      return volumeReady(order(resource, context), disks);
    },
    start: (resource, context) => timed(() => start(order(resource, context))),
    stop: (resource, context) => timed(() => stop(order(resource, context))),
  };
}

function pathOf({group, name}: LvResource): string {
  return `${group}/${name}`;
}

function describe(host: DriverHost, path: string, action: 'start' | 'stop'): readonly string[] {
  const tag = `@${host.node}`;
  if (action === 'stop') return [`lvchange -a n ${path}`, `lvchange --deltag ${tag} ${path}`];
  return [
    volumeCommand(path).join(' '),
    `# if another node of the service has tagged the volume: lvchange --deltag @NODE ${path}`,
    `lvchange --addtag ${tag} ${path}`,
    `lvchange -a y ${path}`,
  ];
}

/** Lists the commands for a dry run. They depend on the tags that the volume has now. */
async function foresee(order: Order, action: 'start' | 'stop'): Promise<readonly string[]> {
  const path = pathOf(order.resource);
  const volume = await readVolume(order);
  if (typeof volume === 'string') return [`# ${volume}`];
  const {node} = order.host;
  const tags = judgeTags(volume.tags, {own: node, nodes: order.context.service.nodes});
  const isUp = (await probe(order.resource)).state === 'up';
  return foreseenCommands({tags, isUp}, action, {program: 'lvchange', name: path, node});
}

/**
 * The probe asks only the kernel: a volume that is not active on this host is down, whatever the
 * LVM metadata says.
 */
async function probe(resource: LvResource): Promise<ProbeOutcome> {
  const devices = await readMappedDevices();
  if (typeof devices === 'string') return answer('unknown', devices);
  const isActive = activeVolumes(devices, resource.group).includes(resource.name);
  const text = `${pathOf(resource)} is ${isActive ? 'active' : 'not active'}`;
  return answer(isActive ? 'up' : 'down', text);
}

function within(order: Order): Order {
  return {...order, context: withRest(order.context, order.sinceMs)};
}

/**
 * Asks LVM for the tags of the volume. Returns an error message if there is no such volume, or if
 * LVM does not answer.
 */
async function readVolume(order: Order): Promise<LogicalVolume | string> {
  const argv = volumeCommand(pathOf(order.resource));
  const result = await call({...within(order), action: 'status', argv});
  const asked = {program: argv.join(' '), result, deadlineMs: order.context.deadlineMs};
  if (result.kind !== 'exited' || result.code !== 0) return sentence(asked);
  return parseVolume(result.stdout, order.resource) ?? `${argv.join(' ')}: it printed no report`;
}

async function start(order: Order): Promise<Untimed> {
  const path = pathOf(order.resource);
  const volume = await findVolume(order);
  if (typeof volume === 'string') return refused(`lv ${path} not found: ${volume}`, 'absent');
  const orders = startChanges(order, volume);
  if (typeof orders === 'string') return refused(orders, 'held-elsewhere');
  return inTurn(orders, (words) => change(order, 'start', words));
}

function volumeReady(order: Order, disks: FoundDisks): Promise<Readiness> {
  const name = `lv ${pathOf(order.resource)}`;
  const search = async (): Promise<readonly string[] | Readiness> => {
    const volume = await readVolume(order);
    if (typeof volume === 'string') return unreported(`${name} not found: ${volume}`);
    const orders = startChanges(order, volume);
    return typeof orders === 'string'
      ? notReady(orders)
      : disksOfGroup(within(order), order.resource.group);
  };
  return withTools(order, ['lvs', 'lvchange'], () => disks.ready(order, name, search));
}

/** Returns the arguments of each `lvchange` of a start, or why the tags forbid the start. */
function startChanges(order: Order, volume: LogicalVolume): ReturnType<typeof changesFor> {
  const path = pathOf(order.resource);
  const who = {own: order.host.node, nodes: order.context.service.nodes};
  const [own, group] = [judgeTags(volume.tags, who), judgeTags(volume.groupTags, who)];
  const orders = changesFor(own, 'start', order.host.node);
  if (typeof orders === 'string') return `${path} ${orders}`;
  const groupOwners = [...group.foreign, ...group.strange];
  if (groupOwners.length > 0) {
    const hint = 'a tagged volume group can only be used by a resource of type vg, not lv';
    const tagged =
      `another host has reserved the whole volume group of ${path} with the LVM tag ` +
      groupOwners.join(' ');
    return `${tagged}: ${hint}`;
  }
  return orders;
}

/**
 * Reads the volume. If that fails, rescans the disks with `pvscan` and tries once more, because the
 * volume may be on a new disk that LVM has not seen yet.
 */
async function findVolume(order: Order): Promise<LogicalVolume | string> {
  const first = await readVolume(order);
  if (typeof first !== 'string' || order.context.signal.aborted) return first;
  await call({...within(order), action: 'start', argv: ['pvscan', '--cache']});
  return readVolume(order);
}

async function stop(order: Order): Promise<Untimed> {
  const off = await untilFree(order.context, () => change(order, 'stop', ['-a', 'n']));
  if (off.kind !== 'done') return off;
  const volume = await readVolume(order);
  const {node} = order.host;
  const isOurs = typeof volume !== 'string' && volume.tags.includes(node);
  return isOurs ? change(order, 'stop', ['--deltag', `@${node}`]) : off;
}

async function change(
  order: Order,
  action: 'start' | 'stop',
  words: readonly string[],
): Promise<Untimed> {
  const argv = ['lvchange', ...words, pathOf(order.resource)];
  const result = await call({...within(order), action, argv});
  const {deadlineMs} = order.context;
  return outcomeOf({program: argv.join(' '), result, deadlineMs});
}
