/**
 * Follows the files of this node, asks the other nodes for theirs, and keeps the alarms about
 * differences. A node whose state has changed asks the others at once, and they ask back.
 */

import {messageOf} from '../../base/common/result.ts';
import {settled} from '../../base/host/faults.ts';
import type {AlarmView} from '../../state/view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {differencesBetween, type Difference} from './differences.ts';
import {isChange} from './marks.ts';
import {answerState, findingsOf, ownState, printOf} from './node-state.ts';
import type {Finding, Heard, NodeFiles, StateAnswer} from './node-state.ts';
import type {OwnFiles} from './own-files.ts';
import {isOff, type ApplyPorts} from './ports.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';

export interface SurveyParts {
  readonly ports: ApplyPorts;
  readonly files: OwnFiles;
  /** The part of this node in a change of `ha apply`. */
  readonly member: {
    readonly claim: {readonly node: NodeName; readonly change: string} | null;
    inTurn(work: () => Promise<void>): Promise<void>;
    tidy(): Promise<void>;
    release(change: string): Promise<void>;
  };
  /** Returns why this node can not take the generation of another node, or null. */
  readonly catchUp: (
    heard: ReadonlyMap<NodeName, Heard>,
    mayFetch: boolean,
  ) => Promise<string | null>;
}

/** The other nodes are asked at least so often, ms. */
const askEveryMs = 60_000;
/** Changes within so many ms are handled together. */
const gatherMs = 100;
/** A difference is reported when it has lasted so long, ms. Files are copied one by one. */
const graceMs = 2_000;
const askMs = 5_000;

export class Survey {
  readonly #parts: SurveyParts;
  #heard: ReadonlyMap<NodeName, Heard> = new Map();
  /** The state of this node and of the others when they were last asked. */
  #asked = {print: '', atMs: -Infinity};
  /** The same, when this node last failed to take a generation. */
  #failed = {print: '', atMs: -Infinity};
  #findings: readonly (Finding & {readonly sinceMs: number; readonly isShown: boolean})[] = [];
  #timer: NodeJS.Timeout | null = null;
  #dueMs = Infinity;
  #looking: Promise<void> | null = null;
  #isWanted = false;
  #closed = false;

  constructor(parts: SurveyParts) {
    this.#parts = parts;
  }

  get own(): NodeFiles {
    const {ports, files, member} = this.#parts;
    return ownState(ports, files, member.claim?.change ?? null);
  }

  begin(): void {
    this.#parts.ports.watch().listen(() => this.#start(true));
    this.soon();
  }

  /** Call this when something may have changed, here or on another node. */
  soon(): void {
    this.#asked = {print: '', atMs: -Infinity};
    this.#later(gatherMs);
  }

  /** Call this when a change has put the same files in force on all nodes. */
  forgetFiles(): void {
    this.#findings = this.#findings.filter(({code}) => code !== 'FILES_DIFFER');
    this.#parts.ports.changed();
  }

