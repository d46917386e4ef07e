/** The receiving side of a copied folder: it records each transfer, and answers for the folder. */

import {setTimeout as sleep} from 'node:timers/promises';
import {unreachable} from '../../../../base/common/assert.ts';
import type {FolderStep} from '../../../../base/common/folder-step.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {changedIn, homeOf, placeOf} from './inspect.ts';
import {keyOf, openForMs, type FolderCopy, type FolderPorts, type FolderSeen} from './ports.ts';

type Step<Kind> = Extract<FolderStep, {readonly kind: Kind}>;

/** The clock by which a kernel stamps files may lag this many ms behind the real one. */
const tickMs = 12;

export class FolderReceiver {
  readonly #ports: FolderPorts;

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
    const search = {folder: step.dst, names: step.names, sinceMs, scratch: state};
    // A time in the future means that the clock was set back, and would hide changes.
    const changed =
      sinceMs > Date.now() + openForMs
        ? null
        : await changedIn({...search, deadlineMs: copy.resource.runMs, signal: closing});
    return {from: record?.from ?? null, changed, formerAgeMs: former?.ageMs ?? null};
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
      return records.changeFolder(key, {...folder, cleanMs: Date.now() + openForMs});
    }
    const {rounds, whole} = step;
    const got = rounds.length === 0 ? {} : {rounds, whole};
    await records.changeFolder(key, {...folder, ...got, cleanMs: Date.now() + 1});
    // Whatever is written after the answer must be stamped later than `cleanMs`.
    await sleep(tickMs);
  }
}

/** True if the folder at `place` is the one that the service uses on this node. */
async function isHome({resource}: FolderCopy, place: string | null): Promise<boolean> {
  const home = homeOf(resource);
  return home !== null && place !== null && (await placeOf(home)) === place;
}
