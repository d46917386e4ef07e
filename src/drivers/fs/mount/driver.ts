/**
 * A file system of a service. A start checks and mounts it. A stop unmounts it, and ends the
 * processes that still use it.
 */

import {mkdir} from 'node:fs/promises';
import type {FsResource} from './type.ts';
import {system} from '../../../base/os/system.ts';
import {answer, call, commandLine, defineDriver, done, failed, formatDuration} from '../../kit.ts';
import {outcomeOf, refused, runStep} from '../../kit.ts';
import type {DefinedDriver, DriverHost, ProbeOutcome, Untimed} from '../../kit.ts';
import {mountCommand, unmountCommand} from '../commands.ts';
import {presentPath, type Identity} from '../../kit/device-identity.ts';
import {diskAnswers} from '../../../base/os/linux/disk-answers.ts';
import {
  hasDevice,
  inspectMount,
  keyOf,
  type Kept,
  type MountAct,
  type Seen,
} from './inspect-mount.ts';
import type {Mount} from '../../kit/mount-table.ts';
import {untilFree} from '../../kit/until-free.ts';
import {datasetMountCommand, describeDataset, lookDataset} from '../zfs-dataset.ts';
import {ownerCommands} from '../owner.ts';
import {askMount} from '../read-mounts.ts';
import {unmount} from '../unmount.ts';
import {isOnDisk} from './judge-mount.ts';
import {hasPoint, mountReady, occupiedFault} from './ready.ts';

export function createFsDriver(host: DriverHost): DefinedDriver<FsResource> {
  const known: MountAct['known'] = new Map();
  return defineDriver(host, {
    type: 'fs',
    label: ({device, mountPoint}) => `${device}@${mountPoint}`,
    describe,
    probe: (act) => probe({...act, known}),
    ready: mountReady,
    start: (act) => start({...act, known}),
    stop: (act) => stop({...act, known}),
  });
}

function describe(resource: FsResource, action: 'start' | 'stop'): readonly string[] {
  const {mountPoint, fsType, device} = resource;
  if (action === 'stop') return [commandLine(unmountCommand(mountPoint))];
  if (fsType === 'zfs') return describeDataset(resource);
  const checking = system.storage.checkCommand(fsType, device);
  return [
    ...(checking === null ? [] : [commandLine(checking)]),
    commandLine(mountCommand(resource, device, {loop: resource.options.includes('loop')})),
    ...ownerSteps(resource).map((argv) => commandLine(argv)),
  ];
}

async function probe(act: MountAct): Promise<ProbeOutcome> {
  const {resource} = act;
  const {device, mountPoint} = resource;
  const seen = await inspectMount(act);
  if (typeof seen === 'string') return answer('unknown', seen);
  const {verdict} = seen;
  switch (verdict.kind) {
    case 'absent':
      return answer('down', `${device} is not mounted on ${mountPoint}`);
    case 'in-use':
      return answer('down', `${verdict.by.source}, not ${device}, is mounted on ${mountPoint}`);
    case 'unsure':
      return answer('unknown', unsureText(resource, verdict.by), 'mismatch');
    case 'kept':
      return answer('unknown', keptText(resource, verdict), 'busy');
    case 'elsewhere':
      return answer(
        'unknown',
        `${device} is mounted on ${verdict.at}, not on ${mountPoint}`,
        'mismatch',
      );
    case 'mounted':
      return judgeHealth(resource, verdict.mount, seen);
  }
}

function unsureText({device, mountPoint}: FsResource, by: Mount): string {
  return (
    `${by.source} is mounted on ${mountPoint}. The configured device ${device} does not exist ` +
    `any more, so ha cannot tell whether ${by.source} is the same disk`
  );
}

function keptText({device, mountPoint}: FsResource, {how}: Kept): string {
  return `${device} is no longer mounted on ${mountPoint}, but the file system is ${how}`;
}

/**
 * A mounted file system counts as up only if it answers. It must also be writable, unless it was
 * mounted with `ro`.
 */
