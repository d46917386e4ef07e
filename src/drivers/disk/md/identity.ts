/**
 * Reads a RAID array's UUID from its disks, if the configuration lists the disks but no UUID. An
 * OpenSVC service file has no UUID until OpenSVC has created the array.
 */

import {access} from 'node:fs/promises';
import type {MdResource} from './type.ts';
import {call} from '../../kit/call.ts';
import {sentence} from '../../kit/outcome.ts';
import {parseUuid} from './text.ts';
import {Deadline} from '../../../base/host/deadline.ts';
import type {Act} from '../../kit/act.ts';
import {stepOf} from '../../kit/context.ts';

/**
 * The result of looking up an array's UUID: the UUID, or an error message in `fault`. `isAbsent` is
 * true if the array is certainly not running on this host.
 */
export type Identified =
  | {readonly uuid: string}
  | {readonly uuid: null; readonly fault: string; readonly isAbsent: boolean};

export class ArrayUuids {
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
  const uuid = result.kind === 'exited' && result.code === 0 ? parseUuid(result.stdout) : null;
  if (uuid !== null) return {uuid};
  const isAbsent = result.kind === 'exited' && /No md superblock/i.test(result.stderr);
  const said = sentence(argv.join(' '), result);
  return {uuid: null, fault: isAbsent ? `${member} belongs to no array` : said, isAbsent};
}
