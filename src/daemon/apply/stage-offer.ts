/** Stages and checks the files of a change on one node. It is loaded with the first change. */

import {someOf} from '../../base/common/plural.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import type {ServiceChange} from '../../operator/control/apply-types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {readMarks} from '../files/carried.ts';
import {checkStaged, type Checked} from './check-staged.ts';
import {
  headOf,
  pruned,
  continues,
  filesOf,
  type History,
  type Generation,
} from '../files/history.ts';
import {writeNext} from '../files/history-file.ts';
import {
  keyFile,
  pathsOf,
  sumsIn,
  changesBetween,
  foldersAbove,
  isFolder,
  markOf,
  noSum,
  type Change,
  type Contents,
  type Marks,
} from '../files/marks.ts';
import {fetchContents, type Offer} from './source.ts';
import type {OwnFiles} from '../files/own-files.ts';
import {refusal, type ApplyPorts, type Refusal} from '../files/ports.ts';
import {idsOf, isSameIds, type Ids} from '../files/owners.ts';
import {finishStage, installStaged, lookAt, stageChanges} from '../files/stage.ts';
import {stageMoves, stageOf, type Place} from '../files/stage.ts';
import {serviceChanges} from './service-changes.ts';
import {tryNewChecks} from './try-checks.ts';
import {tryDatabases} from './try-databases.ts';

export interface Accepted extends Checked {
  /** True if this node has nothing to install and nothing to reload. */
  readonly isDone: boolean;
  /** The services that this node takes for removed or renamed. */
  readonly gone: readonly ServiceChange[];
  /** Those that run here, and would fail their new checks. */
  readonly failing: readonly ServiceChange[];
  readonly reloads: readonly ServiceChange[];
  readonly older: readonly string[];
}

export interface StageRefusal extends Refusal {
  readonly conflicts?: readonly Change[];
}

export interface Staged {
  readonly history: History;
  readonly changes: readonly Change[];
  readonly held: Marks;
  readonly digest: string;
}

export const finishOwnStage = (place: Place): Promise<void> => finishStage(stageOf(place));

export const installOwnStage = (place: Place, changes: readonly Change[]): Promise<void> =>
  installStaged(stageOf(place), changes);

export async function stageOffer(
  ports: ApplyPorts,
  files: OwnFiles,
  {offer, from}: {readonly offer: Offer; readonly from: NodeName},
): Promise<Result<{readonly staged: Staged; readonly accepted: Accepted}, StageRefusal>> {
  const {node, place} = ports;
  const own = files.history;
  const disk = await files.read();
  const marks = targetOf(offer, own);
  const beside = [...marks.keys()].filter((path) => !disk.marks.has(path));
  const held = new Map([...disk.marks, ...(await readMarks(files.tree, beside)).marks]);
  const links = new Set([...held.keys()].filter((path) => files.tree.get(path)?.isLinked));
  const {changes: edits, conflicts} = neededFor(offer, {node, own, held, links});
  if (conflicts.length > 0) return err({...changedHere(conflicts), conflicts});
  const named = [headOf(offer.history)!, ...missedOf(offer, own)].findLast((one) => one.owners);
  const owners = await idsOf(place.conf, marks, new Map(named?.owners));
  if (!owners.ok) return err(refusal('HA_APPLY_INVALID', owners.error));
  const changes = await withNewOwners(place.conf, edits, marks, owners.value);
  const key = sumsIn(changes.filter(([path]) => path === keyFile));
  const contents: Contents = await fetchContents(ports, from, key, offer.history.contents);
  const history = pruned(offer.history);
  await stageChanges(stageOf(place), changes, contents, owners.value);
  const checked = await checkStaged(ports, {changes, held, marks, contents});
  if (!checked.ok) return checked;
  const reloads = await tryDatabases(ports, checked.value);
  if (!reloads.ok) return reloads;
  await stageMoves(stageOf(place), checked.value.moves);
  const head = headOf(history)!;
  const isKnown = head.id === headOf(own)?.id;
  if (!isKnown) await writeNext(place.state, history);
  const {digest} = checked.value.config;
  const staged = {history: isKnown ? own : history, changes, held, digest};
  const isLoaded = files.loaded?.files.digest === disk.digest;
  const isInForce = ports.config().digest === digest && !ports.isProposing();
  // A node takes a generation that reloads have made by itself.
  const isRecorded = isKnown || head.kind === 'reload';
  const isDone = changes.length === 0 && isRecorded && isLoaded && isInForce;
  const gone = serviceChanges(ports, checked.value.config, pathsOf(changes)).filter(
    ({change}) => change === 'removed' || change === 'renamed',
  );
  const failing = await tryNewChecks(ports, checked.value.config);
  const said = {
    gone,
    failing,
    reloads: reloads.value,
    older: ports.olderUnder(checked.value.config),
  };
  return ok({staged, accepted: {...checked.value, isDone, ...said}});
}

