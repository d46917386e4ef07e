/**
 * An LVM volume group. A node reserves the group by tagging it with the node's name. On each host,
 * `volume_list` in lvm.conf should contain that host's tag. LVM then refuses to activate a group
 * that another host has reserved.
 *
 * A start removes the tags of the service's other nodes. This is safe, because the service starts
 * only with proof that those nodes do not run it. Tags of any other host are never removed.
 */

import type {VgResource} from './type.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../../failover/types.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import {inTurn, outcomeOf, refused, sentence, timed, type Untimed} from '../../kit/outcome.ts';
import {answer} from '../../kit/verdict.ts';
import {readMappedDevices} from '../mapped-devices.ts';
import {unmapPartitions} from './partitions.ts';
import {untilFree} from '../until-free.ts';
import {
  activeVolumes,
  changesFor,
  foreseenCommands,
  judgeTags,
  parseReport,
  reportCommand,
  type VolumeGroup,
} from '../volume-group.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {notReady} from '../../kit/ready/answers.ts';
import {withTools} from '../../kit/ready/programs.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {disksOfGroup, unreported} from '../lvm-ready.ts';

export function createVgDriver(host: DriverHost): Driver<VgResource> {
  const disks = new FoundDisks();
  const order = (resource: VgResource, context: DriverContext): Order => ({
    host,
    resource,
    context,
    sinceMs: performance.now(),
    disks,
  });
  return {
    type: 'disk.vg',
    label: ({name}) => name,
    describe: ({name}, action) => describe(host, name, action),
    foresee: (resource, action, context) => foresee(order(resource, context), action),
    probe: (resource, context) => probe(order(resource, context)),
    ready(resource, context) {
      if (!context.isElsewhere) disks.forget(resource);
      return groupReady(order(resource, context));
    },
    start: (resource, context) => timed(() => start(order(resource, context))),
    stop: (resource, context) => timed(() => stop(order(resource, context))),
  };
}

interface Order {
  readonly host: DriverHost;
  readonly resource: VgResource;
  readonly context: DriverContext;
  readonly sinceMs: number;
  readonly disks: FoundDisks;
}

function describe(host: DriverHost, name: string, action: 'start' | 'stop'): readonly string[] {
  const tag = `@${host.node}`;
  if (action === 'stop') {
    return [`vgchange -a n ${name}`, `vgchange --deltag ${tag} ${name}`];
  }
  return [
    reportCommand(name).join(' '),
    `# if another node of the service has tagged the group: vgchange --deltag @NODE ${name}`,
    `vgchange --addtag ${tag} ${name}`,
    `vgchange -a y ${name}`,
  ];
}

/** Lists the commands for a dry run. They depend on the tags that the group has now. */
async function foresee(order: Order, action: 'start' | 'stop'): Promise<readonly string[]> {
  const group = await readGroup(order);
  if (typeof group === 'string') return [`# ${group}`];
  const {name} = order.resource;
  const {node} = order.host;
  const tags = judgeTags(group.tags, ownersOf(order));
  const isUp = (await probe(order)).state === 'up';
  return foreseenCommands({tags, isUp}, action, {program: 'vgchange', name, node});
}

function groupReady(order: Order): Promise<Readiness> {
  const {name} = order.resource;
  const search = async (): Promise<readonly string[] | Readiness> => {
    const group = await readGroup(order);
    if (typeof group === 'string') return unreported(`vg ${name} not found: ${group}`);
    const orders = changesFor(judgeTags(group.tags, ownersOf(order)), 'start', order.host.node);
    return typeof orders === 'string'
      ? notReady(`${name} ${orders}`)
      : disksOfGroup(within(order), name);
  };
  return withTools(order, ['vgs', 'vgchange'], () =>
    order.disks.ready(order, `vg ${name}`, search),
  );
}

/**
 * The probe asks the kernel first: if a volume is active, the group is up, whatever the LVM
 * metadata says.
 */
