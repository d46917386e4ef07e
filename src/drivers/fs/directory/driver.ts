/**
 * The driver for a folder with a configured owner and mode. A start creates the folder if it is
 * missing, and a stop leaves it in place. The folder therefore does not show whether the service
 * runs, and a probe reports neither up nor down.
 */

import type {DirectoryResource} from './type.ts';
import type {VolumeResource} from '../volume/type.ts';
import type {Driver, DriverContext, ProbeOutcome} from '../../../failover/types.ts';
import {emptyKillTarget} from '../../../base/common/kill-target.ts';
import {commandLine} from '../../../base/common/shell-word.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import {outcomeOf, refused, sentence, timed, type Untimed} from '../../kit/outcome.ts';
import {neutral} from '../../kit/verdict.ts';
import {identify} from '../device-identity.ts';
import {ownerCommands} from '../owner.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {ready, refusal} from '../../kit/ready/answers.ts';
import {onOwnStorage, unlessProvided} from '../../kit/ready/provided.ts';

/** The file system counts as hung if stat(2) of the folder takes longer than this many ms. */
const statMs = 5_000;

type Folder = DirectoryResource | VolumeResource;

interface Order {
  readonly host: DriverHost;
  readonly resource: Folder;
  readonly context: DriverContext;
}

export function createDirectoryDriver(host: DriverHost): Driver<Folder> {
  return {
    type: 'fs.directory',
    label: ({path}) => path,
    describe: (resource, action) =>
      action === 'stop' ? [] : commandsOf(resource).map((argv) => commandLine(argv)),
    probe: (resource, context) => probe({host, resource, context}),
    ready: (resource, context) => folderReady({host, resource, context}),
    killTarget: async () => emptyKillTarget,
    start: (resource, context) => timed(() => start({host, resource, context})),
    stop: async () => ({kind: 'done', detail: 'nothing to stop', durationMs: 0}),
  };
}

function commandsOf(resource: Folder): readonly (readonly string[])[] {
  const below = resource.type === 'fs.volume' ? resource.folders : [];
  const paths = [resource.path, ...below.map((one) => `${resource.path}/${one}`)];
  return [['mkdir', '-p', ...paths], ...paths.flatMap((path) => ownerCommands(resource, path))];
}

/**
 * Checks that none of a volume's folders is a symbolic link. A container could have created such a
 * link, and `chown` would follow it and change a folder on the host. Returns an error message if a
 * folder is a link or the check fails, otherwise null.
 */
async function linkFault(order: Order): Promise<string | null> {
  const {resource, context} = order;
  if (resource.type !== 'fs.volume' || ownerCommands(resource, '').length === 0) return null;
  const paths = resource.folders.flatMap((folder) => {
    const names = folder.split('/');
    return names.map((_, at) => [resource.path, ...names.slice(0, at + 1)].join('/'));
  });
  if (paths.length === 0) return null;
  const argv = ['find', ...new Set(paths), '-prune', '-type', 'l'];
  const result = await call({...order, action: 'status', argv});
  const [link = ''] = result.stdout.split('\n');
  if (link !== '') return `${link} must be a folder, but is a symbolic link`;
  if (result.kind === 'exited' && result.code === 0) return null;
  return sentence({program: 'find', result, deadlineMs: context.deadlineMs});
}

/** Why the folder can not be used. Null if it can be used. */
async function faultOf(order: Order): Promise<string | null> {
  const {path, encap} = order.resource;
  if (encap) return faultInside(order);
  const found = await identify(path, statMs);
  if (found === 'hung') return `${path} is not responding to stat`;
  if (found === 'missing' || found.kind === 'folder') return null;
  return `${path} exists, but is not a folder`;
}

/**
 * Returns an error message if the path exists but is not a folder, or if the check fails. The check
 * runs inside the container, because symbolic links in the path refer to the container's files.
 */
async function faultInside(order: Order): Promise<string | null> {
  const {path} = order.resource;
  const argv = ['test', '!', '-e', path, '-o', '-d', path];
  const result = await call({...order, action: 'status', argv});
  if (result.kind === 'exited' && result.code === 0) return null;
  if (result.kind === 'exited' && result.code === 1) {
    return `${path} exists, but is not a folder`;
  }
  return sentence({program: 'test -d', result, deadlineMs: order.context.deadlineMs});
}

async function folderReady(order: Order): Promise<Readiness> {
  const {path} = order.resource;
  const covered = onOwnStorage(order, path);
  if (covered !== null) return covered;
  const fault = await faultOf(order);
  if (fault === null) return ready(`no other file is in the place of ${path}`);
  return unlessProvided(order, refusal(fault), {path});
}

async function probe(order: Order): Promise<ProbeOutcome> {
  const {resource} = order;
  const fault = await faultOf(order);
  return fault === null ? neutral(resource.path) : {...neutral(fault), impaired: true};
}

async function start(order: Order): Promise<Untimed> {
  const sinceMs = performance.now();
  const fault = await faultOf(order);
  if (fault !== null) return refused(fault);
  const rest = (): Order => ({...order, context: withRest(order.context, sinceMs)});
  for (const argv of commandsOf(order.resource)) {
    const result = await call({...rest(), action: 'start', argv});
    const {deadlineMs} = order.context;
    const outcome = outcomeOf({program: commandLine(argv), result, deadlineMs});
    if (outcome.kind !== 'done') return outcome;
    const link = argv[0] === 'mkdir' ? await linkFault(rest()) : null;
    if (link !== null) return {kind: 'failed', code: 'unsafe', detail: link};
  }
  return {kind: 'done', detail: `${order.resource.path} exists`};
}
