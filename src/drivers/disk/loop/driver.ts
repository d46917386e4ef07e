/** A file that is used as a block device (losetup(8)). The kernel lists these loop devices. */

import type {LoopResource} from './type.ts';
import {answer, commandLine, defineDriver, done, failed, inTurn, pathReady} from '../../kit.ts';
import {refused, runStep, withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Untimed} from '../../kit.ts';
import {loopsOver, type Loop} from '../../../base/os/linux/disk-facts.ts';
import {identify} from '../../kit/device-identity.ts';

/** The file system counts as hung if stat(2) of the file takes longer than this many ms. */
const statMs = 5_000;

export function createLoopDriver(host: DriverHost): DefinedDriver<LoopResource> {
  return defineDriver(host, {
    type: 'disk.loop',
    label: ({file}) => file,
    describe: ({file}, action) => [
      action === 'start'
        ? commandLine(attach(file))
        : `losetup -d /dev/loopN # the one that uses ${file}`,
    ],
    foresee,
    probe: ({resource}) => probe(resource),
    ready: (act) => withTools(act, ['losetup'], () => pathReady(act, act.resource.file, 'file')),
    start,
    stop,
  });
}

function attach(file: string): readonly string[] {
  return ['losetup', '--find', '--show', file];
}

/**
 * Whether the file exists, and the loop devices that use it. A deleted file can still have working
 * loop devices.
 */
interface Seen {
  readonly isThere: boolean;
  readonly loops: readonly string[];
}

/** Finds the loop devices of the file. Returns an error message if the state can not be read. */
async function see({file}: LoopResource): Promise<Seen | string> {
  const found = await identify(file, statMs);
  if (found === 'hung') return `${file} is not responding to stat`;
  const names = (loops: readonly Loop[]): readonly string[] => loops.map(({name}) => name);
  const deleted = names(await loopsOver(`${file} (deleted)`));
  if (found === 'missing') return {isThere: false, loops: deleted};
  if (found.kind !== 'file') return `${file} is not a regular file`;
  return {isThere: true, loops: [...found.loops, ...deleted]};
}

async function probe(resource: LoopResource): Promise<ProbeOutcome> {
  const seen = await see(resource);
  if (typeof seen === 'string') return answer('unknown', seen);
  if (seen.loops.length > 0) return answer('up', devices(seen));
  if (!seen.isThere) return answer('down', `${resource.file}: no such file`);
  return answer('down', `no loop device uses ${resource.file}`);
}

async function foresee(
  {resource}: Act<LoopResource>,
  action: 'start' | 'stop',
): Promise<readonly string[]> {
  if (action === 'start') return [commandLine(attach(resource.file))];
  const seen = await see(resource);
  if (typeof seen === 'string') return [`# ${seen}`];
  return seen.loops.map((name) => `losetup -d /dev/${name}`);
}

function devices({loops}: Seen): string {
  return loops.map((name) => `/dev/${name}`).join(', ');
}

async function start(act: Act<LoopResource>): Promise<Untimed> {
  const {resource} = act;
  const {file} = resource;
  const seen = await see(resource);
  if (typeof seen === 'string') return refused(seen);
  if (seen.loops.length > 0) {
    return done(`${file} is already up on ${devices(seen)}`);
  }
  return seen.isThere ? runStep(act, 'start', attach(file)) : refused(`${file}: no such file`);
}

/**
 * Removes all loop devices of the file, and stops at the first that can not be removed. If a device
 * is in use, losetup reports success, but the device disappears only later. So the caller must
 * probe until the device has disappeared.
 */
async function stop(act: Act<LoopResource>): Promise<Untimed> {
  const {resource} = act;
  const seen = await see(resource);
  if (typeof seen === 'string') return failed(seen);
  if (seen.loops.length === 0) return done('already down');
  const outcome = await inTurn(seen.loops, (name) =>
    runStep(act, 'stop', ['losetup', '-d', `/dev/${name}`]),
  );
  if (outcome.kind !== 'done') return outcome;
  const left = await see(resource);
  const isLeft = typeof left !== 'string' && left.loops.length > 0;
  const word = isLeft ? 'will be removed as soon as no program uses it' : 'removed';
  return done(`${devices(isLeft ? left : seen)} ${word}`);
}
