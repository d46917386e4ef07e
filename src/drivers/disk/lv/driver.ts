/**
 * A single LVM logical volume. A node reserves it by tagging it with the node's name, like a group.
 * But the tag is on the volume and not on the group, so several services can use volumes of the
 * same group on different nodes.
 */

import type {LvResource} from './type.ts';
import {answer, defineDriver, inTurn, notReady, refused, runQuery, runStep} from '../../kit.ts';
import {withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {readMappedDevices} from '../mapped-devices.ts';
import {untilFree} from '../../kit/until-free.ts';
import {
  activeVolumes,
  changesFor,
  foreseenCommands,
  judgeTags,
  parseVolume,
  volumeCommand,
  type LogicalVolume,
} from '../volume-group.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {disksOfGroup, unreported} from '../lvm-ready.ts';

export function createLvDriver(host: DriverHost): DefinedDriver<LvResource> {
  const disks = new FoundDisks();
  return defineDriver(host, {
    type: 'disk.lv',
    label: pathOf,
    describe: (resource, action) => describe(host, pathOf(resource), action),
    foresee,
    probe: ({resource}) => probe(resource),
    ready(act) {
      if (!act.context.isElsewhere) disks.forget(act.resource);
      return volumeReady(act, disks);
    },
    start,
    stop,
  });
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
async function foresee(act: Act<LvResource>, action: 'start' | 'stop'): Promise<readonly string[]> {
  const path = pathOf(act.resource);
  const volume = await readVolume(act);
  if (typeof volume === 'string') return [`# ${volume}`];
  const {node} = act.host;
  const tags = judgeTags(volume.tags, {own: node, nodes: act.context.service.nodes});
  const isUp = (await probe(act.resource)).state === 'up';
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

/**
 * Asks LVM for the tags of the volume. Returns an error message if there is no such volume, or if
 * LVM does not answer.
 */
async function readVolume(act: Act<LvResource>): Promise<LogicalVolume | string> {
  const argv = volumeCommand(pathOf(act.resource));
  const result = await runQuery(act, argv);
  if (typeof result === 'string') return result;
  return parseVolume(result.stdout, act.resource) ?? `${argv.join(' ')}: it printed no report`;
}

async function start(act: Act<LvResource>): Promise<Untimed> {
  const path = pathOf(act.resource);
  const volume = await findVolume(act);
  if (typeof volume === 'string') return refused(`lv ${path} not found: ${volume}`, 'absent');
  const orders = startChanges(act, volume);
  if (typeof orders === 'string') return refused(orders, 'held-elsewhere');
  return inTurn(orders, (words) => change(act, 'start', words));
}

function volumeReady(act: Act<LvResource>, disks: FoundDisks): Promise<Readiness> {
  const name = `lv ${pathOf(act.resource)}`;
  const search = async (): Promise<readonly string[] | Readiness> => {
    const volume = await readVolume(act);
    if (typeof volume === 'string') return unreported(`${name} not found: ${volume}`);
    const orders = startChanges(act, volume);
    return typeof orders === 'string' ? notReady(orders) : disksOfGroup(act, act.resource.group);
  };
  return withTools(act, ['lvs', 'lvchange'], () => disks.ready(act, name, search));
}

/** Returns the arguments of each `lvchange` of a start, or why the tags forbid the start. */
function startChanges(act: Act<LvResource>, volume: LogicalVolume): ReturnType<typeof changesFor> {
  const path = pathOf(act.resource);
  const who = {own: act.host.node, nodes: act.context.service.nodes};
  const [own, group] = [judgeTags(volume.tags, who), judgeTags(volume.groupTags, who)];
  const orders = changesFor(own, 'start', act.host.node);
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
async function findVolume(act: Act<LvResource>): Promise<LogicalVolume | string> {
  const first = await readVolume(act);
  if (typeof first !== 'string' || act.context.signal.aborted) return first;
  await runStep(act, 'start', ['pvscan', '--cache']);
  return readVolume(act);
}

async function stop(act: Act<LvResource>): Promise<Untimed> {
  const off = await untilFree(act.context, () => change(act, 'stop', ['-a', 'n']));
  if (off.kind !== 'done') return off;
  const volume = await readVolume(act);
  const {node} = act.host;
  const isOurs = typeof volume !== 'string' && volume.tags.includes(node);
  return isOurs ? change(act, 'stop', ['--deltag', `@${node}`]) : off;
}

function change(
  act: Act<LvResource>,
  action: 'start' | 'stop',
  words: readonly string[],
): Promise<Untimed> {
  return runStep(act, action, ['lvchange', ...words, pathOf(act.resource)]);
}
