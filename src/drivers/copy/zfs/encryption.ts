/**
 * Decides how encrypted data is sent, and finds the replicas that are less protected than their
 * place suggests. Only this host decides whether data leaves it decrypted. What the receiver says
 * can only make the replica more protected, or end the transfer.
 */

import {commandLine} from '../../../base/common/shell-word.ts';
import type {Transfer} from './rules/commands.ts';
import {plainProperty} from './rules/copy-names.ts';
import {marksCommand, readMarks} from './rules/encryption.ts';
import type {CopyEnds, DatasetPlan} from './rules/plan-copy.ts';
import type {Dataset, Tree} from './rules/types.ts';
import {nameOf, type Place} from '../place.ts';
import {answerOf, isOld} from './ask.ts';
import type {CopyJob} from './job.ts';

export interface Route {
  readonly job: CopyJob;
  readonly place: Place;
  readonly ends: CopyEnds;
  /** The paths of the source's datasets that must stay encrypted as they are. */
  readonly sealed: ReadonlySet<string>;
}

type Form = Pick<Transfer, 'form' | 'target'>;

const parentOf = (name: string): string => name.slice(0, name.lastIndexOf('/'));
const find = (tree: Tree | null, path: string): Dataset | undefined =>
  tree?.datasets.find((one) => one.path === path);
const marking = (dataset: string): string =>
  commandLine(['zfs', 'set', `${plainProperty}=on`, dataset]);

/** Returns the paths of the encrypted datasets that lack the mark, or an error message. */
export async function sealedIn(
  job: CopyJob,
  place: Place,
  {dataset, tree}: {readonly dataset: string; readonly tree: Tree},
): Promise<ReadonlySet<string> | string> {
  const paths = tree.datasets.filter(({encrypted}) => encrypted).map(({path}) => path);
  if (paths.length === 0) return new Set();
  const answer = await answerOf(job, place, marksCommand(dataset));
  if (typeof answer === 'string') return answer;
  const marked = readMarks(answer.stdout);
  return new Set(paths.filter((path) => !marked.has(`${dataset}${path}`)));
}

/** Returns whether the parent of a replica is encrypted, or an error message. */
async function isParentEncrypted({job, place}: Route, name: string): Promise<boolean | string> {
  if (isOld(place) || !name.includes('/')) return false;
  const argv = ['zfs', 'get', '-H', '-o', 'value', 'encryption', parentOf(name)];
  const answer = await answerOf(job, place, argv);
  return typeof answer === 'string' ? answer : !['off', '-'].includes(answer.stdout.trim());
}

/** Below an encrypted original a dataset is plain on purpose, and the receiver may have no key. */
const isPlainOnPurpose = ({sealed}: Route, path: string): boolean =>
  path !== '' && sealed.has(parentOf(path));

/** Returns how a dataset is sent, or why it can not be. */
export async function formOf(route: Route, {path}: DatasetPlan): Promise<Form | string> {
  const {job, place, ends, sealed} = route;
  const [from, to] = [`${ends.src}${path}`, `${ends.dst}${path}`];
  const replica = find(ends.target, path);
  if (sealed.has(path)) {
    if (ends.source.modern && !isOld(place) && replica?.encrypted !== false) {
      return {form: 'raw', target: 'as-sent'};
    }
    const why =
      replica === undefined
        ? 'ZFS on the sender or on the receiver is too old to replicate it in encrypted form'
        : `${to} is not, so nothing was sent`;
    const aside = commandLine(['zfs', 'rename', to, `${to}.old`]);
    const anew = replica === undefined ? '' : `. For a new, encrypted copy, run "${aside}" there`;
    return (
      `${from} is encrypted, but ${why}. If its data may be unencrypted on other nodes, run ` +
      `"${marking(from)}" on ${job.host.node}${anew}`
    );
  }
  const form = find(ends.source, path)!.encrypted ? 'bare' : 'whole';
  if (form === 'bare') job.context.log(`${from} is sent decrypted: it has ${plainProperty}=on`);
  if (replica !== undefined) return {form, target: replica.encrypted ? 'encrypted' : 'as-sent'};
  if (isPlainOnPurpose(route, path)) return {form, target: 'as-sent'};
  const isBelow = await isParentEncrypted(route, to);
  if (typeof isBelow === 'string') return isBelow;
  return {form, target: isBelow ? 'inherits' : 'as-sent'};
}

/** Names the first replica that is in clear below an encrypted dataset, or has no way back. */
export async function warningsOf(route: Route, tree: Tree): Promise<readonly string[]> {
  const {job, place, ends, sealed} = route;
  const node = nameOf(job.host, place);
  const copied = tree.datasets.filter(({path}) => find(ends.source, path) !== undefined);
  const isBelow = !tree.datasets[0]!.encrypted && (await isParentEncrypted(route, ends.dst));
  const clear = copied
    .filter(({path, encrypted}) => {
      return !encrypted && (path === '' ? isBelow === true : find(tree, parentOf(path))?.encrypted);
    })
    .map(({path}) => path);
  const own = copied.filter(({path, encrypted}) => encrypted && !sealed.has(path));
  const unmarked = await sealedIn(job, place, {dataset: ends.dst, tree: {...tree, datasets: own}});
  const said = (paths: readonly string[], text: (name: string) => string): readonly string[] => {
    const more = paths.length > 1 ? ` (the same for ${paths.length - 1} more)` : '';
    return paths.slice(0, 1).map((path) => `${text(`${ends.dst}${path}`)}${more}`);
  };
  return [
    ...said(
      clear.filter((path) => !isPlainOnPurpose(route, path)),
      (name) =>
        `warning: ${name} is stored unencrypted, although its parent is encrypted. For a ` +
        `new, encrypted copy, run "${commandLine(['zfs', 'rename', name, `${name}.old`])}" ` +
        `on ${node}, and destroy the old one after the next sync`,
    ),
    ...said(
      clear.filter((path) => isPlainOnPurpose(route, path)),
      (name) => `${name} is stored unencrypted, like its original`,
    ),
    ...said(
      typeof unmarked === 'string' ? [] : [...unmarked],
      (name) =>
        `warning: ${name} has a key of its own, so it could not be copied back. To allow that, ` +
        `run "${marking(name)}" on ${node}`,
    ),
    ...[isBelow, unmarked].flatMap((one) =>
      typeof one === 'string' ? [`warning: the encryption could not be read: ${one}`] : [],
    ),
  ];
}