async function probe(order: Order): Promise<ProbeOutcome> {
  const {name} = order.resource;
  const devices = await readMappedDevices();
  if (typeof devices === 'string') return answer('unknown', devices);
  const active = activeVolumes(devices, name);
  if (active.length > 0) return answer('up', `${name}: ${active.join(', ')} active`);
  const group = await readGroup(order);
  const isUsable =
    typeof group !== 'string' && judgeTags(group.tags, ownersOf(order)).strange.length === 0;
  if (!isUsable) order.disks.forget(order.resource);
  if (typeof group === 'string') return answer('down', `${name}: no volume is active; ${group}`);
  if (group.volumes > 0) return answer('down', `${name}: no volume is active`);
  const {isOurs} = judgeTags(group.tags, ownersOf(order));
  const tagged = isOurs ? "has this node's LVM tag" : "does not have this node's LVM tag";
  return answer(isOurs ? 'up' : 'down', `${name} has no logical volumes, and ${tagged}`);
}

function ownersOf({host, context}: Order): {own: string; nodes: readonly string[]} {
  return {own: host.node, nodes: context.service.nodes};
}

/**
 * Asks LVM for the group's tags and its number of volumes. Returns an error message if there is no
 * such group, or if LVM does not answer.
 */
async function readGroup(order: Order): Promise<VolumeGroup | string> {
  const {name} = order.resource;
  const argv = reportCommand(name);
  const result = await call({...within(order), action: 'status', argv});
  const asked = {program: argv.join(' '), result, deadlineMs: order.context.deadlineMs};
  if (result.kind !== 'exited' || result.code !== 0) return sentence(asked);
  return (
    parseReport(result.stdout, name) ??
    `${argv.join(' ')}: the output does not list the volume group ${name}`
  );
}

function within(order: Order): Order {
  return {...order, context: withRest(order.context, order.sinceMs)};
}

async function start(order: Order): Promise<Untimed> {
  const {name} = order.resource;
  const group = await findGroup(order);
  if (typeof group === 'string') return {kind: 'failed', detail: group, untouched: true};
  const orders = changesFor(judgeTags(group.tags, ownersOf(order)), 'start', order.host.node);
  if (typeof orders === 'string') return refused(`${name} ${orders}`, 'held-elsewhere');
  return inTurn(orders, (words) => change(order, 'start', words));
}

/**
 * Reads the group. If that fails, rescans the disks with `pvscan` and tries once more, because the
 * group may be on a new disk that LVM has not seen yet.
 */
async function findGroup(order: Order): Promise<VolumeGroup | string> {
  const first = await readGroup(order);
  if (typeof first !== 'string' || order.context.signal.aborted) return first;
  await call({...within(order), action: 'start', argv: ['pvscan', '--cache']});
  const second = await readGroup(order);
  return typeof second === 'string' ? `vg ${order.resource.name} not found: ${second}` : second;
}

async function stop(order: Order): Promise<Untimed> {
  const {name} = order.resource;
  await unmapPartitions(within(order), name);
  const outcome = await untilFree(order.context, () => change(order, 'stop', ['-a', 'n']));
  if (outcome.kind !== 'done') {
    const why = 'some logical volumes could not be deactivated';
    return {...outcome, detail: `${name}: ${why}: ${outcome.detail}`};
  }
  const group = await readGroup(order);
  const isOurs = typeof group !== 'string' && judgeTags(group.tags, ownersOf(order)).isOurs;
  return isOurs ? change(order, 'stop', ['--deltag', `@${order.host.node}`]) : outcome;
}

async function change(
  order: Order,
  action: 'start' | 'stop',
  words: readonly string[],
): Promise<StepOutcome> {
  const argv = ['vgchange', ...words, order.resource.name];
  const result = await call({...within(order), action, argv});
  const {deadlineMs} = order.context;
  return outcomeOf({program: argv.join(' '), result, deadlineMs});
}
