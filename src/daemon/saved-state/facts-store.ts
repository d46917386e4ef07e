/**
 * Stores the state that must survive a restart of the daemon, as a snapshot plus a change log.
 *
 * A change appends one line to the log, so its cost does not grow with the number of services. When
 * the log gets long, or after a failed write, the snapshot is replaced atomically and a new log is
 * begun.
 *
 * The new log is always created before its snapshot. So a crash can not leave a snapshot without a
 * log: a missing log means that somebody deleted it.
 */

import {constants} from 'node:fs';
import {copyFile, readdir, readFile, unlink, type FileHandle} from 'node:fs/promises';
import {join} from 'node:path';
import {err, messageOf, ok, type HaError, type Result} from '../../base/common/result.ts';
import {storageError} from '../../journal/io/storage-error.ts';
import type {NodeFacts, ServiceFacts} from '../../state/saved-state.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {openNew, syncDirectory} from '../../base/host/durable-file.ts';
import {formatFacts, parseFacts} from './facts-format.ts';
import type {BothClocks, FactsSnapshot, ReadOptions, StoredFacts} from './facts-format.ts';
import {applyLog, formatChange, type FactsChange} from './facts-log.ts';
import {changeOfDirectives} from './saved-directives.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

export const factsFileName = 'facts.json';
/**
 * Maximum length of a file that is read. This is enough for 2,000 services with their settings,
 * which are saved if they are removed while they run. A longer file is not of this program.
 */
const factsBytesMax = 64 * 1_024 * 1_024;
/**
 * Once the log is longer than this, the next write creates a new snapshot. The limit is reached
 * after about 3,000 changes.
 */
const logBytesMax = 1_024 * 1_024;

/**
 * The name of a log contains the number of its snapshot, so that the log is never used with another
 * snapshot.
 */
export function logFileName(generation: number): string {
  return `facts-${String(generation).padStart(12, '0')}.log`;
}

/** The result of reading the saved state when the daemon starts. */
export type FactsReading =
  | {readonly kind: 'missing'}
  | {readonly kind: 'read'; readonly facts: StoredFacts; readonly generation: number}
  /**
   * The file is damaged, so no service may start automatically until an operator has checked where
   * it runs. `generation` is the snapshot's number, or 0 if that is unreadable.
   */
  | {readonly kind: 'corrupt'; readonly error: HaError; readonly generation: number}
  /** The file belongs to another cluster or node, or can not be read. The daemon must not start. */
  | {readonly kind: 'refused'; readonly error: HaError};

/**
 * Reads the snapshot and its log. If either is damaged, makes a copy of both, because the next
 * write may replace them.
 */
export async function readFacts(
  directory: string,
  expected: {readonly cluster: string; readonly node: string} & ReadOptions,
): Promise<FactsReading> {
  const path = join(directory, factsFileName);
  const file = await readWhole(path);
  if (file === null) return {kind: 'missing'};
  if ('code' in file) return {kind: 'refused', error: file};
  const parsed = file.ok ? parseFacts(file.value, expected) : file;
  if (!parsed.ok) {
    // The numbering begins again, so a later snapshot would replace these logs.
    const paths = [path, ...(await logsIn(directory))];
    return corrupt(paths, parsed.error, {generation: 0, ...expected});
  }
  const {cluster, node} = parsed.value.facts;
  if (cluster === expected.cluster && node === expected.node) {
    return withLog(directory, parsed.value, expected);
  }
  const message =
    `${path} belongs to node ${node} of cluster ${cluster}, but this is node ` +
    `${expected.node} of cluster ${expected.cluster}`;
  const hint = `Give this daemon its own directory with --state, or remove ${path} if it is stale.`;
  return {kind: 'refused', error: {code: 'HA_STATE_FOREIGN', message, hint}};
}

async function logsIn(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory).catch(() => []);
  return names.filter((name) => /^facts-\d+\.log$/.test(name)).map((name) => join(directory, name));
}

async function withLog(
  directory: string,
  snapshot: FactsSnapshot,
  options: ReadOptions,
): Promise<FactsReading> {
  const {generation} = snapshot;
  const path = join(directory, factsFileName);
  const logPath = join(directory, logFileName(generation));
  const log = await readWhole(logPath);
  const origin = {generation, ...options};
  if (log === null) return corrupt([path], `its log ${logPath} is missing`, origin);
  if ('code' in log) return {kind: 'refused', error: log};
  const applied = log.ok ? applyLog(snapshot, log.value, options) : log;
  if (!applied.ok) return corrupt([path, logPath], applied.error, origin);
  return {kind: 'read', facts: applied.value, generation};
}

/**
 * Reads a file. The result is one of these:
 * - the text
 * - an error message: the file is too long, so it counts as damaged
 * - null: the file does not exist
 * - an `HaError`: the file can not be read
 */
async function readWhole(path: string): Promise<Result<string, string> | null | HaError> {
  try {
    const bytes = await readFile(path);
    if (bytes.length <= factsBytesMax) return ok(bytes.toString('utf8'));
    return err(`${path} is too large for a state file (${bytes.length} bytes)`);
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'ENOENT') return null;
    return storageError('read', path, cause);
  }
}

/** The hint for the operator when the saved state is lost. */
export const unfreezeHint = 'Check which services run on each node, then run: ha unfreeze SERVICE';

async function corrupt(
  paths: readonly string[],
  why: string,
  {generation, wallMs}: {readonly generation: number} & BothClocks,
): Promise<FactsReading> {
  const kept: string[] = [];
  for (const path of paths) kept.push(await copyAside(path, wallMs));
  const [path = ''] = paths;
  const message = `${path} is damaged: ${why} (${kept.join('; ')}). Every service starts frozen`;
  const error = {code: 'HA_STATE_CORRUPT', message, hint: unfreezeHint} as const;
  return {kind: 'corrupt', error, generation};
}