/** A file that only gets another owner is installed anew too. A link to one stays as it is. */
async function withNewOwners(
  conf: string,
  changes: readonly Change[],
  marks: Marks,
  owners: ReadonlyMap<string, Ids>,
): Promise<readonly Change[]> {
  const all = new Map(changes);
  for (const [path, ids] of owners) {
    const found = await lookAt(`${conf}/${path}`);
    if (found?.isSymbolicLink() === false && !isSameIds(found, ids))
      all.set(path, marks.get(path)!);
  }
  return [...all].sort(([left], [right]) => (left < right ? -1 : 1));
}

function changedHere(conflicts: readonly Change[]): Refusal {
  const lines = (isLink: boolean, what: string, hint: string): readonly string[] => {
    const paths = pathsOf(conflicts.filter(([, mark]) => (mark === linkMark) === isLink));
    return paths.length === 0 ? [] : [`${someOf(paths)}: ${what}`, hint];
  };
  return refusal(
    'HA_APPLY_CHANGED',
    ...lines(
      false,
      'edited on this node, and that edit would be lost',
      'To see the edit, run: ha config diff. To overwrite it, add --force',
    ),
    ...lines(
      true,
      'a symbolic link on this node, which would be replaced by a file',
      "Edit the link's target yourself, or replace the link with a copy, as " +
        '"ha apply --force" does',
    ),
  );
}

// Decides what a node must change to have the files of a generation, and whether it may.

interface Needed {
  readonly changes: readonly Change[];
  /** The local changes that would be lost, each with the mark that the node has now. */
  readonly conflicts: readonly Change[];
}

interface Holder {
  readonly node: string;
  readonly own: History;
  readonly held: Marks;
  /** The configuration files that are symbolic links. `held` has the marks of their targets. */
  readonly links: ReadonlySet<string>;
}

/** The mark of a conflict in which the link is lost, and not the content. */
const linkMark = markOf('link', 0, noSum);

/** Returns the generations of the offer that the node does not have. */
function missedOf({history}: Offer, own: History): readonly Generation[] {
  const known = new Set(own.generations.map(({id}) => id));
  return history.generations.slice(history.generations.findLastIndex(({id}) => known.has(id)) + 1);
}

/** Returns the files that the node is to have, with the cluster key if that changes. */
function targetOf(offer: Offer, own: History): Marks {
  const files = filesOf(offer.history.generations);
  // A node without a history has got its key in another way.
  const missed = missedOf(offer, own).slice(own.generations.length === 0 ? -1 : 0);
  const key = missed.findLast((one) => one.key !== undefined)?.key;
  const isAsked = own.generations.length > 0 || offer.basis !== null;
  return key === undefined || !isAsked ? files : new Map([...files, [keyFile, key]]);
}

/**
 * `held` has the files that the node carries, and those at the paths of the target. A file may be
 * replaced if the author of the change has seen it, which is so if it is as in an older generation.
 */
function neededFor(offer: Offer, {node, own, held, links}: Holder): Needed {
  const {generations} = offer.history;
  const spared = new Set(generations.at(-1)!.spared);
  const isSpared = (path: string): boolean =>
    [path, ...foldersAbove(path)].some((at) => spared.has(at));
  const changes = changesBetween(held, targetOf(offer, own)).filter(
    ([path, mark]) => mark !== null || !isSpared(path),
  );
  const seen = seenFiles(offer, own, held);
  const overwrites = new Set(
    missedOf(offer, own)
      .flatMap((one) => one.overwrites)
      .filter(([name]) => name === node || name === '*')
      .map(([, path, mark]) => `${path}\0${mark}`),
  );
  const conflicts = changes
    .map(([path]): Change => [path, held.get(path) ?? null])
    .filter(([path, mark]) => {
      if (overwrites.has(`${path}\0${mark}`)) return false;
      if (seen.some((files) => (files.get(path) ?? null) === mark)) return false;
      // A folder is judged by its files, unless its mode was changed.
      if (isFolder(mark)) return seen.some((files) => isFolder(files.get(path)));
      // A node that has never had a generation loses nothing by getting a file that it lacks.
      return mark !== null || own.generations.length > 0;
    });
  // A link may go with its service, but a renamed one would come back as a file.
  const comes = (path: string): boolean => changes.some(([, mark]) => mark === held.get(path));
  const unlinked = changes
    .filter(([path, mark]) => links.has(path) && (mark !== null || comes(path)))
    .filter(([path]) => !overwrites.has(`${path}\0${linkMark}`))
    .map(([path]): Change => [path, linkMark]);
  return {changes, conflicts: [...conflicts, ...unlinked]};
}

function seenFiles({history: {generations}, basis}: Offer, own: History, held: Marks): Marks[] {
  const head = headOf(own);
  const begun = generations.find(({id}) => id === basis);
  // A node that only catches up takes every generation that follows its own.
  const seenUpTo = basis === null ? Infinity : (begun?.number ?? 0);
  const seen = begun === undefined ? [] : [filesOf(generations, begun.id)];
  if (head === null) {
    // The node has lost its history, or has never had one. Its files may be an old generation.
    const older = generations.filter(({number}) => number <= seenUpTo);
    const all = older.map(({id}) => filesOf(generations, id));
    return [...seen, ...all.filter((files) => changesBetween(files, held).length === 0)];
  }
  const isOlder = continues(generations, head) && head.number <= seenUpTo;
  return isOlder ? [...seen, filesOf(own.generations)] : seen;
}
