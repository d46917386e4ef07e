/** The receiving side of a copied folder: it records each transfer, and answers for the folder. */

import {mkdir, stat, statfs} from 'node:fs/promises';
import {dirname} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {unreachable} from '../../../../base/common/assert.ts';
import {keptFolderOf, type FolderStep} from '../../../../base/common/folder-step.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import type {Room} from '../../../../base/common/overwrite.ts';
import {bytesOf, namesOf} from '../../kept.ts';
import {changedIn, homeOf, look, placeOf} from './inspect.ts';
import {newestIn, sinceMsOf} from './restored.ts';
import {keyOf, openForMs, type FolderCopy, type FolderPorts, type FolderSeen} from './ports.ts';

type Step<Kind> = Extract<FolderStep, {readonly kind: Kind}>;

/** The clock by which a kernel stamps files may lag this many ms behind the real one. */
const tickMs = 12;
/** With this many kept directories beside a replica, there is no room for another. */
const keptMax = 100;

export class FolderReceiver {
  readonly #ports: FolderPorts;
  /** For each resource, the time from which the last search has found the newest entries. */
  readonly #newestSinceMs = new Map<string, number>();

  constructor(ports: FolderPorts) {
    this.#ports = ports;
  }

  /** Returns the data of the answer. Rejects if the step could not be recorded. */
  async take(copy: FolderCopy, sender: NodeName, step: FolderStep): Promise<unknown> {
    const {records, status} = this.#ports;
    const key = keyOf(copy);
    switch (step.kind) {
      case 'look':
        return this.#look(copy, sender, step);
      case 'room':
        return roomFor(copy, step.dst);
      case 'open':
      case 'close':
        await this.#noteTransfer(copy, step);
        return null;
      case 'refused': {
        const isNews = status.refusalOf(key) === undefined;
        status.noteFault(key, step.text, 'foreign-data');
        if (isNews) this.#ports.recheck(copy.service.name);
        return null;
      }
      case 'last':
        await records.change(key, ({due}) => ({due: Math.max(due, step.epoch)}));
        return null;
      case 'ran': {
        const {ran, end} = await records.of(key);
        return {ran, end};
      }
      default:
        return unreachable(step);
    }
  }

  /** Call this after a complete transfer. */
  async received(copy: FolderCopy): Promise<void> {
    const {records} = this.#ports;
    if ((await records.of(keyOf(copy))).isOwn !== true) return;
    await records.change(keyOf(copy), () => ({isOwn: false}));
  }

  async #look(copy: FolderCopy, sender: NodeName, step: Step<'look'>): Promise<FolderSeen> {
    const {records, state, closing} = this.#ports;
    const place = await placeOf(step.dst);
    const record = await records.folder(keyOf(copy), place);
    const former = record === undefined ? await this.#former(copy, sender, place) : null;
    const sinceMs = record?.cleanMs ?? former?.cleanMs ?? Infinity;
    const limits = {deadlineMs: copy.resource.runMs, signal: closing};
    const search = {folder: step.dst, names: step.names, scratch: state, ...limits};
    const [changed, newest] = await Promise.all([
      // A time in the future means that the clock was set back, and would hide changes.
      sinceMs > Date.now() + openForMs ? null : changedIn({...search, sinceMs}),
      newestIn({...search, sinceMs: this.#newestSinceMs.get(keyOf(copy)) ?? 0}),
    ]);
    this.#newestSinceMs.set(keyOf(copy), sinceMsOf(newest));
    const {from = null, isKeeping = false} = record ?? {};
    return {from, changed, formerAgeMs: former?.ageMs ?? null, newest, isKeeping};
  }

  /** The last transfer with `sender`, if none was recorded since the upgrade from version 0.2. */
  async #former(
    copy: FolderCopy,
    sender: NodeName,
    place: string | null,
  ): Promise<{readonly cleanMs: number; readonly ageMs: number} | null> {
    const {records, status, wallMs} = this.#ports;
    const last = status.lastWith(keyOf(copy), sender);
    if (last === null || (await records.of(keyOf(copy))).folders.length > 0) return null;
    if (last.isSent && !(await isHome(copy, place))) return null;
    return {cleanMs: last.isSent ? last.begunMs : last.endedMs, ageMs: wallMs() - last.begunMs};
  }

  async #noteTransfer(copy: FolderCopy, step: Step<'open' | 'close'>): Promise<void> {
    const {records} = this.#ports;
    const key = keyOf(copy);
    const place = await placeOf(step.dst);
    if (place === null) return;
    const folder = {place, from: step.round};
    if (step.kind === 'open') {
      // The directories above the kept files do not have the permissions of the originals.
      if (step.keeps === true) await mkdir(keptFolderOf(step.dst), {recursive: true, mode: 0o700});
      const keeping = step.keeps === true && {isKeeping: true};
      return records.changeFolder(key, {...folder, ...keeping, cleanMs: Date.now() + openForMs});
    }
    const {rounds, whole} = step;
    const got = rounds.length === 0 ? {} : {rounds, whole, isKeeping: false};
    await records.changeFolder(key, {...folder, ...got, cleanMs: Date.now() + 1});
    // Whatever is written after the answer must be stamped later than `cleanMs`.
    await sleep(tickMs);
  }
}

/**
 * Measures the room for the files that a transfer replaces in `dst`. Within one file system they
 * are only renamed. Otherwise there must be room for all of `dst`. Returns null if they cannot be
 * kept, or if this node's status would not show them because its own `dst` is another one.
 */
async function roomFor({resource}: FolderCopy, dst: string): Promise<Room | null> {
  const folder = keptFolderOf(dst);
  if (folder !== keptFolderOf(resource.dst) || (await namesOf(folder)).length >= keptMax)
    return null;
  const found = await look(`room ${folder}`, async () => {
    const near = await stat(folder).then(
      () => folder,
      () => dirname(folder),
    );
    const {bavail, bsize} = await statfs(near);
    return {freeBytes: bavail * bsize, isSame: (await stat(near)).dev === (await stat(dst)).dev};
  });
  if (found === null) return null;
  const neededBytes = found.isSame ? 0 : await bytesOf(dst, resource.runMs);
  return neededBytes === null ? null : {neededBytes, freeBytes: found.freeBytes};
}

/** True if the folder at `place` is the one that the service uses on this node. */
async function isHome({resource}: FolderCopy, place: string | null): Promise<boolean> {
  const home = homeOf(resource);
  return home !== null && place !== null && (await placeOf(home)) === place;
}
