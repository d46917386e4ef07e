/**
 * The sending side of a copied folder. A transfer deletes or overwrites a file on the receiver only
 * if that file came from this source, or from one whose data this source has received. That needs:
 * - The receiver's folder was last written by a round that this source has sent or received.
 * - The file has not changed on the receiver since then.
 *
 * A transfer that only adds files needs neither. If the source has gone back in time, the receiver's
 * files came from it, but exist nowhere else now (restored.ts).
 */

import {createHash} from 'node:crypto';
import {isDisasterNode} from '../../../../config/times/sites.ts';
import {isWithin} from '../../../kit/mount-table.ts';
import {printable} from '../../../../base/host/output.ts';
import type {RsyncResource} from '../../rsync/type.ts';
import {anyText, fits, list, number, object} from '../../../../base/common/fields.ts';
import type {CopyOutcome, Replaced} from '../../copier.ts';
import type {DriverContext} from '../../../../failover/types.ts';
import type {CopyRefusal} from '../../../../base/common/copy-view.ts';
import {exitCodes} from '../../../../base/common/exit-codes.ts';
import {
  hasRound,
  keptFolderOf,
  sourceOf,
  withRound,
  type FolderStep,
} from '../../../../base/common/folder-step.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import type {Room} from '../../../../base/common/overwrite.ts';
import {err, ok, type Result} from '../../../../base/common/result.ts';
import {sourceAway} from '../copy-mounts.ts';
import {homeOf, lookAtSource, namesIn, placeOf} from './inspect.ts';
import {keyOf, openEveryMs, type FolderCopy, type FolderPorts, type FolderSeen} from './ports.ts';
import type {Stamp} from './ports.ts';
import {olderInSource, stampsMax, undoesAny} from './restored.ts';

export interface Round {
  readonly name: string;
  readonly begunMs: number;
  /** The rounds that the source contains, including this one. */
  readonly rounds: readonly string[];
  /** The identity of the source folder, if there is just one. */
  readonly place: string | null;
  readonly isEmpty: boolean;
}

export interface Transfer {
  readonly copy: FolderCopy;
  readonly node: NodeName | null;
  readonly round: Round;
  readonly context: DriverContext;
}

/** Why a transfer does not begin. Without a refusal, something has failed. */
export interface Hindrance {
  readonly text: string;
  readonly exit: number;
  readonly refusal?: CopyRefusal;
}

/** What a transfer would destroy that may exist nowhere else. */
export interface Foreign {
  readonly why: string;
  readonly files: Replaced;
  /**
   * The room for keeping these files, if they came from the source. Otherwise it is null, because
   * only an operator can tell which side has the right data.
   */
  readonly room: Room | null;
}

/** Two nodes mean the same transfer if their ages for it differ by less than this, ms. */
const sameAgeMs = 10_000;
const namesMax = 3;

export class FolderSender {
  readonly #ports: FolderPorts;

  constructor(ports: FolderPorts) {
    this.#ports = ports;
  }

