/**
 * A Linux software RAID array, identified by its UUID. A running array is found by the symbolic
 * link that udev creates for its UUID. If this link is missing, mdadm is asked for the UUID of each
 * running array.
 *
 * The array must not be assembled at boot. Nothing on the disks shows which host is using them, so
 * two nodes could write at the same time and destroy the data.
 */

import {realpath, access} from 'node:fs/promises';
import {basename} from 'node:path';
import type {MdResource} from './type.ts';
import {plural} from '../../../base/common/plural.ts';
import {allOf, answer, call, commandLine, Deadline, defineDriver, done, failed} from '../../kit.ts';
import {isFault, notReady, outcomeOf, pathReady, refused, runStep, sentence} from '../../kit.ts';
import {stepOf, succeeded, unknown, unsure, withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {
  parseMdstat,
  parseUuid,
  membersCommand,
  parseMemberCount,
  parseMembers,
  type MdArray,
} from './text.ts';
import {untilFree} from '../../kit/until-free.ts';
import {FoundDisks} from '../../kit/ready/found-disks.ts';
import {raidReport} from '../../../base/os/linux/block-devices.ts';

interface ArrayAct extends Act<MdResource> {
  readonly uuid: string;
}

export function createMdDriver(host: DriverHost): DefinedDriver<MdResource> {
  const uuids = new ArrayUuids();
  const disks = new FoundDisks();

  const recall = (asked: Act<MdResource>): Promise<Identified> =>
    uuids.recall(asked, async (uuid) => {
      const array = await findArray({...asked, uuid});
      return array !== null && typeof array !== 'string';
    });
  return defineDriver(host, {
    type: 'disk.md',
    label: ({uuid, members}) => uuid ?? members.join(' '),
    describe: (resource, action) => [describe(resource, action)],
    async foresee(asked, action) {
      const found = await uuids.read(asked);
      return found.uuid === null
        ? [`# ${found.fault}`]
        : foresee({...asked, uuid: found.uuid}, action);
    },
    async probe(asked) {
      const found = await recall(asked);
      if (found.uuid !== null) return probe({...asked, uuid: found.uuid});
      return answer(found.isAbsent ? 'down' : 'unknown', found.fault);
    },
    ready: (act) => arrayReady(act, disks),
    async start(asked) {
      const found = await uuids.read(asked);
      return found.uuid === null ? refused(found.fault) : start({...asked, uuid: found.uuid});
    },
    async stop(asked) {
      const found = await recall(asked);
      if (found.uuid !== null) return stop({...asked, uuid: found.uuid});
      return {kind: found.isAbsent ? 'done' : 'failed', detail: found.fault};
    },
  });
}

function describe(resource: MdResource, action: 'start' | 'stop'): string {
  const {uuid, members} = resource;
  const end = uuid === null ? ` # the array on ${members.join(' ')}` : '';
  return action === 'start'
    ? `${commandLine(assembleCommand(resource, uuid ?? 'UUID'))}${end}`
    : `mdadm --stop /dev/mdN${uuid === null ? end : ` # the one with UUID ${uuid}`}`;
}

function assembleCommand(
  {device, degraded}: Pick<MdResource, 'device' | 'degraded'>,
  uuid: string,
): readonly string[] {
  const flag = degraded ? '--run' : '--readonly';
  return ['mdadm', '--assemble', flag, `/dev/md/${device}`, `--uuid=${uuid}`];
}

/**
 * Returns our array, or null if it is not assembled. Returns an error message if its state is
 * unknown.
 */
async function findArray(act: ArrayAct): Promise<MdArray | null | string> {
  const arrays = await readArrays(act.host.root ?? '');
  if (typeof arrays === 'string') return arrays;
  const linked = await linkedArray(act, arrays);
  if (linked !== null) return linked;
  for (const array of arrays) {
    const argv = ['mdadm', '--detail', '--export', `/dev/${array.name}`];
    const result = await call({...act, action: 'status', argv});
    const uuid = succeeded(result) ? parseUuid(result.stdout) : null;
    if (uuid === act.uuid) return array;
    if (uuid !== null) continue;
    return `${array.name}: ${sentence(argv.join(' '), result)}`;
  }
  return null;
}

async function foresee(act: ArrayAct, action: 'start' | 'stop'): Promise<readonly string[]> {
  if (action === 'start') return [commandLine(assembleCommand(act.resource, act.uuid))];
  const array = await findArray(act);
  if (typeof array === 'string') return [`# ${array}`];
  return array === null ? [] : [`mdadm --stop /dev/${array.name}`];
}

async function readArrays(root: string): Promise<readonly MdArray[] | string> {
  const report = await raidReport(root);
  return typeof report === 'string' ? report : parseMdstat(report.text);
}

/** Finds our array by the link that udev creates for each running array. */
async function linkedArray(act: ArrayAct, arrays: readonly MdArray[]): Promise<MdArray | null> {
  try {
    const device = await realpath(`/dev/disk/by-id/md-uuid-${act.uuid}`);
    return arrays.find(({name}) => name === basename(device)) ?? null;
  } catch {
    return null; // There is no such link, so mdadm must be asked.
  }
}

async function probe(act: ArrayAct): Promise<ProbeOutcome> {
  const {uuid} = act;
  const array = await findArray(act);
  if (typeof array === 'string') return answer('unknown', array);
  if (array === null) return answer('down', `${uuid} is not assembled`);
  const {name, isActive, missing, sync} = array;
  if (!isActive)
    return answer(
      'unknown',
      `${name} is assembled but inactive. For details: mdadm --detail /dev/${name}`,
      'mismatch',
    );
  const parts = [`${name} active`, missing > 0 ? `${plural(missing, 'member')} missing` : '', sync];
  const up = answer('up', parts.filter((part) => part !== '').join(', '));
  return missing > 0 ? {...up, impaired: true} : up;
}

async function start(act: ArrayAct): Promise<Untimed> {
  const array = await findArray(act);
  if (typeof array === 'string') return refused(array);
  if (array?.isActive === true) return done(`${array.name} is already active`);
  if (array !== null) {
    return refused(
      `${array.name} is assembled but inactive. To stop it, run: mdadm --stop /dev/${array.name}`,
      'mismatch',
    );
  }
  const argv = assembleCommand(act.resource, act.uuid);
  const result = await call({...act, action: 'start', argv});
  const outcome = outcomeOf(argv.join(' '), result);
  // Exit code 2 means that mdadm found no free disk with this UUID. The disks may be in use because
  // udev has just assembled the array. So look for the array again before reporting a failure.
  if (result.kind === 'exited' && result.code === 2) {
    const isGone = (await findArray(act)) === null;
    if (isGone) return {...outcome, detail: `${outcome.detail}: no disk with this UUID was found`};
  } else if (outcome.kind !== 'done') return outcome;
  return act.resource.degraded ? {...outcome, kind: 'done'} : openWhole(act, outcome);
}

/**
 * Makes a newly assembled array writable if it has all its disks. Otherwise stops the array and
 * refuses the start, because a write would leave the missing disks outdated. mdadm assembles an
 * array even if disks are missing, which is why the caller keeps it read-only until this check.
 */
async function openWhole(act: ArrayAct, assembled: Untimed): Promise<Untimed> {
  const array = await findArray(act);
  if (typeof array === 'string') return unsure(array);
  if (array === null) return assembled;
  const device = `/dev/${array.name}`;
  const isWhole = array.missing === 0;
  const ended = await command(act, ['mdadm', isWhole ? '--readwrite' : '--stop', device]);
  if (isWhole || ended.kind !== 'done') return ended;
  const hint = 'reconnect the missing disks, or set degraded = yes to start without them';
  return refused(`array ${act.uuid} is missing ${array.missing} of its disks: ${hint}`, 'degraded');
}

async function command(act: ArrayAct, argv: readonly string[]): Promise<Untimed> {
  return runStep(act, 'start', argv);
}

async function stop(act: ArrayAct): Promise<Untimed> {
  const array = await findArray(act);
  if (typeof array === 'string') return failed(array);
  if (array === null) return done(`${act.uuid} is not assembled`);
  const argv = ['mdadm', '--stop', `/dev/${array.name}`];
  return untilFree(act.context, async () => {
    return runStep(act, 'stop', argv);
  });
}

// Reads a RAID array's UUID from its disks, if the configuration lists the disks but no UUID. An
// OpenSVC service file has no UUID until OpenSVC has created the array.

/**
 * The result of looking up an array's UUID: the UUID, or an error message in `fault`. `isAbsent` is
 * true if the array is certainly not running on this host.
 */
type Identified =
  | {readonly uuid: string}
  | {readonly uuid: null; readonly fault: string; readonly isAbsent: boolean};

class ArrayUuids {
  readonly #known = new Map<string, string>();

  /** Returns the configured UUID, or else reads it from the disks. All disks present must agree. */
  async read(asked: Act<MdResource>): Promise<Identified> {
    const {uuid, members} = asked.resource;
    if (uuid !== null) return {uuid};
    const found = await identifyArray(asked);
    if (found.uuid !== null) this.#known.set(members.join(' '), found.uuid);
    return found;
  }

  /**
   * Like `read`, but uses the cached UUID in two cases:
   * - The array with that UUID is assembled. The disks are then not read at all, because reading a
   *   broken disk may hang.
   * - No UUID can be read from the disks, for example because their device names are gone.
   */
  async recall(
    asked: Act<MdResource>,
    isAssembled: (uuid: string) => Promise<boolean>,
  ): Promise<Identified> {
    const former = this.#known.get(asked.resource.members.join(' '));
    if (former !== undefined && (await isAssembled(former))) return {uuid: former};
    const found = await this.read(asked);
    return found.uuid !== null || former === undefined ? found : {uuid: former};
  }
}

async function identifyArray(asked: Act<MdResource>): Promise<Identified> {
  const {members} = asked.resource;
  const found = new Map<string, string>();
  const others: string[] = [];
  let isAbsent = true;
  // Give each disk a separate timeout, so that a hung disk does not use up the time of the others.
  // The timeouts add up to half of the time that is left for the action.
  const all = Deadline.in(asked.context.deadline.leftMs / 2);
  for (const [index, member] of members.entries()) {
    const read = await uuidOn(stepOf(asked, all.leftMs / (members.length - index)), member);
    if (read.uuid === null) {
      others.push(read.fault);
      isAbsent &&= read.isAbsent;
    } else found.set(read.uuid, member);
  }
  const [first, second] = found.keys();
  if (first === undefined) return {uuid: null, fault: others.join('; '), isAbsent};
  if (second === undefined) return {uuid: first};
  const fault =
    `${[...found.values()].join(' and ')} belong to different arrays: ` +
    'set the key "uuid" to choose one';
  return {uuid: null, fault, isAbsent: false};
}

async function uuidOn(asked: Act<MdResource>, member: string): Promise<Identified> {
  try {
    await access(member);
  } catch {
    // The member's device does not exist. If its path is below /dev/md/, the member is itself a
    // RAID array and is not running, so the array built on it can not be running either. If the
    // member is an ordinary disk, this proves nothing: a running array can keep using a disk whose
    // device name has disappeared.
    const isAbsent = member.startsWith('/dev/md/');
    return {uuid: null, fault: `${member}: no such device`, isAbsent};
  }
  const argv = ['mdadm', '--examine', '--export', member];
  const result = await call({...asked, action: 'status', argv});
  const uuid = succeeded(result) ? parseUuid(result.stdout) : null;
  if (uuid !== null) return {uuid};
  const isAbsent = result.kind === 'exited' && /No md superblock/i.test(result.stderr);
  const said = sentence(argv.join(' '), result);
  return {uuid: null, fault: isAbsent ? `${member} belongs to no array` : said, isAbsent};
}

// Says whether the disks of a RAID array are there.

function arrayReady(act: Act<MdResource>, found: FoundDisks): Promise<Readiness> {
  const {uuid, members, degraded} = act.resource;
  return withTools(act, ['mdadm'], async () => {
    if (uuid !== null) return found.ready(act, uuid, () => search(act, uuid));
    const disks = await Promise.all(members.map((one) => pathReady(act, one, 'device or file')));
    const there = disks.filter((one) => !isFault(one));
    return allOf(...(degraded && there.length > 0 ? there : disks));
  });
}

async function search(act: Act<MdResource>, uuid: string): Promise<readonly string[] | Readiness> {
  const result = await call({...act, action: 'status', argv: membersCommand});
  const disks = parseMembers(result.stdout, uuid);
  if (disks.length === 0) {
    if (succeeded(result)) return notReady(`no disk of the array ${uuid} is there`);
    return unknown(sentence(membersCommand.join(' '), result));
  }
  const wanted = parseMemberCount(result.stdout, uuid);
  if (act.resource.degraded || disks.length >= wanted) return disks;
  return notReady(`only ${disks.length} of the ${wanted} disks of the array ${uuid} are there`);
}
