/** A file that is used as a block device (losetup(8)). The kernel lists these loop devices. */

import type {LoopResource} from './type.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../../failover/types.ts';
import {commandLine} from '../../../base/common/shell-word.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import {outcomeOf} from '../../kit/outcome.ts';
import {answer} from '../../kit/verdict.ts';
import {loopsOver, type Loop} from '../../../base/os/linux/disk-facts.ts';
import {identify} from '../../fs/device-identity.ts';
import {pathReady} from '../../kit/ready/paths.ts';
import {withTools} from '../../kit/ready/programs.ts';

/** The file system counts as hung if stat(2) of the file takes longer than this many ms. */
const statMs = 5_000;

export function createLoopDriver(host: DriverHost): Driver<LoopResource> {
  return {
    type: 'disk.loop',
    label: ({file}) => file,
    describe: ({file}, action) => [
      action === 'start'
        ? commandLine(attach(file))
        : `losetup -d /dev/loopN # the one that uses ${file}`,
    ],
    foresee: (resource, action) => foresee(resource, action),
    probe: (resource) => probe(resource),
    ready(resource, context) {
      const asking = {host, resource, context};
      return withTools(asking, ['losetup'], () => pathReady(asking, resource.file, 'file'));
    },
    start: (resource, context) => start({host, resource, context}),
    stop: (resource, context) => stop({host, resource, context}),
  };
}

interface Order {
  readonly host: DriverHost;
  readonly resource: LoopResource;
  readonly context: DriverContext;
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
  resource: LoopResource,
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

async function start(order: Order): Promise<StepOutcome> {
  const {resource, context} = order;
  const {file} = resource;
  const seen = await see(resource);
  const refused = (detail: string): StepOutcome => ({
    kind: 'failed',
    detail,
    durationMs: 0,
    untouched: true,
  });
  if (typeof seen === 'string') return refused(seen);
  if (seen.loops.length > 0) {
    return {kind: 'done', detail: `${file} is already up on ${devices(seen)}`, durationMs: 0};
  }
  if (!seen.isThere) return refused(`${file}: no such file`);
  const argv = attach(file);
  const result = await call({...order, action: 'start', argv});
  return outcomeOf({program: argv.join(' '), result, deadlineMs: context.deadlineMs});
}

/**
 * Removes all loop devices of the file, and stops at the first that can not be removed. If a device
 * is in use, losetup reports success, but the device disappears only later. So the caller must
 * probe until the device has disappeared.
 */
async function stop(order: Order): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const seen = await see(order.resource);
  const finished = (kind: StepOutcome['kind'], detail: string): StepOutcome => ({
    kind,
    detail,
    durationMs: performance.now() - sinceMs,
  });
  if (typeof seen === 'string') return finished('failed', seen);
  for (const name of seen.loops) {
    const argv = ['losetup', '-d', `/dev/${name}`];
    const context = withRest(order.context, sinceMs);
    const result = await call({...order, context, action: 'stop', argv});
    const {deadlineMs} = order.context;
    const outcome = outcomeOf({program: argv.join(' '), result, deadlineMs});
    if (outcome.kind !== 'done') return outcome;
  }
  if (seen.loops.length === 0) return finished('done', 'already down');
  const left = await see(order.resource);
  const isLeft = typeof left !== 'string' && left.loops.length > 0;
  const word = isLeft ? 'will be removed as soon as no program uses it' : 'removed';
  return finished('done', `${devices(isLeft ? left : seen)} ${word}`);
}