  /** Begins a round, or says why the source is not there. */
  async begin(copy: FolderCopy): Promise<Result<Round, string>> {
    const {records, node} = this.#ports;
    const key = keyOf(copy);
    const begunMs = Date.now() + 1;
    const away = await sourceAway(copy);
    if (away !== null) return err(away);
    const hash = createHash('sha256').update(await this.#holderOf(copy));
    let isEmpty = true;
    for (const path of copy.resource.src) {
      const facts = await lookAtSource(path);
      if (facts === null) return err(`${path} does not exist on ${node}, or does not answer`);
      hash.update(` ${facts.storage}`);
      isEmpty &&= facts.isEmpty;
    }
    const roundMs = Math.max(begunMs, (await records.of(key)).roundMs + 1);
    await records.change(key, () => ({roundMs}));
    const name = `${hash.digest('hex').slice(0, 16)}:${roundMs}`;
    const home = homeOf(copy.resource);
    const place = home === null ? null : await placeOf(home);
    const rounds = withRound((await records.folder(key, place))?.rounds ?? [], name);
    return ok({name, begunMs, rounds, place, isEmpty});
  }

  /**
   * Returns what the transfer would destroy that may exist nowhere else, or null. `replaced` asks
   * rsync, which is only needed if the receiver's answer leaves a doubt.
   */
  async foreign(
    transfer: Transfer,
    replaced: () => Promise<Replaced | string>,
  ): Promise<Result<Foreign | null, Hindrance>> {
    const {copy, node, context} = transfer;
    const {dst} = copy.resource;
    const step = {kind: 'look', dst, names: namesIn(copy.resource)} as const;
    const {exit, text, data} = await this.#ports.tell(copy, node, step, context.signal);
    if (exit !== exitCodes.done) return err({exit: exitCodes.unsafe, text});
    const seen = readSeen(data);
    const doubt = this.#doubt(transfer, seen);
    const older = await olderInSource(copy.resource, seen.newest);
    const mayBeRestored = older.length > 0 || seen.isKeeping;
    if (doubt === null && seen.changed?.length === 0 && !mayBeRestored) return ok(null);
    const found = await replaced();
    if (typeof found === 'string') return err({exit: exitCodes.failed, text: found});
    const changed = doubt === null && seen.changed !== null ? new Set(seen.changed) : null;
    const names = found.names.filter((name) => changed?.has(name) ?? true);
    const {isCut} = found;
    if (names.length > 0 || (isCut && changed?.size !== 0)) {
      const why = doubt ?? 'they were written there, after the last transfer';
      return ok({why, files: {names, isCut}, room: null});
    }
    const isRestored =
      isCut || seen.isKeeping || (await undoesAny(copy.resource, older, found.names));
    return ok(isRestored ? await this.#newerThanSource(transfer, found) : null);
  }

  async #newerThanSource({copy, node, context}: Transfer, files: Replaced): Promise<Foreign> {
    const {dst} = copy.resource;
    const {data} = await this.#ports.tell(copy, node, {kind: 'room', dst}, context.signal);
    const why =
      `the source on ${this.#ports.node} is older, as after a restore, and there is no room to ` +
      `keep them in ${keptFolderOf(dst)}`;
    return {why, files, room: isRoom(data) ? data : null};
  }

  /** Describes the refusal, and lets the receiver show it too. */
  async refuse({copy, node, context}: Transfer, {why, files}: Foreign): Promise<Hindrance> {
    const {service, resource} = copy;
    const names = files.names.slice(0, namesMax).map((name) => printable(name, 80));
    const more = files.isCut || files.names.length > namesMax ? ['...'] : [];
    const text =
      `files in ${resource.dst} on ${node ?? this.#ports.node} would be deleted or overwritten ` +
      `(${[...names, ...more].join(', ')}), but ${why}. Nothing was changed. To list them: ` +
      `ha sync resync ${service.name} --rid ${resource.rid} --dry-run --node ${this.#ports.node}`;
    if (node !== null) {
      const step = {kind: 'refused', text: printable(text, 1_000)} as const;
      await this.#ports.tell(copy, node, step, context.signal);
    }
    return {exit: exitCodes.unsafe, text, refusal: 'foreign-data'};
  }

  /**
   * Runs a transfer, and has both ends record it. `whole` is the epoch of the service if nothing
   * will be written after this transfer, otherwise 0. With `keeps`, it keeps the replaced files.
   */
  async send(
    {copy, node, round, context}: Transfer,
    {whole, keeps}: {readonly whole: number; readonly keeps: boolean},
    work: (resource: RsyncResource) => Promise<CopyOutcome>,
  ): Promise<CopyOutcome> {
    const {tell, records, closing} = this.#ports;
    const about = {dst: copy.resource.dst, round: round.name};
    const fault = async (step: FolderStep): Promise<string | null> => {
      const {exit, text} = await tell(copy, node, step, context.signal);
      return exit === exitCodes.done ? null : text;
    };
    const open = (): Promise<string | null> =>
      fault({kind: 'open', ...about, ...(keeps && {keeps})});
    let opening = open();
    const unopened = await opening;
    if (unopened !== null) return {kind: 'failed', detail: unopened, durationMs: 0};
    const timer = setInterval(() => void (opening = open()), openEveryMs);
    const kept = `${keptFolderOf(about.dst)}/${new Date(round.begunMs).toISOString()}`;
    const how = keeps ? keepingIn(copy.resource, kept) : copy.resource;
    if (keeps) context.log(`the source is older than the replica, whose files are kept in ${kept}`);
    const outcome = await work(how).finally(() => clearInterval(timer));
    await opening;
    if (outcome.kind === 'unknown') {
      // rsync was killed, and its other half may still write for a moment. A stop may be waiting.
      void tell(copy, node, {kind: 'open', ...about}, closing);
      return outcome;
    }
    const isDone = outcome.kind === 'done';
    const rounds = isDone ? round.rounds : [];
    const unclosed = await fault({kind: 'close', ...about, rounds, whole});
    if (!isDone) return outcome;
    if (unclosed !== null) return {...outcome, kind: 'failed', detail: unclosed};
    // The source now equals this round, except for what has changed since it began. So the
    // receiver may write to it when the service has moved there.
    const {place, name: from, begunMs: cleanMs} = round;
    if (node !== null && place !== null) {
      await records.changeFolder(keyOf(copy), {place, from, cleanMs, rounds});
    }
    return outcome;
  }

  /**
   * Names who has the source. A file system that moves with the service is the same source on each
   * node of a site. Any other belongs to this node, even if the nodes are clones of one disk image.
   */
  async #holderOf({service, resource}: FolderCopy): Promise<string> {
    const moves = (path: string): boolean =>
      service.resources.some((one) => {
        if (one.disabled || one.standby) return false;
        return one.type === 'fs' && one.fsType !== 'bind' && isWithin(path, one.mountPoint);
      });
    if (resource.targets.includes('nodes') || !resource.src.every(moves)) {
      return this.#ports.records.id();
    }
    return isDisasterNode(service, this.#ports.node) ? 'drpnodes' : 'nodes';
  }

  /** Returns why the receiver's files as a whole may not be from this source, or null. */
  #doubt({copy, node, round}: Transfer, {from, changed, formerAgeMs}: FolderSeen): string | null {
    const {status, wallMs, node: own} = this.#ports;
    if (round.isEmpty) return 'the source is empty';
    if (from !== null) {
      if (sourceOf(from) !== sourceOf(round.name) && !hasRound(round.rounds, from)) {
        return `they came from a source whose data ${own} has not received`;
      }
    } else {
      const last = status.lastWith(keyOf(copy), node ?? own);
      const ageMs = last === null ? Infinity : wallMs() - last.begunMs;
      if (formerAgeMs === null || Math.abs(ageMs - formerAgeMs) > sameAgeMs) {
        return `nothing shows that they came from ${own}`;
      }
    }
    return changed === null ? 'too much may have changed there since the last transfer' : null;
  }
}

/** Returns the resource with options that move each deleted or replaced file into `folder`. */
function keepingIn(resource: RsyncResource, folder: string): RsyncResource {
  return {...resource, options: [...resource.options, '--backup', `--backup-dir=${folder}`]};
}

const isRoom = fits<Room>(object({neededBytes: number, freeBytes: number}));
const areStamps = fits<readonly Stamp[]>(list(object({name: anyText, ms: number})));

/** What is not understood counts as unknown. */
function readSeen(data: unknown): FolderSeen {
  const {from, changed, formerAgeMs, newest, isKeeping} = (data ?? {}) as Record<string, unknown>;
  return {
    from: typeof from === 'string' ? from : null,
    changed: Array.isArray(changed) ? changed.map(String) : null,
    formerAgeMs: typeof formerAgeMs === 'number' ? formerAgeMs : null,
    newest: areStamps(newest) ? newest.slice(0, stampsMax) : [],
    isKeeping: isKeeping === true,
  };
}
