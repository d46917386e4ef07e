/**
 * `[sync#N]` with `type = zfssnap` or `btrfssnap`: takes snapshots on this node. Then deletes the
 * oldest snapshots that the same section has taken. The caller makes sure that the service runs
 * here.
 */

import type {SnapshotResource} from './type.ts';
import {isOwnSnapshot, snapshotName} from '../zfs/rules/copy-names.ts';
import {actOf, call, done, failed, refused, sentence, succeeded, timed} from '../../kit.ts';
import type {Act, ActContext, DriverHost, Untimed} from '../../kit.ts';
import {mountsWithLabel} from '../btrfs/mounts.ts';
import {createCopier, type Copier} from '../copier.ts';
import {plural} from '../../../base/common/plural.ts';

/** A dataset or subvolume of which snapshots are taken. */
interface Source {
  /** Returns null if the snapshot was taken, else the reason. */
  take(): Promise<string | null>;
  /**
   * Returns this resource's snapshots in the order in which they were taken, or an error message.
   * The order is that of the file system, because the clock may have been wrong.
   */
  list(): Promise<readonly string[] | string>;
  drop(name: string): Promise<string | null>;
}

/** Maximum number of snapshots that one run deletes per source. The next run deletes the rest. */
const droppedMax = 100;

export function createSnapshotDriver(host: DriverHost): Copier<SnapshotResource> {
  return createCopier(host, 'task.snapshot', {
    label: ({fileSystem, sources, word}) =>
      `${fileSystem} ${word === null ? '' : `${word} `}snapshots of ${sources.join(', ')}`,
    copy: (resource, _node, context) => timed(() => snapshotAll(actOf(host, resource, context))),
    nodesMax: 1,
  });
}

async function snapshotAll(job: Act<SnapshotResource>): Promise<Untimed> {
  const {resource, context} = job;
  const sources: Source[] = [];
  for (const name of resource.sources) {
    const found = resource.fileSystem === 'zfs' ? [datasetOf(job, name)] : await below(job, name);
    if (typeof found === 'string') return refused(found);
    sources.push(...found);
  }
  const faults: string[] = [];
  for (const source of sources) {
    const fault = await source.take();
    if (fault === null) await dropOld(source, resource.keep, context);
    else faults.push(fault);
  }
  if (faults.length > 0) return failed(faults.join('; '));
  return done(plural(sources.length, 'snapshot'));
}

/**
 * Deletes the oldest snapshots, so that `keep` of them remain. If one can not be deleted, for
 * example because it has a clone, this is logged, and the others are still deleted.
 */
async function dropOld(source: Source, keep: number, {log}: ActContext): Promise<void> {
  const names = await source.list();
  if (typeof names === 'string') return log(names);
  for (const name of names.slice(0, Math.max(0, names.length - keep)).slice(0, droppedMax)) {
    const fault = await source.drop(name);
    if (fault !== null) log(`an old snapshot could not be deleted: ${fault}`);
  }
}

async function ask(
  {host, resource, context}: Act<SnapshotResource>,
  argv: readonly string[],
): Promise<{readonly text: string} | string> {
  const result = await call({host, resource, context, action: 'run', argv});
  if (succeeded(result)) return {text: result.stdout};
  const program = argv.slice(0, 3).join(' ');
  return sentence(program, result);
}

async function act(job: Act<SnapshotResource>, argv: readonly string[]): Promise<string | null> {
  const said = await ask(job, argv);
  return typeof said === 'string' ? said : null;
}

const linesOf = (text: string): readonly string[] => text.split('\n').filter((one) => one !== '');

function datasetOf(job: Act<SnapshotResource>, dataset: string): Source {
  const {resource, context} = job;
  const copy = {service: context.service.name, rid: resource.rid};
  const all = resource.recursive ? ['-r'] : [];
  // Also recognize snapshots that OpenSVC has taken. Their names consist of the configured `word`
  // and a suffix that matches this pattern.
  const former = new RegExp(String.raw`^\.snap\.\d{4}-\d\d-\d\d\.\d\d:\d\d:\d\d$`);
  const {word} = resource;
  const hasFormer = word !== null && isOnlyOneWithWord(job);
  const isOwn = (name: string): boolean =>
    isOwnSnapshot(copy, name) ||
    (hasFormer && name.startsWith(word) && former.test(name.slice(word.length)));
  return {
    take: () =>
      act(job, ['zfs', 'snapshot', ...all, `${dataset}@${snapshotName(copy, Date.now())}`]),
    async list() {
      const words = ['-H', '-r', '-t', 'snapshot', '-o', 'name', '-s', 'createtxg', dataset];
      const said = await ask(job, ['zfs', 'list', ...words]);
      if (typeof said === 'string') return said;
      const start = `${dataset}@`;
      const names = linesOf(said.text).filter((name) => name.startsWith(start));
      return names.map((name) => name.slice(start.length)).filter(isOwn);
    },
    drop: (name) => act(job, ['zfs', 'destroy', ...all, `${dataset}@${name}`]),
  };
}