async function judgeHealth(
  resource: FsResource,
  {isReadOnly, isShutDown}: Mount,
  {identity, place}: Seen,
): Promise<ProbeOutcome> {
  const {device, mountPoint, options, statMs} = resource;
  const text = `${device} on ${mountPoint}`;
  if (isReadOnly && !options.includes('ro')) {
    const why = 'is read-only: the kernel might have remounted it after a disk error';
    return {...answer('unknown', `${text} ${why}`), unfit: true};
  }
  const disks = identity?.numbers ?? [];
  const [said, ...ofDisks] = await Promise.all([
    askMount(`${place.root}${mountPoint}`, statMs),
    ...disks.map((numbers) => diskAnswers(numbers, statMs)),
  ]);
  // A network share also answers EIO while its server is away, and then recovers by itself.
  if (isShutDown === true || (said === 'io-error' && isOnDisk(resource))) {
    const why = 'fails every access: the kernel has shut it down, usually after a disk error';
    return {...answer('unknown', `${text} ${why}`), unfit: true};
  }
  if (said !== 'answers')
    return answer('unknown', `${text} is mounted, but is not responding to stat`, 'unreachable');
  if (ofDisks.every((one) => one)) return answer('up', text);
  const waited = formatDuration(statMs);
  return answer(
    'unknown',
    `${text} is mounted, but its disk has not answered for ${waited}`,
    'unreachable',
  );
}

async function start(act: MountAct): Promise<Untimed> {
  const {resource} = act;
  const seen = await inspectMount(act);
  if (typeof seen === 'string') return refused(seen);
  const hindrance = hindranceOf(resource, seen.verdict);
  if (hindrance !== null) return hindrance;
  const fault = deviceFault(resource, seen.identity);
  if (fault !== null) return refused(fault);
  const dataset = resource.fsType === 'zfs' ? await lookDataset(act) : null;
  if (typeof dataset === 'string') return refused(dataset);
  // ZFS creates the mount points of its own file systems.
  const point = dataset?.isLegacy === false ? null : await makeMountPoint(act);
  if (point !== null) return refused(point);
  const {device, loop} = deviceToMount(resource, seen.identity);
  const broken = await check(act, `${seen.place.root}${device}`);
  if (broken !== null) return broken;
  const argv =
    dataset?.isLegacy === false
      ? datasetMountCommand(resource)
      : mountCommand(resource, device, {loop});
  // ZFS may call a dataset busy for a moment after an unmount or a transfer.
  const isBusy = (detail: string): boolean => dataset !== null && /dataset is busy/.test(detail);
  return untilFree(act.context, () => mount(act, argv), isBusy);
}

async function mount(act: MountAct, argv: readonly string[]): Promise<Untimed> {
  const {resource} = act;
  act.known.delete(keyOf(act));
  const result = await call({...act, action: 'start', argv});
  const outcome = outcomeOf(argv.join(' '), result);
  const isProtected = !resource.options.includes('ro') && protectedPattern.test(result.stderr);
  if (outcome.kind !== 'done') return outcome;
  if (!isProtected) return setOwner(act, outcome);
  const detail = `${resource.device} is write-protected, so it was mounted read-only`;
  return failed(detail);
}

function ownerSteps({owner, mountPoint, options}: FsResource): readonly (readonly string[])[] {
  return owner === undefined || options.includes('ro') ? [] : ownerCommands(owner, mountPoint);
}

/**
 * Sets the owner of the mount point. This must be done after mounting, because the mounted file
 * system has its own root folder with its own owner.
 */
