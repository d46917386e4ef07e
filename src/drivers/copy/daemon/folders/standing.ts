/** Says what the folder on this node has of the service's data. It asks no other node. */

import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {scheduledReadiness, senderOf, withoutSender} from '../../scheduled.ts';
import type {Held, Scheduled} from '../../scheduled.ts';
import type {LastRun} from '../../../../base/common/copy-readiness.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import type {Readiness} from '../../../../base/common/readiness.ts';
import {notMounted} from '../copy-mounts.ts';
import {changedIn, homeOf, namesIn, placeOf} from './inspect.ts';
import {keyOf, type FolderCopy, type FolderPorts} from './ports.ts';
import type {FolderRecord} from './records.ts';

interface Home {
  readonly path: string;
  readonly folder: FolderRecord | undefined;
}

/** A folder that may lack writes, and the time of its data, or null if that is not known. */
interface Missed {
  readonly path: string;
  readonly asOfMs: number | null;
}

/** How long after a transfer its sender may take to say how old the data is, ms. */
const toldMsMax = 5_000;
const lookMs = 20;

export class FolderStanding {
  readonly #ports: FolderPorts;
  /** A folder is searched once after the service has left it, not at each check. */
  readonly #searched = new Map<string, {readonly about: string; readonly has: Promise<boolean>}>();

  constructor(ports: FolderPorts) {
    this.#ports = ports;
  }

  async ready(copy: FolderCopy): Promise<Readiness> {
    const asked = this.scheduled(copy);
    const run = senderOf(asked);
    if (run === null) return withoutSender(asked);
    const home = await this.#homeOf(copy);
    if (home === null) return {word: 'n/a', detail: 'the service does not run on this replica'};
    const away = await notMounted(copy.resource);
    if (away !== null) return {word: 'unknown', detail: `its replica cannot be inspected: ${away}`};
    return scheduledReadiness(asked, run, await this.#held(copy, home, run));
  }

  /** The node that ran the service last, if its data has never arrived here whole. Else null. */
  async neverFrom(copy: FolderCopy): Promise<NodeName | null> {
    const from = senderOf(this.scheduled(copy))?.node ?? null;
    const home = from === null ? null : await this.#homeOf(copy);
    return from === null || home === null || (await this.#isWhole(copy, home, from)) ? null : from;
  }

  /** The node that ran the service last, if this folder has changes that it lacks. Else null. */
  async divergedFrom(copy: FolderCopy): Promise<NodeName | null> {
    const from = senderOf(this.scheduled(copy))?.node ?? null;
    const home = from === null ? null : await this.#homeOf(copy);
    return home !== null && (await this.#isDiverged(copy, home)) ? from : null;
  }

  /** Returns null unless the folder may lack the last writes of the service's last run. */
  async missed(copy: FolderCopy): Promise<Missed | null> {
    const home = await this.#homeOf(copy);
    if (home === null) return null;
    const run = senderOf(this.scheduled(copy));
    if (run === null) return this.#missedBefore(copy, home);
    if ((home.folder?.whole ?? 0) >= run.epoch) return null;
    const held = await this.#held(copy, home, run);
    return {path: home.path, asOfMs: held.kind === 'whole' ? held.asOfMs : null};
  }

  /**
   * A start that was refused here still makes this node the last writer if it had already promoted
   * a mirrored disk. The folder is then still the replica that the last scheduled transfer left.
   */
  async #missedBefore(copy: FolderCopy, {path, folder}: Home): Promise<Missed | null> {
    const {records, node, lastRun} = this.#ports;
    if (lastRun(copy.service.name)?.node !== node || folder?.whole !== 0) return null;
    const {isOwn} = await records.of(keyOf(copy));
    return isOwn === true ? null : {path, asOfMs: folder.cleanMs};
  }

  scheduled({service, resource}: FolderCopy): Scheduled {
    return {host: this.#ports, resource, context: {service}};
  }

  /** Null if the transfers go to another place than the one that the service uses. */
  async #homeOf(copy: FolderCopy): Promise<Home | null> {
    const path = homeOf(copy.resource);
    if (path === null) return null;
    const folder = await this.#ports.records.folder(keyOf(copy), await placeOf(path));
    return folder === undefined && path !== join(copy.resource.dst, '.') ? null : {path, folder};
  }

  async #isWhole(copy: FolderCopy, {folder}: Home, from: NodeName): Promise<boolean> {
    const {records, status} = this.#ports;
    const {isOwn, folders} = await records.of(keyOf(copy));
    if (isOwn === true || (folder?.rounds.length ?? 0) > 0) return true;
    // Version 0.2 has recorded only the times of its transfers.
    const hasRounds = folders.some(({rounds}) => rounds.length > 0);
    return !hasRounds && status.lastWith(keyOf(copy), from) !== null;
  }

  async #held(copy: FolderCopy, home: Home, run: LastRun): Promise<Held> {
    const {records, status} = this.#ports;
    const key = keyOf(copy);
    const {isOwn} = await records.of(key);
    if (await this.#isDiverged(copy, home)) return {kind: 'diverged'};
    if (!(await this.#isWhole(copy, home, run.node))) return {kind: 'never-whole'};
    // Between the end of a first transfer and its sender's word, "unknown" would refuse a move.
    const isRecent = (): boolean => Math.abs(Date.now() - (home.folder?.cleanMs ?? 0)) < toldMsMax;
    const isUntold = (): boolean => isOwn !== true && status.lastWith(key, run.node) === null;
    while (isUntold() && isRecent()) await sleep(lookMs);
    const asOfMs = status.lastWith(key, run.node)?.begunMs ?? null;
    return {kind: 'whole', asOfMs, final: home.folder?.whole ?? null};
  }

  async #isDiverged(copy: FolderCopy, home: Home): Promise<boolean> {
    const {records, status} = this.#ports;
    if (status.refusalOf(keyOf(copy)) === 'foreign-data') return true;
    const {isOwn, end, ran} = await records.of(keyOf(copy));
    return isOwn === true && end !== 'sent' && this.#hasUnsent(copy, home, ran);
  }

  #hasUnsent(copy: FolderCopy, {path, folder}: Home, ran: number): Promise<boolean> {
    if (folder === undefined) return Promise.resolve(true);
    const {state: scratch, closing: signal} = this.#ports;
    const about = `${ran} ${folder.cleanMs}`;
    const known = this.#searched.get(keyOf(copy));
    if (known?.about === about) return known.has;
    const search = {
      folder: path,
      names: namesIn(copy.resource),
      sinceMs: folder.cleanMs,
      scratch,
      signal,
    };
    const has = changedIn({...search, deadlineMs: copy.resource.runMs}).then(
      (changed) => changed?.length !== 0,
      () => true,
    );
    this.#searched.set(keyOf(copy), {about, has});
    return has;
  }
}
