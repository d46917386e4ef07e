/**
 * Prepares everything that the daemon needs before its first heartbeat, in this order: directories,
 * the lock, the configuration, the key, the stored facts, and the number of this daemon start
 * (incarnation).
 */

import {chmod, mkdir, readdir, stat} from 'node:fs/promises';
import {join} from 'node:path';
import {noNodeFacts, type ServiceFacts} from '../../state/saved-state.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {FoundAction} from '../../base/host/action-lines.ts';
import {ActionRecords} from '../../base/host/action-records.ts';
import type {RecordEntry} from '../../state/effects.ts';
import {frozenFacts, traceServices} from '../../engine/service/lost-facts.ts';
import {openJournal, type JournalFile} from '../../journal/io/journal-file.ts';
import {readJournal, tailRecordsMax} from '../../journal/io/read-journal.ts';
import {storageError} from '../../journal/io/storage-error.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {nodeName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import {servicesMax} from '../../base/common/limits.ts';
import {err, ok, type HaError, type Result} from '../../base/common/result.ts';
import {readBootId} from '../../base/host/boot-id.ts';
import {nextIncarnation} from '../../heartbeat/next-incarnation.ts';
import {dropNext} from '../files/history-file.ts';
import {isMissing} from '../../base/host/bounded.ts';
import type {BothClocks, StoredFacts} from '../saved-state/facts-format.ts';
import {migrateConf, migrateState, type Migration} from '../migration/migrate.ts';
import {FactsStore, factsFileName, unfreezeHint} from '../saved-state/facts-store.ts';
import {useFormer, type StartConf, withAccepted} from '../files/former-files.ts';
import {lockState, pidFilePath, type InstanceLock} from './instance-lock.ts';
import type {DaemonOptions} from '../process/options.ts';
import {readConf, refusedUnread, isRefusal} from '../files/read-conf.ts';
import type {Reader} from '../files/reader.ts';
import {failure, type StartFailure} from '../process/start-failure.ts';
import {loadCode} from '../reload/load-code.ts';
import {foreignWriter} from '../../base/host/foreign-writer.ts';
import {remedyOf, writerMessage} from '../../base/common/foreign-writer.ts';
import {SpareInventory} from '../saved-state/spare-inventory.ts';
import {viewSavedMs} from '../saved-state/view-file.ts';

export interface Prepared extends StartConf {
  readonly node: NodeName;
  readonly bootId: string;
  /** The wall-clock time at which the previous daemon last saved its status, if it ever did. */
  readonly lastAliveMs: number | null;
  /**
   * The saved state of this node and its services that the daemon starts with. It is on disk before
   * `prepare` returns.
   */
  readonly facts: StoredFacts;
  readonly store: FactsStore;
  readonly spare: SpareInventory;
  readonly journal: JournalFile;
  readonly lock: InstanceLock;
  readonly actions: ActionRecords;
  /** Actions of the previous daemon that may still be running. */
  readonly foundActions: readonly FoundAction[];
  /** Alarms about damaged files. They are written to the journal and to the log. */
  readonly alarms: readonly RecordEntry[];
  /** Warnings of the migration for the log. They are already in the journal. */
  readonly warnings: Migration['warnings'];
}

export async function prepare(
  options: DaemonOptions,
  clocks: () => BothClocks,
  started?: Reader,
): Promise<Result<Prepared, StartFailure>> {
  for (const path of [options.state, options.run]) {
    const claimed = await claimDirectory(path);
    if (!claimed.ok) return err(failure(exitCodes.failed, claimed.error));
  }
  const lock = await lockState(options.state, pidFilePath(options.run));
  if (!lock.ok) return err(failure(exitCodes.failed, lock.error));
  const conf = await confOfStart(options, clocks().wallMs, started);
  if (!conf.ok) return conf;
  const bootId = await readBootId({state: options.state, isOwner: true});
  if (!bootId.ok) return err(failure(exitCodes.failed, bootId.error));
  const node = nodeName(options.nodeName);
  const memory = await remember(options, {...conf.value, node, bootId: bootId.value, clocks});
  if (!memory.ok) return memory;
  const entered = await readActions(join(options.state, 'actions'), bootId.value);
  if (!entered.ok) return entered;
  const {services, nodeFacts} = memory.value.facts;
  const saved = {facts: {services, node: nodeFacts}, bootId: bootId.value};
  const chosen = await withAccepted(options, conf.value, saved);
  if (!chosen.ok) return chosen;
  const start = chosen.value;
  const configs = [start.config, start.proposed?.config, start.before].flatMap((one) => one ?? []);
  const unloaded = await loadCode(configs, [...services.values()]);
  if (unloaded !== null) return err(unloaded);
  return ok({
    ...start,
    ...memory.value,
    ...entered.value,
    node,
    bootId: bootId.value,
    lastAliveMs: await viewSavedMs(options.state),
    lock: lock.value,
  });
}