async function setOwner(act: MountAct, mounted: Untimed): Promise<Untimed> {
  for (const argv of ownerSteps(act.resource)) {
    const outcome = await runStep(act, 'start', argv, commandLine(argv));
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
  if (verdict.kind === 'mounted') {
    return done(`fs(${device} ${mountPoint}) is already mounted`);
  }
  const fault = verdict.kind === 'kept' ? null : occupiedFault(resource, verdict);
  return fault === null ? null : refused(fault, 'busy');
}

function deviceFault(resource: FsResource, identity: Identity | null): string | null {
  const {fsType, device} = resource;
  if (!hasDevice(resource)) return null;
  const {kind} = identity ?? {};
  if (resource.encap) {
    if (kind === 'block') return null;
    return kind === undefined
      ? `${device}: no such block device in the container`
      : `${device}: not a block device in the container (symbolic links are not followed)`;
  }
  if (kind === undefined) return `${device}: no such device or file`;
  if (fsType === 'bind') {
    return kind === 'folder' ? null : `${device} must be a directory for a bind mount`;
  }
  const {diskKind, mountsImages} = system.storage;
  if (kind === diskKind || (kind === 'file' && mountsImages)) return null;
  return mountsImages
    ? `${device} is neither a block device nor an image file`
    : `${device} is not a ${diskKind} device`;
}

/**
 * Returns the path of the device or image file to mount. `loop` is true for an image file that is
 * not yet attached to a loop device.
 */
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
async function makeMountPoint(act: MountAct): Promise<string | null> {
  const {resource, context} = act;
  const {mountPoint} = resource;
  if (resource.encap) return makeInside(act);
  const isThere = await hasPoint(resource);
  if (typeof isThere === 'string') return isThere;
  if (isThere) return null;
  try {
    context.log(`create missing mountpoint ${mountPoint}`);
    await mkdir(mountPoint, {recursive: true, mode: 0o755});
    return null;
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    return `${mountPoint}: the mount point cannot be created: ${code ?? String(error)}`;
  }
}

async function makeInside(act: MountAct): Promise<string | null> {
  const argv = ['mkdir', '-p', act.resource.mountPoint];
  const {kind, detail} = await runStep(act, 'start', argv);
  return kind === 'done' ? null : detail;
}

/**
 * Checks the file system before it is mounted, and repairs it if possible. Returns null if the
 * check succeeded, or if there is nothing to check. The check always runs on the host, because a
 * container may lack the programs.
 */
async function check(act: MountAct, device: string): Promise<Untimed | null> {
  const {fsType} = act.resource;
  const argv = system.storage.checkCommand(fsType, device);
  if (argv === null) return null;
  const resource = {...act.resource, encap: false};
  const result = await call({...act, resource, action: 'start', argv});
  if (result.kind === 'exited' && system.storage.checkPassed(fsType, result.code)) return null;
  // A file system check fails if the disk is write-protected. Accept this failure if the file
  // system is going to be mounted read-only.
  const isShut = /not permitted|read-only/i.test(result.stderr);
  if (result.kind === 'exited' && isShut && act.resource.options.includes('ro')) return null;
  return {...outcomeOf(argv.join(' '), result), kind: result.ended ? 'failed' : 'unknown'};
}

async function stop(act: MountAct): Promise<Untimed> {
  const {resource} = act;
  const {device, mountPoint} = resource;
  const seen = await inspectMount(act);
  if (typeof seen === 'string') return failed(seen);
  const {verdict} = seen;
  switch (verdict.kind) {
    case 'elsewhere':
      return failed(
        `${device} is mounted on ${verdict.at}, which is not its configured mount point ` +
          `(${mountPoint}), so ha does not unmount it`,
      );
    case 'unsure':
      return failed(
        `${unsureText(resource, verdict.by)}. If it is the same disk, unmount it yourself`,
        'mismatch',
      );
    case 'kept':
      return failed(keptText(resource, verdict), 'busy');
    case 'absent':
    case 'in-use':
      return done(`fs(${device} ${mountPoint}) is already umounted`);
    case 'mounted':
      return takeOff(act, seen);
  }
}

async function takeOff(act: MountAct, {place}: Seen): Promise<Untimed> {
  const {resource} = act;
  const isRemote = resource.fsType.startsWith('nfs');
  const fault = await unmount({...act, mountPoint: resource.mountPoint, isRemote, place});
  if (fault !== null) return {kind: fault.lingering ? 'unknown' : 'failed', ...fault};
  const left = await inspectMount(act);
  if (typeof left !== 'string' && left.verdict.kind === 'kept') {
    return failed(keptText(resource, left.verdict), 'busy');
  }
  return done(`${resource.device} is umounted from ${resource.mountPoint}`);
}
