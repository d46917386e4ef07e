/**
 * A file system of a service. A start checks and mounts it. A stop unmounts it, and ends the
 * processes that still use it.
 */

import {mkdir} from 'node:fs/promises';
import {dirname} from 'node:path';
import type {FsResource} from '../../config/resources/fs.ts';
import type {Driver, DriverContext, ProbeOutcome} from '../../failover/types.ts';
import {formatDuration} from '../../kernel/duration.ts';
import {commandLine} from '../../kernel/shell-word.ts';
import {call, withRest, type DriverHost} from '../call.ts';
import {outcomeOf, refused, sentence, timed, type Untimed} from '../outcome.ts';
import {answer} from '../verdict.ts';
import {btrfsSources} from './btrfs-sources.ts';
import {checkCommand, checkPassed, mountCommand, unmountCommand} from './commands.ts';
import {
  identify,
  identifyInside,
  presentPath,
  type Identity,
  type IdentityRead,
} from './device-identity.ts';
import {diskAnswers} from './disk-answers.ts';
import {usedByKernel} from './in-kernel.ts';
import {
  isExclusive,
  isOnDisk,
  judgeMount,
  subvolumesBeside,
  type MountVerdict,
} from './judge-mount.ts';
import {mountAt, type Mount} from './mount-table.ts';
import {datasetMountCommand, describeDataset, lookDataset} from './zfs-dataset.ts';
import {ownerCommands} from './owner.ts';
import {placeOf, type MountPlace} from './place.ts';
import {keptElsewhere, mountAnswers} from './read-mounts.ts';
import {unmount} from './unmount.ts';

export function createFsDriver(host: DriverHost): Driver<FsResource> {
  const known: Order['known'] = new Map();
  return {
    type: 'fs',
    label: ({device, mountPoint}) => `${device}@${mountPoint}`,
    describe,
    probe: (resource, context) => probe({host, known, resource, context}),
    obstacle: (resource, context) => obstacle({host, known, resource, context}),
    start: (resource, context) => timed(() => start({host, known, resource, context})),
    stop: (resource, context) => timed(() => stop({host, known, resource, context})),
  };
}

interface Order {
  readonly host: DriverHost;
  /**
   * The mount that the last probe found for each resource. The key consists of the service, the
   * device and the mount point. `free` means that the file system is unmounted and no longer in use
   * on this host.
   */
  readonly known: Map<string, Mount | 'free'>;
  readonly resource: FsResource;
  readonly context: DriverContext;
}

function describe(resource: FsResource, action: 'start' | 'stop'): readonly string[] {
  const {mountPoint, fsType, device} = resource;
  if (action === 'stop') return [commandLine(unmountCommand(mountPoint))];
  if (fsType === 'zfs') return describeDataset(resource);
  const checking = checkCommand(fsType, device);
  return [
    ...(checking === null ? [] : [commandLine(checking)]),
    commandLine(mountCommand(resource, device, {loop: resource.options.includes('loop')})),
    ...ownerSteps(resource).map((argv) => commandLine(argv)),
  ];
}

/** What was found out about the device and the mount point. */
interface Seen {
  readonly verdict: MountVerdict | Kept;
  readonly identity: Identity | null;
  readonly place: MountPlace;
}

/**
 * A file system that is unmounted but still in use on this host. `how` is a message for the
 * operator that says what is using it.
 */
interface Kept {
  readonly kind: 'kept';
  readonly how: string;
}

async function see(order: Order): Promise<Seen | string> {
  const {resource} = order;
  const place = await placeOf(order);
  if (typeof place === 'string') return place;
  const mounts = await place.mounts();
  if (typeof mounts === 'string') return mounts;
  const identity = await identityOf(resource, mounts, place);
  if (identity === 'hung') return `${resource.device} is not responding to stat`;
  const beside = subvolumesBeside(resource, order.context.service.resources);
  const judged = judgeMount(resource, mounts, identity, beside);
  return {verdict: await recall(order, {mounts, judged, identity, place}), identity, place};
}