/**
 * Reads the records of actions that the previous daemon has begun. If they can not be read, the
 * daemon does not start, because one of these actions may still be running.
 */
async function readActions(
  directory: string,
  bootId: string,
): Promise<Result<Pick<Prepared, 'actions' | 'foundActions'>, StartFailure>> {
  try {
    const {records, found} = await ActionRecords.open(directory, bootId);
    return ok({actions: records, foundActions: found});
  } catch (cause) {
    return err(failure(exitCodes.failed, storageError('read', directory, cause)));
  }
}

/** Reads the configuration on disk. If it has errors, uses the last accepted one. */
async function confOfStart(
  options: DaemonOptions,
  wallMs: number,
  started: Reader | undefined,
): Promise<Result<StartConf, StartFailure>> {
  const fault = await finishSync(options);
  if (fault !== null) {
    started?.kill();
    return useFormer(options, refusedUnread(options, fault), wallMs);
  }
  const conf = await readConf(options, {priority: 'urgent', started});
  if (conf.ok) return ok({...conf.value, former: null});
  return isRefusal(conf.error) ? useFormer(options, conf.error, wallMs) : conf;
}

/** Completes an interrupted installation of configuration files that came from another node. */
async function finishSync(options: DaemonOptions): Promise<HaError | null> {
  try {
    const names = await readdir(options.conf).catch((error: unknown) => {
      if (isMissing(error)) return [];
      throw error;
    });
    // Without a staging folder nothing has begun, and the code that completes it is not needed.
    if (names.some((name) => /^\.(?:sync|apply)-/.test(name))) {
      const {finishStage, stageOf} = await import('../files/stage.ts');
      await migrateConf(options.conf);
      await (await import('../files/install.ts')).finishInstalls(options.conf);
      await finishStage(stageOf(options));
    } else await dropNext(options.state);
    return null;
  } catch (cause) {
    return storageError('write', options.conf, cause);
  }
}

interface DaemonStart {
  readonly config: ClusterConfig;
  readonly node: NodeName;
  readonly bootId: string;
  readonly clocks: () => BothClocks;
}

type Memory = Pick<Prepared, 'facts' | 'store' | 'spare' | 'journal' | 'alarms' | 'warnings'>;

/**
 * Reads the stored facts and determines the number of this daemon start (incarnation). The number
 * is on disk BEFORE the first heartbeat is sent.
 */
async function remember(
  options: DaemonOptions,
  start: DaemonStart,
): Promise<Result<Memory, StartFailure>> {
  const {config} = start;
  const now = start.clocks();
  const journalDirectory = join(options.state, 'journal');
  const migration = await migrateState(options.state, start, now);
  if (!migration.ok) return err(failure(exitCodes.failed, migration.error));
  const {reading, warnings} = migration.value;
  if (reading.kind === 'refused') {
    const foreign = reading.error.code === 'HA_STATE_FOREIGN';
    return err(failure(foreign ? exitCodes.configuration : exitCodes.failed, reading.error));
  }
  const stored = reading.kind === 'read' ? reading.facts : null;
  const lastIncarnation = Math.max(stored?.incarnation ?? 0, stored?.nodeFacts.life ?? 0);
  const incarnation = nextIncarnation(lastIncarnation, now.wallMs);
  const opened = await openJournal({
    directory: journalDirectory,
    incarnation,
    wallMs: () => start.clocks().wallMs,
  });
  if (!opened.ok) return err(failure(exitCodes.failed, opened.error));
  const {journal, faults} = opened.value;
  const alarms = faults.map((fault) => alarm(start, `the journal was damaged: ${fault.text}`));
  let facts: StoredFacts;
  const error = lossOf(reading, journal, options.state);
  if (error === null) {
    facts = {...(stored ?? noFacts(start)), incarnation, services: pruned(stored, config)};
  } else {
    alarms.push(alarm(start, `${error.message}. ${unfreezeHint}`));
    facts = {...noFacts(start), incarnation, services: await recovered(journal, start, error)};
  }
  if (warnings.length > 0) {
    const common = {kind: 'config', node: start.node, atMs: now.nowMs, data: {}};
    const recorded = await journal.append(warnings.map((one) => ({...common, ...one})));
    if (!recorded.ok) return err(failure(exitCodes.failed, recorded.error));
  }
  const spare = new SpareInventory(options.run);
  facts = {...facts, services: await spare.restore(facts.services, start.bootId)};
  // Continue the snapshot numbering even if the saved state is corrupt, so that the corrupt log of
  // changes is not overwritten. A log is named after its snapshot's number, so a reused number
  // could replace it with an empty log. If writing the new snapshot then failed, the next daemon
  // would read the old snapshot and the empty log, and would not notice that changes were lost.
  const generation = reading.kind === 'missing' ? 0 : reading.generation;
  const store = new FactsStore(options.state, facts, {generation});
  const written = await store.flush();
  if (!written.ok) return err(failure(exitCodes.failed, written.error));
  await migration.value.finish();
  return ok({facts, store, spare, journal, alarms, warnings});
}

