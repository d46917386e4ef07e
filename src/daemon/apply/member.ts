/**
 * One node's part in a change: it is locked, stages and checks the files, installs them, reloads.
 *
 * A change is decided as soon as any node has installed it. What is only staged may be dropped at
 * any time, because a node that misses the installation fetches the generation later.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {someOf} from '../../base/common/plural.ts';
import {err, messageOf, ok, type Result} from '../../base/common/result.ts';
import {settled} from '../../base/host/faults.ts';
import type {ServiceChange} from '../../operator/control/apply-types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {End} from '../sync/ports.ts';
import {readMarks} from '../files/carried.ts';
import type {Checked} from './check-staged.ts';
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
import {isOff, refusal, type ApplyPorts, type Refusal} from '../files/ports.ts';
import {idsOf, isSameIds, type Ids} from '../files/owners.ts';
import {finishStage, installStaged, lookAt, stageChanges} from '../files/stage.ts';
import {stageMoves, stageOf} from '../files/stage.ts';
import {loadForCommand} from '../process/optional-code.ts';
import {lazy} from '../../base/common/lazy.ts';

export interface Claim {
  readonly change: string;
  /** The node that leads the change. */
  readonly node: NodeName;
  readonly author: string;
}

export interface Accepted extends Checked {
  /** True if this node has nothing to install and nothing to reload. */
  readonly isDone: boolean;
  /** The services that this node takes for removed or renamed. */
  readonly gone: readonly ServiceChange[];
  /** Those that run here, and would fail their new checks. */
  readonly failing: readonly ServiceChange[];
  readonly reloads: readonly ServiceChange[];
}

export interface StageRefusal extends Refusal {
  readonly conflicts?: readonly Change[];
}

interface Staged {
  readonly history: History;
  readonly changes: readonly Change[];
  readonly held: Marks;
  readonly digest: string;
}

/** A lock ends by itself so long after the last step, ms. */
const lockMs = 90_000;
/** How long a node waits for the new configuration to come into force, ms. */
export const inForceMs = 30_000;
const pollMs = 10;

const checkCode = lazy('the code that checks a change', async () => ({
  ...(await import('./check-staged.ts')),
  ...(await import('./service-changes.ts')),
  ...(await import('./try-checks.ts')),
  ...(await import('./try-databases.ts')),
}));