/**
 * Prevents a file system that is still in use here from being reported as down, which would let
 * another node mount it too. Two cases need the mount that an earlier probe has recorded:
 * - The configured device name has disappeared after a path failure, or now points to a clone. The
 *   recorded mount is still recognized as ours.
 * - The mount is gone, but the file system is still in use, in a container or after `umount -l`.
 *   Every probe repeats this check until the file system is free.
 */
async function recall(
  order: Order,
  found: Pick<Seen, 'identity' | 'place'> & {
    readonly mounts: readonly Mount[];
    readonly judged: MountVerdict;
  },
): Promise<MountVerdict | Kept> {
  const {mounts, judged} = found;
  const {known, resource} = order;
  const {mountPoint} = resource;
  const key = keyOf(order);
  if (judged.kind === 'mounted') {
    known.set(key, judged.mount);
    return judged;
  }
  const before = known.get(key);
  if (before === 'free') return judged;
  const isKnown = (one: Mount): boolean =>
    one.numbers === before?.numbers && one.source === before.source && one.root === before.root;
  const there = mountAt(mounts, mountPoint);
  if (there !== null && isKnown(there)) return {kind: 'mounted', mount: there};
  if (judged.kind === 'elsewhere' || !isExclusive(resource)) return judged;
  const how = await heldHow(resource, found, isKnown);
  if (how !== null) return {kind: 'kept', how};
  known.set(key, 'free');
  return judged;
}

/**
 * Checks whether the file system is still in use although our mount has disappeared. Returns a
 * message that describes the use, or null if the file system is free.
 */
async function heldHow(
  resource: FsResource,
  {identity, place}: Pick<Seen, 'identity' | 'place'>,
  isKnown: (mount: Mount) => boolean,
): Promise<string | null> {
  const {numbers: disks = [], aliases = []} = identity ?? {};
  const by = await keptElsewhere((one) => isKnown(one) || disks.includes(one.numbers));
  if (by !== null) return `still mounted in the mount namespace of process ${by}`;
  // Skip the kernel check for a btrfs file system that is still mounted elsewhere (`aliases` is not
  // empty). Such mounts can only be other subvolumes of this service, and the resources for those
  // subvolumes report them.
  if (aliases.length > 0) return null;
  const used = await usedByKernel(disks);
  if (used === null) return null;
  // Make sure that the busy device is still ours. The loop device of an image file may have been
  // reused for a different file in the meantime.
  const now = await identifyAt(resource, place);
  if (typeof now !== 'string' && !disks.some((one) => now.numbers.includes(one))) return null;
  return (
    'still in use, perhaps after a lazy unmount (umount -l). To list the processes that use ' +
    `it, type: fuser -vm /dev/${used}`
  );
}

function keyOf({context, resource: {device, mountPoint}}: Order): string {
  return JSON.stringify([context.service.name, device, mountPoint]);
}

/** True if the source is a device, or a folder of this host. */
function hasDevice(resource: FsResource): boolean {
  return isOnDisk(resource) || (resource.fsType === 'bind' && !resource.encap);
}

/** Finds the device where the resource runs: on this host, or in a container. */
function identifyAt(
  {device, statMs, encap}: FsResource,
  {root}: MountPlace,
): Promise<IdentityRead> {
  return encap ? identifyInside(root, device, statMs) : identify(device, statMs);
}

/**
 * Identifies the device of the resource. Null if the resource has no device, or if the device does
 * not exist.
 */
async function identityOf(
  resource: FsResource,
  mounts: readonly Mount[],
  place: MountPlace,
): Promise<Identity | null | 'hung'> {
  if (!hasDevice(resource)) return null;
  const {statMs: deadlineMs, fsType} = resource;
  const found = await identifyAt(resource, place);
  if (found === 'missing') return null;
  if (found === 'hung' || fsType !== 'btrfs') return found;
  return {...found, aliases: await btrfsSources(found.numbers, {mounts, deadlineMs})};
}