/** The folder in each subvolume that contains its snapshots, as in OpenSVC. */
const folder = '.snap';

/**
 * Returns the subvolume, and with `recursive` also the subvolumes below it. Returns an error
 * message if they can not be listed.
 */
async function below(
  job: Act<SnapshotResource>,
  name: string,
): Promise<readonly Source[] | string> {
  const [label = '', ...rest] = name.split(':');
  const subvolume = rest.join(':');
  const mounts = await mountsWithLabel(job, null, label);
  if (typeof mounts === 'string') return mounts;
  const mount = mounts.find(({root}) => `/${subvolume}/`.startsWith(`${root}/`.replace('//', '/')));
  if (mount === undefined) return `${name} is not mounted on ${job.host.node}`;
  const path = `${mount.mountPoint}/${`/${subvolume}`.slice(mount.root.length)}`
    .replaceAll(/\/{2,}/g, '/')
    .replace(/\/$/, '');
  if (!job.resource.recursive) return [subvolumeAt(job, path)];
  const said = await ask(job, ['btrfs', 'subvolume', 'list', mount.mountPoint]);
  if (typeof said === 'string') return said;
  const names = linesOf(said.text).map((line) => line.replace(/^.*? path /, ''));
  const inner = names.filter(
    (one) => one.startsWith(`${subvolume}/`) && !one.split('/').includes(folder),
  );
  return [path, ...inner.map((one) => `${path}${one.slice(subvolume.length)}`)].map((one) =>
    subvolumeAt(job, one),
  );
}

function subvolumeAt(job: Act<SnapshotResource>, path: string): Source {
  const place = `${path}/${folder}`;
  const [end = '', ...formerEnds] = endsOf(job);
  const ends = [end, ...formerEnds];
  const isTime = (text: string): boolean => /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3,6}Z$/.test(text);
  return {
    async take() {
      const name = `${place}/${new Date().toISOString()}${end}`;
      const made = await act(job, ['mkdir', '-p', place]);
      return made ?? act(job, ['btrfs', 'subvolume', 'snapshot', '-r', path, name]);
    },
    async list() {
      const said = await ask(job, ['ls', '-1', place]);
      if (typeof said === 'string') return said;
      const made = await ask(job, ['btrfs', 'subvolume', 'list', '-o', '--sort=rootid', place]);
      if (typeof made === 'string') return made;
      const isOwn = (name: string): boolean =>
        ends.some((one) => name.endsWith(one) && isTime(name.slice(0, name.length - one.length)));
      const own = new Set(linesOf(said.text).filter(isOwn));
      const names = linesOf(made.text).map((line) => line.slice(line.lastIndexOf('/') + 1));
      return names.filter((name) => own.delete(name));
    },
    drop: (name) => act(job, ['btrfs', 'subvolume', 'delete', `${place}/${name}`]),
  };
}

/**
 * Returns the name suffixes by which this `[sync#N]` section recognizes its snapshots. New
 * snapshots get the first suffix. The others match snapshots taken by OpenSVC or by an earlier
 * version of ha.
 *
 * OpenSVC's suffix does not name the section, so it is included only if no other section could have
 * taken a snapshot with that name.
 */
function endsOf(job: Act<SnapshotResource>): readonly string[] {
  const {word, rid} = job.resource;
  const section = rid.replace('#', '.');
  const owner = `${job.context.service.name}.${section}`;
  const isAlone = isOnlyOneWithWord(job);
  if (word !== null) return [`,${word},${owner}`, ...(isAlone ? [`,${word}`] : [])];
  return [`,${owner}`, `,${section}`, ...(isAlone ? [''] : [])];
}

/**
 * True if a snapshot with this section's `word` (the value of the key `name`) in its name can only
 * belong to this section. False if another section of the service uses the same word for sources
 * that overlap ours.
 */
function isOnlyOneWithWord({resource, context: {service}}: Act<SnapshotResource>): boolean {
  const {rid, fileSystem, word, sources} = resource;
  const overlaps = (left: string, right: string): boolean =>
    `${left}/`.startsWith(`${right}/`) || `${right}/`.startsWith(`${left}/`);
  return service.resources.every(
    (one) =>
      one.type !== 'task.snapshot' ||
      one.rid === rid ||
      one.fileSystem !== fileSystem ||
      one.word !== word ||
      !one.sources.some((left) => sources.some((right) => overlaps(left, right))),
  );
}