export class Member {
  readonly #ports: ApplyPorts;
  readonly #files: OwnFiles;
  #lock: (Claim & {readonly untilMs: number}) | null = null;
  #staged: Staged | null = null;
  #installed: {
    readonly change: string;
    readonly digest: string;
    readonly reload: Promise<End>;
  } | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  /** True if an installation has failed half way. */
  #isUnfinished = false;

  constructor(ports: ApplyPorts, files: OwnFiles) {
    this.#ports = ports;
    this.#files = files;
  }

  /** The change for which this node is locked. */
  get claim(): Claim | null {
    return this.#lock;
  }

  /** Whatever changes the files or the history takes its turn here. */
  inTurn<Value>(work: () => Promise<Value>): Promise<Value> {
    const turn = this.#queue.then(work);
    this.#queue = turn.catch(() => undefined); // The caller gets the error.
    return turn;
  }

  async lock(claim: Claim): Promise<Refusal | null> {
    // A node leads one change at a time. So its earlier change is over.
    if (this.#lock?.node === claim.node) await this.release(this.#lock.change);
    await this.tidy();
    if (this.#lock !== null) {
      const {author, node} = this.#lock;
      const text = `${author} on ${node} is applying another change. Try again in a moment`;
      return refusal('HA_APPLY_BUSY', text);
    }
    this.#lock = {...claim, untilMs: performance.now() + lockMs};
    return null;
  }

  /** Ends a lock whose holder is gone, and completes an installation that has failed. */
  async tidy(): Promise<void> {
    const lock = this.#lock;
    if (lock !== null) {
      const isOver = performance.now() > lock.untilMs || isOff(this.#ports.peers().get(lock.node));
      if (isOver) await this.release(lock.change);
    } else if (this.#isUnfinished) {
      await finishStage(stageOf(this.#ports.place));
      this.#isUnfinished = false;
      await this.#files.open();
      await this.#ports.reload('ha apply');
    }
  }

  async release(change: string): Promise<void> {
    if (this.#lock?.change !== change) return;
    if (this.#installed?.change === change) await this.#installed.reload;
    this.#lock = null;
    if (this.#staged !== null) await this.#drop();
  }

  /** `from` is the node that has the cluster key, if the change replaces it. */
  async stage(
    change: string,
    offer: Offer,
    from: NodeName,
  ): Promise<Result<Accepted, StageRefusal>> {
    const lost = this.#renew(change);
    if (lost !== null) return err(lost);
    try {
      const staged = await this.#stage(offer, from);
      if (!staged.ok) await this.#drop();
      return staged;
    } catch (error) {
      await this.#drop();
      return err(refusal('HA_APPLY_STORAGE', `the files can not be stored: ${messageOf(error)}`));
    }
  }

  /** Installs what is staged, and begins the reload. */
  async install(change: string): Promise<Refusal | null> {
    const lost = this.#renew(change);
    const staged = this.#staged;
    if (lost !== null || staged === null)
      return lost ?? refusal('HA_APPLY_BUSY', 'nothing is staged');
    const {history, changes, held, digest} = staged;
    const edited = await this.#editedSince(changes, held);
    if (edited.length > 0) {
      return refusal('HA_APPLY_CHANGED', `${someOf(edited)}: changed here a moment ago`);
    }
    this.#staged = null;
    try {
      await installStaged(stageOf(this.#ports.place), changes);
    } catch (error) {
      this.#isUnfinished = true;
      return refusal('HA_APPLY_STORAGE', `the files can not be installed: ${messageOf(error)}`);
    }
    this.#files.took(history);
    const {author, node} = headOf(history)!;
    const reload = settled(
      'the reload after ha apply',
      () => this.#ports.reload(`ha apply by ${author} on ${node}`),
      (text) => ({exit: exitCodes.failed, text}),
    );
    this.#installed = {change, digest, reload};
    return null;
  }

  /** Waits until the installed change is in force on this node. It needs no turn. */
  async awaitInForce(change: string): Promise<Refusal | null> {
    const installed = this.#installed;
    if (installed?.change !== change) {
      return refusal('HA_APPLY_NOT_IN_FORCE', 'its daemon has restarted during the change');
    }
    const {exit, text} = await installed.reload;
    if (exit !== exitCodes.done) return refusal('HA_APPLY_NOT_IN_FORCE', ...text.split('\n'));
    const untilMs = performance.now() + inForceMs;
    // Until this node has heard the others with it, it could not take over from them.
    while (this.#ports.config().digest !== installed.digest || this.#ports.isSkewed()) {
      if (performance.now() > untilMs) {
        return refusal('HA_APPLY_NOT_IN_FORCE', 'it still waits for another node');
      }
      await sleep(pollMs, undefined, {ref: false});
    }
    return null;
  }

  #renew(change: string): Refusal | null {
    if (this.#lock?.change !== change) {
      return refusal('HA_APPLY_BUSY', 'the change took too long, or the daemon has restarted');
    }
    this.#lock = {...this.#lock, untilMs: performance.now() + lockMs};
    return null;
  }

  async #stage(offer: Offer, from: NodeName): Promise<Result<Accepted, StageRefusal>> {
    const unloaded = await loadForCommand(checkCode);
    if (unloaded !== null) return err(refusal('HA_APPLY_INVALID', ...unloaded.split('\n')));
    const {checkStaged, serviceChanges, tryDatabases, tryNewChecks} = checkCode.get();
    const {node, place} = this.#ports;
    const own = this.#files.history;
    await this.#drop();
    const disk = await this.#files.read();
    const marks = targetOf(offer, own);
    const beside = [...marks.keys()].filter((path) => !disk.marks.has(path));
    const held = new Map([...disk.marks, ...(await readMarks(this.#files.tree, beside)).marks]);
    const links = new Set([...held.keys()].filter((path) => this.#files.tree.get(path)?.isLinked));
    const {changes: edits, conflicts} = neededFor(offer, {node, own, held, links});
    if (conflicts.length > 0) return err({...changedHere(conflicts), conflicts});
    const named = [headOf(offer.history)!, ...missedOf(offer, own)].findLast((one) => one.owners);
    const owners = await idsOf(place.conf, marks, new Map(named?.owners));
    if (!owners.ok) return err(refusal('HA_APPLY_INVALID', owners.error));
    const changes = await this.#withNewOwners(edits, marks, owners.value);
    const key = sumsIn(changes.filter(([path]) => path === keyFile));
    const contents: Contents = await fetchContents(this.#ports, from, key, offer.history.contents);
    const history = pruned(offer.history);
    await stageChanges(stageOf(place), changes, contents, owners.value);
    const checked = await checkStaged(this.#ports, {changes, held, marks, contents});
    if (!checked.ok) return checked;
    const reloads = await tryDatabases(this.#ports, checked.value);
    if (!reloads.ok) return reloads;
    await stageMoves(stageOf(place), checked.value.moves);
    const head = headOf(history)!;
    const isKnown = head.id === headOf(own)?.id;
    if (!isKnown) await writeNext(place.state, history);
    const {digest} = checked.value.config;
    this.#staged = {history: isKnown ? own : history, changes, held, digest};
    const isLoaded = this.#files.loaded?.files.digest === disk.digest;
    const isInForce = this.#ports.config().digest === digest && !this.#ports.isProposing();
    // A node takes a generation that reloads have made by itself.
    const isRecorded = isKnown || head.kind === 'reload';
    const isDone = changes.length === 0 && isRecorded && isLoaded && isInForce;
    const gone = serviceChanges(this.#ports, checked.value.config, pathsOf(changes)).filter(
      ({change}) => change === 'removed' || change === 'renamed',
    );
    const failing = await tryNewChecks(this.#ports, checked.value.config);
    return ok({...checked.value, isDone, gone, failing, reloads: reloads.value});
  }

  /** A file that only gets another owner is installed anew too. A link to one stays as it is. */
  async #withNewOwners(
    changes: readonly Change[],
    marks: Marks,
    owners: ReadonlyMap<string, Ids>,
  ): Promise<readonly Change[]> {
    const all = new Map(changes);
    for (const [path, ids] of owners) {
      const found = await lookAt(`${this.#ports.place.conf}/${path}`);
      if (found?.isSymbolicLink() === false && !isSameIds(found, ids))
        all.set(path, marks.get(path)!);
    }
    return [...all].sort(([left], [right]) => (left < right ? -1 : 1));
  }

  /** Returns the paths that somebody has changed since they were staged. */
  async #editedSince(changes: readonly Change[], held: Marks): Promise<readonly string[]> {
    if (changes.length === 0) return [];
    const now = await this.#files.readPaths(changes.map(([path]) => path));
    const edited = changes.filter(([path, mark]) => {
      const found = now.get(path);
      return found !== held.get(path) && (found ?? null) !== mark;
    });
    return pathsOf(edited);
  }

  async #drop(): Promise<void> {
    this.#staged = null;
    await finishStage(stageOf(this.#ports.place));
  }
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
      'changed on this node, and the change would be lost',
      'To see it, type: ha config diff. To overwrite it, add --force',
    ),
    ...lines(
      true,
      'a symbolic link on this node, which would be replaced by a file',
      'Change its target yourself, or put a copy in its place, as "ha apply --force" does',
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