async function probe(order: Order): Promise<ProbeOutcome> {
  const {resource} = order;
  const {device, mountPoint} = resource;
  const seen = await see(order);
  if (typeof seen === 'string') return answer('unknown', seen);
  const {verdict} = seen;
  switch (verdict.kind) {
    case 'absent':
      return answer('down', `${device} is not mounted on ${mountPoint}`);
    case 'in-use':
      return answer('down', `${mountPoint} is in use by ${verdict.by.source}, not ${device}`);
    case 'unsure':
      return answer('unknown', unsureText(resource, verdict.by));
    case 'kept':
      return answer('unknown', keptText(resource, verdict));
    case 'elsewhere':
      return answer('unknown', `${device} is mounted on ${verdict.at}, not on ${mountPoint}`);
    case 'mounted':
      return judgeHealth(resource, verdict.mount.isReadOnly, seen);
  }
}

function unsureText({device, mountPoint}: FsResource, by: Mount): string {
  return (
    `${mountPoint} is in use by ${by.source}. The configured device ${device} does not exist ` +
    'any more, so it is unknown whether both are the same disk'
  );
}

function keptText({device, mountPoint}: FsResource, {how}: Kept): string {
  return `${device} is unmounted from ${mountPoint}, but ${how}`;
}

/**
 * A mounted file system counts as up only if it answers. It must also be writable, unless it was
 * mounted with `ro`.
 */
async function judgeHealth(
  resource: FsResource,
  isReadOnly: boolean,
  {identity, place}: Seen,
): Promise<ProbeOutcome> {
  const {device, mountPoint, options, statMs} = resource;
  const text = `${device} on ${mountPoint}`;
  if (isReadOnly && !options.includes('ro')) {
    const why = 'is read-only: the kernel may have remounted it after a disk error';
    return {...answer('unknown', `${text} ${why}`), unfit: true};
  }
  const disks = identity?.numbers ?? [];
  const [answers, ...ofDisks] = await Promise.all([
    mountAnswers(`${place.root}${mountPoint}`, statMs),
    ...disks.map((numbers) => diskAnswers(numbers, statMs)),
  ]);
  if (!answers) return answer('unknown', `${text} is mounted and not responding to stat`);
  if (ofDisks.every((one) => one)) return answer('up', text);
  const waited = formatDuration(statMs);
  return answer('unknown', `${text} is mounted, but its disk has not answered for ${waited}`);
}

/**
 * Returns what would prevent a start, such as another file system on the mount point, or a missing
 * device.
 */
async function obstacle(order: Order): Promise<string | null> {
  const seen = await see(order);
  if (typeof seen === 'string') return seen;
  const hindrance = hindranceOf(order.resource, seen.verdict);
  if (hindrance !== null) return hindrance.kind === 'done' ? null : hindrance.detail;
  return deviceFault(order.resource, seen.identity);
}

async function start(order: Order): Promise<Untimed> {
  const sinceMs = performance.now();
  const {resource} = order;
  const seen = await see(order);
  if (typeof seen === 'string') return refused(seen);
  const hindrance = hindranceOf(resource, seen.verdict);
  if (hindrance !== null) return hindrance;
  const fault = deviceFault(resource, seen.identity);
  if (fault !== null) return refused(fault);
  const within = (): Order => ({...order, context: withRest(order.context, sinceMs)});
  const dataset = resource.fsType === 'zfs' ? await lookDataset(within()) : null;
  if (typeof dataset === 'string') return refused(dataset);
  // ZFS creates the mount points of its own file systems.
  const point = dataset?.isLegacy === false ? null : await makeMountPoint(order);
  if (point !== null) return refused(point);
  const {device, loop} = deviceToMount(resource, seen.identity);
  const broken = await check(within(), `${seen.place.root}${device}`);
  if (broken !== null) return broken;
  const argv =
    dataset?.isLegacy === false
      ? datasetMountCommand(resource)
      : mountCommand(resource, device, {loop});
  order.known.delete(keyOf(order));
  const result = await call({...within(), action: 'start', argv});
  const {deadlineMs} = order.context;
  const outcome = outcomeOf({program: argv.join(' '), result, deadlineMs});
  const isProtected = !resource.options.includes('ro') && protectedPattern.test(result.stderr);
  if (outcome.kind !== 'done') return outcome;
  if (!isProtected) return setOwner(within, outcome);
  const detail = `${resource.device} is write-protected, so it was mounted read-only`;
  return {kind: 'failed', detail};
}

