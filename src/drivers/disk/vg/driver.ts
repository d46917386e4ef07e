/**
 * An LVM volume group. A node reserves the group by tagging it with the node's name. On each host,
 * `volume_list` in lvm.conf should contain that host's tag. LVM then refuses to activate a group
 * that another host has reserved.
 *
 * A start removes the tags of the service's other nodes. This is safe, because the service starts
 * only with proof that those nodes do not run it. Tags of any other host are never removed.
 */

import type {VgResource} from './type.ts';
import {answer, call, defineDriver, inTurn, notReady, refused, runQuery} from '../../kit.ts';
import {runStep, withTools} from '../../kit.ts';
import type {Act, Caller, DefinedDriver, DriverHost, ProbeOutcome, Readiness} from '../../kit.ts';
import type {Untimed} from '../../kit.ts';
import {readMappedDevices} from '../mapped-devices.ts';
import {untilFree} from '../../kit/until-free.ts';
import {
  activeVolumes,
  changesFor,
  foreseenCommands,
  judgeTags,
  parseReport,
  reportCommand,
  partitionedVolumes,
  type VolumeGroup,
} from '../volume-group.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {disksOfGroup, unreported} from '../lvm-ready.ts';

export function createVgDriver(host: DriverHost): DefinedDriver<VgResource> {
  const disks = new FoundDisks();
  return defineDriver(host, {
    type: 'disk.vg',
    label: ({name}) => name,
    describe: ({name}, action) => describe(host, name, action),
    foresee: (act, action) => foresee(act, action, disks),
    probe: (act) => probe(act, disks),
    ready(act) {
      if (!act.context.isElsewhere) disks.forget(act.resource);
      return groupReady(act, disks);
    },
    start,
    stop,
  });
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
async function foresee(
  act: Act<VgResource>,
  action: 'start' | 'stop',
  disks: FoundDisks,
): Promise<readonly string[]> {
  const group = await readGroup(act);
  if (typeof group === 'string') return [`# ${group}`];
  const {name} = act.resource;
  const {node} = act.host;
  const tags = judgeTags(group.tags, ownersOf(act));
  const isUp = (await probe(act, disks)).state === 'up';
  return foreseenCommands({tags, isUp}, action, {program: 'vgchange', name, node});
}

function groupReady(act: Act<VgResource>, disks: FoundDisks): Promise<Readiness> {
  const {name} = act.resource;
  const search = async (): Promise<readonly string[] | Readiness> => {
    const group = await readGroup(act);
    if (typeof group === 'string') return unreported(`vg ${name} not found: ${group}`);
    const orders = changesFor(judgeTags(group.tags, ownersOf(act)), 'start', act.host.node);
    return typeof orders === 'string' ? notReady(`${name} ${orders}`) : disksOfGroup(act, name);
  };
  return withTools(act, ['vgs', 'vgchange'], () => disks.ready(act, `vg ${name}`, search));
}

/**
 * The probe asks the kernel first: if a volume is active, the group is up, whatever the LVM
 * metadata says.
 */
async function probe(act: Act<VgResource>, disks: FoundDisks): Promise<ProbeOutcome> {
  const {name} = act.resource;
  const devices = await readMappedDevices();
  if (typeof devices === 'string') return answer('unknown', devices);
  const active = activeVolumes(devices, name);
  if (active.length > 0) return answer('up', `${name}: ${active.join(', ')} active`);
  const group = await readGroup(act);
  const isUsable =
    typeof group !== 'string' && judgeTags(group.tags, ownersOf(act)).strange.length === 0;
  if (!isUsable) disks.forget(act.resource);
  if (typeof group === 'string') return answer('down', `${name}: no volume is active; ${group}`);
  if (group.volumes > 0) return answer('down', `${name}: no volume is active`);
  const {isOurs} = judgeTags(group.tags, ownersOf(act));
  const tagged = isOurs ? "has this node's LVM tag" : "does not have this node's LVM tag";
  return answer(isOurs ? 'up' : 'down', `${name} has no logical volumes, and ${tagged}`);
}

function ownersOf({host, context}: Act<VgResource>): {own: string; nodes: readonly string[]} {
  return {own: host.node, nodes: context.service.nodes};
}

/**
 * Asks LVM for the group's tags and its number of volumes. Returns an error message if there is no
 * such group, or if LVM does not answer.
 */
async function readGroup(act: Act<VgResource>): Promise<VolumeGroup | string> {
  const {name} = act.resource;
  const argv = reportCommand(name);
  const result = await runQuery(act, argv);
  if (typeof result === 'string') return result;
  return (
    parseReport(result.stdout, name) ??
    `${argv.join(' ')}: the output does not list the volume group ${name}`
  );
}

async function start(act: Act<VgResource>): Promise<Untimed> {
  const {name} = act.resource;
  const group = await findGroup(act);
  if (typeof group === 'string') return refused(group);
  const orders = changesFor(judgeTags(group.tags, ownersOf(act)), 'start', act.host.node);
  if (typeof orders === 'string') return refused(`${name} ${orders}`, 'held-elsewhere');
  return inTurn(orders, (words) => change(act, 'start', words));
}

/**
 * Reads the group. If that fails, rescans the disks with `pvscan` and tries once more, because the
 * group may be on a new disk that LVM has not seen yet.
 */
async function findGroup(act: Act<VgResource>): Promise<VolumeGroup | string> {
  const first = await readGroup(act);
  if (typeof first !== 'string' || act.context.signal.aborted) return first;
  await runStep(act, 'start', ['pvscan', '--cache']);
  const second = await readGroup(act);
  return typeof second === 'string' ? `vg ${act.resource.name} not found: ${second}` : second;
}

async function stop(act: Act<VgResource>): Promise<Untimed> {
  const {name} = act.resource;
  await unmapPartitions(act, name);
  const outcome = await untilFree(act.context, () => change(act, 'stop', ['-a', 'n']));
  if (outcome.kind !== 'done') {
    const why = 'some logical volumes could not be deactivated';
    return {...outcome, detail: `${name}: ${why}: ${outcome.detail}`};
  }
  const group = await readGroup(act);
  const isOurs = typeof group !== 'string' && judgeTags(group.tags, ownersOf(act)).isOurs;
  return isOurs ? change(act, 'stop', ['--deltag', `@${act.host.node}`]) : outcome;
}

function change(
  act: Act<VgResource>,
  action: 'start' | 'stop',
  words: readonly string[],
): Promise<Untimed> {
  return runStep(act, action, ['vgchange', ...words, act.resource.name]);
}

// Removes the partitions that kpartx has mapped on volumes. They would keep a volume open.

/** A failure is only logged: the deactivation that follows says whether the volume is free. */
async function unmapPartitions({host, resource, context}: Caller, group: string): Promise<void> {
  const devices = await readMappedDevices();
  for (const volume of typeof devices === 'string' ? [] : partitionedVolumes(devices, group)) {
    const argv = ['kpartx', '-d', `/dev/${group}/${volume}`];
    await call({host, resource, context, action: 'stop', argv});
  }
}