async function copyAside(path: string, wallMs: number): Promise<string> {
  const aside = `${path}.corrupt-${Math.floor(wallMs / 1_000)}`;
  try {
    await copyFile(path, aside, constants.COPYFILE_EXCL);
    return `copied to ${aside}`;
  } catch (cause) {
    return `a backup copy could not be made: ${messageOf(cause)}`;
  }
}

interface OpenLog {
  readonly handle: FileHandle;
  readonly generation: number;
  /** The checksum of the last line of the log. */
  readonly hash: string;
  readonly bytes: number;
}

export interface StoreOptions {
  /** Number of the last snapshot in the directory. 0 means that there is none. */
  readonly generation: number;
  /** The maximum length of the log. Default 1 MB. */
  readonly logBytesMax?: number;
}

export class FactsStore {
  readonly #directory: string;
  readonly #services: Map<ServiceName, ServiceFacts>;
  readonly #logBytesMax: number;
  readonly #changed = new Set<ServiceName>();
  #nodeChanged = false;
  /** The orders as of the last write. After a failed one, the next writes a snapshot. */
  #orders: NodeFacts['orders'];
  #facts: StoredFacts;
  #generation: number;
  /**
   * The open log of the current snapshot. Null before the first write and after a failed write.
   * While it is null, the next write creates a new snapshot and a new log.
   */
  #log: OpenLog | null = null;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(directory: string, facts: StoredFacts, options: StoreOptions) {
    this.#directory = directory;
    this.#services = new Map(facts.services);
    this.#facts = {...facts, services: this.#services};
    this.#generation = options.generation;
    this.#logBytesMax = options.logBytesMax ?? logBytesMax;
  }

  setService(name: ServiceName, facts: ServiceFacts): void {
    this.#services.set(name, facts);
    this.#changed.add(name);
  }

  setNode(nodeFacts: NodeFacts): void {
    this.#facts = {...this.#facts, nodeFacts};
    this.#nodeChanged = true;
  }

  /** Writes all changes to disk. After a failure, the next call writes them again. */
  flush(): Promise<Result<void>> {
    const result = this.#turn.then(() => this.#write());
    // Writes run one after the other. A failure is returned to this caller, and must not block the
    // next write.
    this.#turn = result.catch(() => undefined);
    return result;
  }

  /**
   * Called after a failure, to find out whether the disk works again. Writes a new snapshot even if
   * nothing has changed.
   */
  renew(): Promise<Result<void>> {
    this.#turn = this.#turn.then(() => this.#giveUpLog());
    return this.flush();
  }

  async close(): Promise<void> {
    await this.#turn;
    await this.#giveUpLog();
  }

  async #write(): Promise<Result<void>> {
    const log = this.#log;
    const change = this.#takeChange();
    const isAppend = log !== null && log.bytes < this.#logBytesMax;
    const path = join(this.#directory, isAppend ? logFileName(log.generation) : factsFileName);
    try {
      if (isAppend) await this.#append(log, change);
      else await this.#replace();
    } catch (cause) {
      // Stop appending to the log, because the failed write could have left an incomplete line at
      // its end. Nothing is lost: the next write saves a full snapshot instead.
      await this.#giveUpLog();
      return err(storageError('write', path, cause));
    }
    return ok(undefined);
  }

  #takeChange(): FactsChange {
    const services = [...this.#changed].map((name) => [name, this.#services.get(name)!] as const);
    const nodeFacts = this.#nodeChanged ? this.#facts.nodeFacts : null;
    this.#changed.clear();
    this.#nodeChanged = false;
    const orders = changeOfDirectives(this.#orders, this.#facts.nodeFacts.orders);
    this.#orders = this.#facts.nodeFacts.orders;
    return {services, nodeFacts, ...(orders && {orders})};
  }

  async #append(log: OpenLog, change: FactsChange): Promise<void> {
    // An earlier write has already stored all changes.
    if (change.services.length === 0 && change.nodeFacts === null) return;
    const {text, hash} = formatChange(log.hash, change);
    const bytes = Buffer.from(text);
    await log.handle.appendFile(bytes);
    await log.handle.datasync();
    this.#log = {...log, hash, bytes: log.bytes + bytes.length};
  }

  /** Writes a snapshot with all facts, and an empty log. */
  async #replace(): Promise<void> {
    await this.#giveUpLog();
    const generation = this.#generation + 1;
    const path = join(this.#directory, factsFileName);
    const {text, checksum} = formatFacts(this.#facts, generation);
    const handle = await openNew(join(this.#directory, logFileName(generation)));
    try {
      await syncDirectory(this.#directory);
      await replaceFile(path, text, {sync: 'content'});
      this.#generation = generation;
      await syncDirectory(this.#directory);
    } catch (cause) {
      await handle.close();
      throw cause;
    }
    this.#log = {handle, generation, hash: checksum, bytes: 0};
    await this.#removeOld(generation);
  }

  /** Removes the previous log, and an older one that may be left after a crash. */
  async #removeOld(generation: number): Promise<void> {
    for (const old of [generation - 1, generation - 2]) {
      // A failure to remove the old log does no harm. The current snapshot uses a newer log, so the
      // old one is never read again.
      await unlink(join(this.#directory, logFileName(old))).catch(() => undefined);
    }
  }

  async #giveUpLog(): Promise<void> {
    const log = this.#log;
    this.#log = null;
    await log?.handle.close().catch(() => undefined);
  }
}