function ownerSteps({owner, mountPoint, options}: FsResource): readonly (readonly string[])[] {
  return owner === undefined || options.includes('ro') ? [] : ownerCommands(owner, mountPoint);
}

/**
 * Sets the owner of the mount point. This must be done after mounting, because the mounted file
 * system has its own root folder with its own owner.
 */
async function setOwner(within: () => Order, mounted: Untimed): Promise<Untimed> {
  for (const argv of ownerSteps(within().resource)) {
    const order = within();
    const result = await call({...order, action: 'start', argv});
    const {deadlineMs} = order.context;
    const outcome = outcomeOf({program: commandLine(argv), result, deadlineMs});
    if (outcome.kind !== 'done') return outcome;
  }
  return mounted;
}

/** `mount` prints this text if the disk is write-protected, but still reports success. */
const protectedPattern = /write-protected/;

/**
 * Decides whether a start ends without running `mount`. Returns success if the file system is
 * already mounted, and a refusal if the mount point is occupied or the device is mounted elsewhere.
 * Returns null if the start should go on.
 */
function hindranceOf(resource: FsResource, verdict: Seen['verdict']): Untimed | null {
  const {device, mountPoint} = resource;
  switch (verdict.kind) {
    case 'mounted':
      return {kind: 'done', detail: `fs(${device} ${mountPoint}) is already mounted`};
    case 'unsure':
    case 'in-use':
      return refused(
        `${mountPoint} is in use by ${verdict.by.source}, ` +
          `so ${device} can not be mounted there`,
      );
    case 'elsewhere':
      return refused(`${device} is already mounted on ${verdict.at}`);
    case 'kept':
    case 'absent':
      return null;
  }
}

function deviceFault(resource: FsResource, identity: Identity | null): string | null {
  const {fsType, device} = resource;
  if (!hasDevice(resource)) return null;
  const {kind} = identity ?? {};
  if (resource.encap) {
    if (kind === 'block') return null;
    return kind === undefined
      ? `${device}: no such block device in the container`
      : `${device}: not a block device in the container (links are not followed)`;
  }
  if (kind === undefined) return `${device}: no such device or file`;
  if (fsType === 'bind') {
    return kind === 'folder' ? null : `${device} is not a folder, but a bind mount needs one`;
  }
  if (kind === 'block' || kind === 'file') return null;
  return `${device} is neither a block device nor an image file`;
}

/** Returns what to mount. `loop` is true if it is an image file without a loop device. */
function deviceToMount(
  {device}: FsResource,
  identity: Identity | null,
): {readonly device: string; readonly loop: boolean} {
  const present = identity === null ? device : presentPath(device, identity);
  return {device: present, loop: identity?.kind === 'file' && present === device};
}

/**
 * Creates the mount point if it is missing. Returns an error message, or null on success. A new
 * folder is not removed later, because it is empty and does no harm.
 */
