/**
 * The driver for a folder with a configured owner and mode. A start creates the folder if it is
 * missing, and a stop leaves it in place. The folder therefore does not show whether the service
 * runs, and a probe reports neither up nor down.
 */

import type {DirectoryResource} from './type.ts';
import type {VolumeResource} from '../volume/type.ts';
import {refusedVolume, unreadyVolume} from '../volume/left-behind.ts';
import {emptyKillTarget} from '../../../base/common/kill-target.ts';
import {call, commandLine, defineDriver, done, failed, neutral, onOwnStorage} from '../../kit.ts';
import {ready, refusal, refused, runStep, sentence, succeeded, unlessProvided} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {identify} from '../../kit/device-identity.ts';
import {ownerCommands} from '../owner.ts';

/** The file system counts as hung if stat(2) of the folder takes longer than this many ms. */
const statMs = 5_000;

type Folder = DirectoryResource | VolumeResource;

export function createDirectoryDriver(host: DriverHost): DefinedDriver<Folder> {
  return defineDriver(host, {
    type: 'fs.directory',
    label: ({path}) => path,
    describe: (resource, action) =>
      action === 'stop' ? [] : commandsOf(resource).map((argv) => commandLine(argv)),
    probe,
    ready: folderReady,
    killTarget: async () => emptyKillTarget,
    start,
    stop: async () => done('nothing to stop'),
  });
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
async function linkFault(act: Act<Folder>): Promise<string | null> {
  const {resource} = act;
  if (resource.type !== 'fs.volume' || ownerCommands(resource, '').length === 0) return null;
  const paths = resource.folders.flatMap((folder) => {
    const names = folder.split('/');
    return names.map((_, at) => [resource.path, ...names.slice(0, at + 1)].join('/'));
  });
  if (paths.length === 0) return null;
  const argv = ['find', ...new Set(paths), '-prune', '-type', 'l'];
  const result = await call({...act, action: 'status', argv});
  const [link = ''] = result.stdout.split('\n');
  if (link !== '') return `${link} must be a directory, but is a symbolic link`;
  if (succeeded(result)) return null;
  return sentence('find', result);
}

/** Why the folder can not be used. Null if it can be used. */
async function faultOf(act: Act<Folder>): Promise<string | null> {
  const {path, encap} = act.resource;
  if (encap) return faultInside(act);
  const found = await identify(path, statMs);
  if (found === 'hung') return `${path} is not responding to stat`;
  if (found === 'missing' || found.kind === 'folder') return null;
  return `${path} exists, but is not a directory`;
}

/**
 * Returns an error message if the path exists but is not a folder, or if the check fails. The check
 * runs inside the container, because symbolic links in the path refer to the container's files.
 */
async function faultInside(act: Act<Folder>): Promise<string | null> {
  const {path} = act.resource;
  const argv = ['test', '!', '-e', path, '-o', '-d', path];
  const result = await call({...act, action: 'status', argv});
  if (succeeded(result)) return null;
  if (result.kind === 'exited' && result.code === 1) {
    return `${path} exists, but is not a directory`;
  }
  return sentence('test -d', result);
}

async function folderReady(act: Act<Folder>): Promise<Readiness> {
  const {resource} = act;
  const {path} = resource;
  const unready = resource.type === 'fs.volume' ? await unreadyVolume({...act, resource}) : null;
  if (unready !== null) return unready;
  const covered = onOwnStorage(act, path);
  if (covered !== null) return covered;
  const fault = await faultOf(act);
  if (fault === null) return ready(`no other file is in the place of ${path}`);
  return unlessProvided(act, refusal(fault), {path});
}

async function probe(act: Act<Folder>): Promise<ProbeOutcome> {
  const {resource} = act;
  const fault = await faultOf(act);
  return fault === null ? neutral(resource.path) : {...neutral(fault), impaired: true};
}

async function start(act: Act<Folder>): Promise<Untimed> {
  const {resource} = act;
  const left = resource.type === 'fs.volume' ? await refusedVolume({...act, resource}) : null;
  if (left !== null) return left;
  const fault = await faultOf(act);
  if (fault !== null) return refused(fault);
  for (const argv of commandsOf(act.resource)) {
    const outcome = await runStep(act, 'start', argv, commandLine(argv));
    if (outcome.kind !== 'done') return outcome;
    const link = argv[0] === 'mkdir' ? await linkFault(act) : null;
    if (link !== null) return failed(link, 'unsafe');
  }
  return done(`${act.resource.path} exists`);
}