  answer(peer: NodeName, seen: string, known: readonly string[]): StateAnswer {
    const before = this.#heard.get(peer);
    if (typeof before !== 'object' || printOf(before) !== seen) this.soon();
    return answerState(this.own, this.#parts.files, known);
  }

  alarms(): readonly AlarmView[] {
    const shown = this.#findings.filter(({isShown}) => isShown);
    return shown.map(({sinceMs, code, severity, text, remedies}) => ({
      code,
      severity,
      text,
      remedies,
      ageMs: performance.now() - sinceMs,
    }));
  }

  /** Compares this node's files with a node's last answer. Null if either is not known. */
  differencesFrom(node: NodeName): readonly Difference[] | null {
    const [heard, {disk}] = [this.#heard.get(node), this.#parts.files];
    if (typeof heard !== 'object' || heard.disk === null || disk === null) return null;
    return heard.disk === disk.digest ? [] : differencesBetween(heard.marks, disk.marks);
  }

  /** Asks all nodes that are not off. */
  async askAll(isFresh = false): Promise<ReadonlyMap<NodeName, Heard>> {
    const asking = [...this.#parts.ports.peers()].map(
      async ([node, state]) =>
        [node, isOff(state) ? 'silent' : await this.#ask(node, isFresh)] as const,
    );
    this.#heard = new Map(await Promise.all(asking));
    return this.#heard;
  }

  close(): void {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  #later(afterMs: number): void {
    const dueMs = performance.now() + afterMs;
    if (this.#closed || dueMs >= this.#dueMs) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#dueMs = dueMs;
    this.#timer = setTimeout(() => {
      this.#dueMs = Infinity;
      this.#start(false);
    }, afterMs).unref();
  }

  #start(isListed: boolean): void {
    this.#isWanted = this.#looking !== null;
    this.#looking ??= this.#lookSafely(isListed);
  }

  async #lookSafely(isListed: boolean): Promise<void> {
    await settled(
      'comparing the files with the other nodes',
      () => this.#look(isListed),
      () => undefined,
    );
    this.#looking = null;
    if (this.#isWanted) this.#later(gatherMs);
  }

  async #look(isListed: boolean): Promise<void> {
    const {ports, files, member} = this.#parts;
    await member.inTurn(() => member.tidy());
    if (member.claim !== null) return this.#watchLock();
    await member.inTurn(async () => {
      // The finding says so if the files can not be read.
      const disk = await files.read(isListed).catch(() => null);
      if (disk !== null) await files.readScripts(disk).catch(() => undefined);
    });
    const print = (): string => `${printOf(this.own)} ${JSON.stringify([...ports.peers()])}`;
    const isOpen = [...ports.peers()].some(
      ([node, state]) => state === 'alive' && this.#heard.get(node) === 'silent',
    );
    const atMs = performance.now();
    if (isOpen || this.#asked.print !== print() || atMs - this.#asked.atMs > askEveryMs) {
      this.#asked = {print: print(), atMs};
      const heard = await this.askAll();
      const before = print();
      if (!this.#closed) await member.inTurn(() => this.#catchUp(heard));
      if (before !== print()) return this.soon();
    }
    this.#judge();
  }

  /** Ends the lock if the node that leads the change has restarted. */
  async #watchLock(): Promise<void> {
    const {ports, member} = this.#parts;
    const {node, change} = member.claim!;
    this.#later(graceMs);
    if (node === ports.node) return;
    const heard = await this.#ask(node);
    if (heard === 'silent' || heard.leads === change) return;
    await member.inTurn(() => member.release(change));
    this.soon();
  }

  async #catchUp(heard: ReadonlyMap<NodeName, Heard>): Promise<void> {
    const heads = [...heard.values()].map((one) => (typeof one === 'string' ? '' : one.head?.id));
    const print = `${this.own.disk} ${heads.join()}`;
    const atMs = performance.now();
    const mayFetch = print !== this.#failed.print || atMs - this.#failed.atMs > askEveryMs;
    const fault = await this.#parts.catchUp(heard, mayFetch).catch((error: unknown) => {
      // A peer or the disk has failed. Ask again at the next look.
      this.#asked = {print: '', atMs};
      return `the history of the configuration is not up to date: ${messageOf(error)}`;
    });
    if (fault === null) return;
    if (print !== this.#failed.print) this.#parts.ports.warn(fault);
    this.#failed = {print, atMs: this.#asked.print === '' ? -Infinity : atMs};
  }

  #judge(): void {
    const nowMs = performance.now();
    const before = JSON.stringify(this.#findings);
    this.#findings = findingsOf({...this.#parts, heard: this.#heard}).map((finding) => {
      const sinceMs = this.#findings.find(({code}) => code === finding.code)?.sinceMs ?? nowMs;
      return {...finding, sinceMs, isShown: nowMs - sinceMs >= graceMs};
    });
    if (this.#findings.some(({isShown}) => !isShown)) this.#later(graceMs);
    if (before !== JSON.stringify(this.#findings)) this.#parts.ports.changed();
  }

  async #ask(node: NodeName, isFresh = false): Promise<Heard> {
    const {ports, files} = this.#parts;
    const {own} = this;
    const [marks, scripts] = [files.disk?.marks ?? new Map<string, string>(), files.scripts];
    const known = [own.disk ?? '', own.outside];
    const question = {op: 'files-state', seen: printOf(own), known, isFresh} as const;
    const {exit, data} = await askPeer(ports, node, question, {deadline: Deadline.in(askMs)});
    const answer = data as StateAnswer | null;
    if (exit !== exitCodes.done || answer === null || answer.marks?.every(isChange) === false) {
      return 'silent';
    }
    return {
      ...answer,
      marks: new Map(answer.marks ?? marks),
      scripts: new Map(answer.scripts ?? scripts),
    };
  }
}