async function makeMountPoint(order: Order): Promise<string | null> {
  const {resource, context} = order;
  const {mountPoint, statMs} = resource;
  if (resource.encap) return makeInside(order);
  let at = mountPoint;
  let found = await identify(at, statMs);
  // If the mount point does not exist yet, check its nearest existing parent folder instead.
  while (found === 'missing' && at !== '/') found = await identify((at = dirname(at)), statMs);
  if (found === 'hung') return `${mountPoint}: the file system of the mount point does not answer`;
  if (found === 'missing' || found.kind !== 'folder') {
    return `${at} is not a folder, so the mount point can not be used`;
  }
  // Symbolic links are refused, because the mount table lists only resolved paths. A probe would
  // not find the mount under its configured path.
  if (found.path !== at) {
    const who = at === mountPoint ? 'it' : at;
    return (
      `${mountPoint}: a mount point must not contain symbolic links, but ${who} leads to ` +
      found.path
    );
  }
  if (at === mountPoint) return null;
  try {
    context.log(`create missing mountpoint ${mountPoint}`);
    await mkdir(mountPoint, {recursive: true, mode: 0o755});
    return null;
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    return `${mountPoint}: the mount point can not be created: ${code ?? String(error)}`;
  }
}

async function makeInside(order: Order): Promise<string | null> {
  const argv = ['mkdir', '-p', order.resource.mountPoint];
  const result = await call({...order, action: 'start', argv});
  if (result.kind === 'exited' && result.code === 0) return null;
  return sentence({program: argv.join(' '), result, deadlineMs: order.context.deadlineMs});
}

/**
 * Checks the file system before it is mounted, and repairs it if possible. Returns null if the
 * check succeeded, or if there is nothing to check. The check always runs on the host, because a
 * container may lack the programs.
 */
async function check(order: Order, device: string): Promise<Untimed | null> {
  const {fsType} = order.resource;
  const argv = checkCommand(fsType, device);
  if (argv === null) return null;
  const resource = {...order.resource, encap: false};
  const result = await call({...order, resource, action: 'start', argv});
  if (result.kind === 'exited' && checkPassed(fsType, result.code)) return null;
  // The check fails on a write-protected disk. Accept this failure if the file system is going to
  // be mounted read-only.
  const isShut = /not permitted|read-only/i.test(result.stderr);
  if (result.kind === 'exited' && isShut && order.resource.options.includes('ro')) return null;
  const asked = {program: argv.join(' '), result, deadlineMs: order.context.deadlineMs};
  return {...outcomeOf(asked), kind: result.ended ? 'failed' : 'unknown', detail: sentence(asked)};
}

async function stop(order: Order): Promise<Untimed> {
  const {resource} = order;
  const {device, mountPoint} = resource;
  const seen = await see(order);
  if (typeof seen === 'string') return {kind: 'failed', detail: seen};
  const {verdict} = seen;
  switch (verdict.kind) {
    case 'elsewhere':
      return {
        kind: 'failed',
        detail: `${device} is mounted on ${verdict.at}, but not by this service`,
      };
    case 'unsure':
      return {
        kind: 'failed',
        detail: `${unsureText(resource, verdict.by)}. If it is the same disk, unmount it yourself`,
      };
    case 'kept':
      return {kind: 'failed', detail: keptText(resource, verdict)};
    case 'absent':
    case 'in-use':
      return {kind: 'done', detail: `fs(${device} ${mountPoint}) is already umounted`};
    case 'mounted':
      return takeOff(order, seen);
  }
}

async function takeOff(order: Order, {place}: Seen): Promise<Untimed> {
  const {resource} = order;
  const isRemote = resource.fsType.startsWith('nfs');
  const fault = await unmount({...order, mountPoint: resource.mountPoint, isRemote, place});
  if (fault !== null) return {kind: fault.lingering ? 'unknown' : 'failed', ...fault};
  const left = await see(order);
  if (typeof left !== 'string' && left.verdict.kind === 'kept') {
    return {kind: 'failed', detail: keptText(resource, left.verdict)};
  }
  return {kind: 'done', detail: `${resource.device} is umounted from ${resource.mountPoint}`};
}