/**
 * Returns an error if the saved state is lost, otherwise null. It is lost if its file is damaged,
 * or if the file is missing although the journal shows that the daemon has run before.
 */
function lossOf(
  reading: Migration['reading'],
  journal: JournalFile,
  state: string,
): HaError | null {
  if (reading.kind === 'corrupt') return reading.error;
  if (reading.kind !== 'missing' || journal.lastSeq === 0) return null;
  const message =
    `${join(state, factsFileName)} is missing, although the daemon has run on this node ` +
    `before (the journal has ${journal.lastSeq} records). Every service starts frozen`;
  return {code: 'HA_STATE_CORRUPT', message};
}

async function recovered(
  journal: JournalFile,
  start: DaemonStart,
  error: HaError,
): Promise<StoredFacts['services']> {
  const tail = await readJournal(journal.directory, {
    sinceSeq: 0,
    service: null,
    limit: tailRecordsMax,
  });
  const {bootId, node, config} = start;
  const names = config.services.filter((one) => one.nodes.includes(node)).map((one) => one.name);
  const since = new Date(start.clocks().wallMs).toISOString();
  const freeze = {by: 'understudy', why: error.message, since, untilMs: null, until: null};
  const traces = traceServices(tail.ok ? tail.value.records : []);
  return frozenFacts(names, {traces, bootId, freeze});
}

function noFacts(start: DaemonStart): StoredFacts {
  const {config, node} = start;
  return {
    cluster: config.name,
    node,
    incarnation: 0,
    services: new Map(),
    nodeFacts: noNodeFacts,
  };
}

/**
 * Returns the saved state of the services. The state of services that are no longer configured is
 * kept too, in case they are added again, unless the total exceeds `servicesMax`.
 */
function pruned(stored: StoredFacts | null, config: ClusterConfig): StoredFacts['services'] {
  const services = stored?.services ?? new Map();
  if (services.size <= servicesMax) return services;
  const known = new Set<ServiceName>(config.services.map((one) => one.name));
  return new Map([...services].filter(([name, one]) => known.has(name) || isInUse(one)));
}

/** True if the service may run, or has a state that a rename still has to carry. */
function isInUse({lastAction, removed, freeze, renamedTo}: ServiceFacts): boolean {
  return lastAction === 'started' || freeze !== null || (removed ?? renamedTo) !== undefined;
}

function alarm(start: DaemonStart, detail: string): RecordEntry {
  return {
    kind: 'alarm',
    service: null,
    node: start.node,
    atMs: start.clocks().nowMs,
    cause: {reason: 'state-damaged', detail},
    data: {},
  };
}

// Protects the directories of the daemon. The daemon runs as root, so other users must not be able
// to write to them. The daemon refuses to start if it can not make them private.

/** Entries that the daemon creates. Any one of them shows that a daemon has used the directory. */
const ownNames = ['ha.sock', 'daemon.pid', 'facts.json', 'journal', 'inventory.json'];
/**
 * Entries that a freshly formatted file system has. A directory with only these counts as empty.
 */
const noNames = ['lost+found'];

/**
 * Creates the directory with mode 0700, or makes an existing one private. On failure, returns
 * either a file system error, or `HA_DIRECTORY` with a hint for the operator.
 */
export async function claimDirectory(path: string): Promise<Result<void>> {
  try {
    await mkdir(path, {recursive: true, mode: 0o700});
    const entry = await stat(path);
    const fault =
      (await writerFault(path)) ??
      (entry.isDirectory() ? null : kindFault(path)) ??
      ((entry.mode & 0o077) === 0 ? null : sharedFault(path, await readdir(path)));
    if (fault !== null) return err(fault);
    await chmod(path, 0o700);
    return ok(undefined);
  } catch (cause) {
    return err(storageError('create the directory', path, cause));
  }
}

async function writerFault(path: string): Promise<HaError | null> {
  const writer = await foreignWriter(path);
  return writer === null ? null : refusal(writerMessage(path, writer), remedyOf(writer));
}

function kindFault(path: string): HaError {
  const message = `${path} is not a directory`;
  return refusal(message, `Move ${path} away.`);
}

/**
 * Refuses a directory that other programs also use. The daemon makes its directories private, and
 * doing that to `/run` or `/var/lib` would break the whole system.
 */
function sharedFault(path: string, names: readonly string[]): HaError | null {
  const foreign = names.find((name) => !noNames.includes(name));
  if (foreign === undefined || names.some((name) => ownNames.includes(name))) return null;
  const message =
    `the daemon needs a directory of its own, but ${path} contains ${foreign}, ` +
    'which does not belong to the daemon';
  return refusal(message, `Use ${path}/ha instead.`);
}

function refusal(message: string, hint: string): HaError {
  return {code: 'HA_DIRECTORY', message, hint};
}
