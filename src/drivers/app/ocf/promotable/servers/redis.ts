/** Queries the server of the agent `redis`, through the agent's socket and with its password. */

import {link, readdir, stat, statfs} from 'node:fs/promises';
import {setTimeout as delay} from 'node:timers/promises';
import type {KeptCopy, Room} from '../../../../../base/common/overwrite.ts';
import {withoutSecrets} from '../../../../../base/host/output.ts';
import {call, quotedOutput, sentence, succeeded} from '../../../../kit.ts';
import {unknownEnd, type Position} from './position.ts';
import {markOf, readSettings, snapshotPosition, streamOf} from './redis-files.ts';
import type {RedisSettings} from './redis-files.ts';
import {compare, RedisHistory, type Observed, type Slot} from './redis-history.ts';
import type {NoState, OcfAct, Server, ServerState, Storage} from './server.ts';

type Info = ReadonlyMap<string, string>;

/** A pause of writes outlasts its deadline by this much, so that `detach` can follow it. */
const pauseMarginMs = 5_000;
const saveLookMs = 100;
const keptPrefix = 'ha-kept-';

export class Redis implements Server, Storage {
  readonly unit = 'bytes';
  readonly storage = this;
  readonly #history: RedisHistory;
  /** The first offset at which the primary was seen after its last write. */
  #lastWrite = {counters: '', offset: 0};

  constructor(slot: Slot) {
    this.#history = new RedisHistory(slot);
  }

  async state(act: OcfAct): Promise<ServerState | NoState> {
    const [info, settings] = await Promise.all([infoOf(act), settingsOf(act)]);
    if ('fault' in info) return info;
    const seen = this.#observed(info);
    const {applied, end} = this.#history.amend(seen);
    const isSyncing = info.get('master_sync_in_progress') === '1';
    const isVolatile = settings?.savesSnapshots === false && info.get('aof_enabled') === '0';
    const isPrimary = info.get('role') === 'master';
    return {
      isPrimary,
      ...(isPrimary && {writesTo: {[streamOf(info.get('master_replid')!)]: 0}}),
      link: seen.isLinked ? 'up' : isSyncing ? 'syncing' : 'down',
      error: '',
      applied,
      received: applied,
      end,
      ...(seen.earlierEnd && {earlierEnd: seen.earlierEnd}),
      confirmed: info.get('repl_backlog_active') === '1' ? end : null,
      ...(isVolatile && {isVolatile}),
    };
  }

  async blockWrites(act: OcfAct): Promise<void> {
    const pauseMs = Math.ceil(act.context.deadline.leftMs) + pauseMarginMs;
    await ask(act, 'CLIENT', 'PAUSE', String(pauseMs), 'WRITE');
  }

  async detach(act: OcfAct): Promise<void> {
    // The agent uses the same placeholder. It would extend a remaining pause to all commands.
    await ask(act, 'SLAVEOF', 'no-such-master', act.resource.parameters.get('port') ?? '6379');
    await ask(act, 'CLIENT', 'UNPAUSE');
  }

  async beforeStart(act: OcfAct): Promise<Position> {
    const found = await onFiles(act, async (settings) => {
      const [mark, isLog] = [await markOf(settings), settings.log !== null];
      const stated = mark === null || isLog ? null : await snapshotPosition(settings.snapshot);
      return {mark, stated, isLog};
    });
    // Files that cannot be read get a mark that matches no other.
    const {mark, stated, isLog} = found ?? {mark: [-1, Date.now()], stated: null, isLog: false};
    return this.#history.load(mark, stated, isLog);
  }

  async history(act: OcfAct): Promise<() => void> {
    const logMark = () => onFiles(act, async (one) => one.log && markOf(one));
    const [before, info, after] = [await logMark(), await infoOf(act), await logMark()];
    if ('fault' in info) return () => undefined;
    const seen = this.#observed(info);
    const isWhole = info.get('role') === 'master' && (await settingsOf(act))?.syncsEachWrite;
    // If the file has grown meanwhile, the mark lies just before its end. A later start then finds
    // that the file has at least this state, and perhaps more.
    const isSteady = compare(before, after) === 0;
    const mark = isSteady || after === null ? after : ([after[0], after[1] - 1] as const);
    return () => this.#history.remember(seen, mark, isWhole === true);
  }

  inherit(applied: Position): void {
    this.#history.inherited = applied;
  }

  async beforeStop(act: OcfAct): Promise<() => Promise<void>> {
    const info = await infoOf(act);
    const seen = 'fault' in info ? null : this.#observed(info);
    const isSettled = !('fault' in info) && info.get('role') !== 'master' && !seen!.isLinked;
    return async () => {
      // Redis saves its data before it exits, unless it has no persistence.
      const mark = await onFiles(act, async (one) =>
        one.log !== null || one.savesSnapshots ? savedSince(one, act) : null,
      );
      if (isSettled && mark !== null) this.#history.remember(seen!, mark, false);
    };
  }

  async room(act: OcfAct): Promise<Room | null> {
    const [info, space] = [await infoOf(act), await onFiles(act, (one) => statfs(one.directory))];
    if ('fault' in info || space === null) return null;
    // The data that replaces the kept snapshot needs room too.
    const neededBytes = 2 * Number(info.get('used_memory'));
    return {neededBytes, freeBytes: space.bavail * space.bsize};
  }

  async keep(act: OcfAct): Promise<string | null> {
    const fault = await saveSnapshot(act);
    if (fault !== null) return fault;
    // Redis replaces a snapshot by renaming another file, so a second link keeps this one.
    const name = `${keptPrefix}${new Date().toISOString().replaceAll(/[-:]/g, '')}.rdb`;
    const path = await onFiles(act, async ({snapshot, directory}) => {
      await link(snapshot, `${directory}/${name}`);
      return `${directory}/${name}`;
    });
    if (path === null) return 'its snapshot could not be linked to another name';
    act.context.log(`the data may hold writes that the primary lacks, and is kept in ${path}`);
    return null;
  }

  async kept(act: OcfAct): Promise<readonly KeptCopy[]> {
    const found = await onFiles(act, async ({directory}) => {
      const names = (await readdir(directory)).filter((name) => name.startsWith(keptPrefix));
      const paths = names.toSorted().map((name) => `${directory}/${name}`);
      return Promise.all(paths.map(async (one) => ({paths: [one], bytes: (await stat(one)).size})));
    });
    return found ?? [];
  }

  #observed(info: Info): Observed {
    const field = (name: string): string => info.get(name) ?? '';
    const [stream, isLinked] = [
      streamOf(field('master_replid')),
      field('master_link_status') === 'up',
    ];
    const isPrimary = field('role') === 'master';
    // A primary counts its writes only while it has a backlog, and changes its ID when it gets one.
    const isUncounted = isPrimary && field('repl_backlog_active') !== '1';
    const offset = isUncounted ? 1 : Number(field('master_repl_offset'));
    const fork = Number(field('second_repl_offset')) - 1;
    const parent = fork < 0 ? {} : {[streamOf(field('master_replid2'))]: fork};
    // A primary's pings raise the offset too, but a standby that lacks only those lacks no write.
    const counters = writeCounters.map(field).join(' ');
    if (isPrimary && counters !== this.#lastWrite.counters) this.#lastWrite = {counters, offset};
    const last = counters === this.#lastWrite.counters ? this.#lastWrite.offset : offset;
    return {
      run: streamOf(field('run_id')),
      at: `${stream}:${offset}`,
      isLinked,
      applied: {...parent, [stream]: offset},
      end: Number.isSafeInteger(last) ? {[stream]: last} : unknownEnd,
      ...(last === fork && {earlierEnd: parent}),
    };
  }
}

/** One of these fields of INFO changes with each write. */
const writeCounters = [
  'master_replid',
  'rdb_changes_since_last_save',
  'rdb_last_save_time',
  'rdb_saves',
  'expired_keys',
  'evicted_keys',
];

/** Returns the mark of the files, unless the stop has left an old snapshot in place. */
async function savedSince(settings: RedisSettings, {context}: OcfAct) {
  const mark = await markOf(settings);
  const isOld = settings.log === null && (mark?.[0] ?? 0) < Date.now() - context.deadline.spentMs;
  return isOld ? null : mark;
}

/** Has Redis write a snapshot in the background. Returns null, or why that has failed. */
async function saveSnapshot(act: OcfAct): Promise<string | null> {
  const {deadline, signal} = act.context;
  for (let isAsked = false; !deadline.isOver && !signal.aborted; await delay(saveLookMs)) {
    const info = await infoOf(act);
    if ('fault' in info) return info.fault;
    if (info.get('rdb_bgsave_in_progress') === '1' || info.get('aof_rewrite_in_progress') === '1')
      continue;
    if (isAsked)
      return info.get('rdb_last_bgsave_status') === 'ok' ? null : 'Redis could not save a snapshot';
    const answer = await ask(act, 'BGSAVE');
    if (typeof answer !== 'string') return answer.fault;
    isAsked = true;
  }
  return 'Redis has not finished its snapshot in time';
}

/** Runs work on the server's files. Returns null if that fails, or if the disk does not answer. */
function onFiles<Value>(
  {resource, context}: OcfAct,
  work: (settings: RedisSettings) => Promise<Value>,
): Promise<Value | null> {
  const running = readSettings(resource).then(work);
  return context.deadline.race(running, null, context.signal).catch(() => null);
}

function settingsOf(act: OcfAct): Promise<RedisSettings | null> {
  return onFiles(act, async (settings) => settings);
}

async function infoOf(act: OcfAct): Promise<Info | NoState> {
  const answer = await ask(act, 'INFO');
  if (typeof answer !== 'string') return answer;
  const info = new Map(
    [...answer.matchAll(/^(\w+):(.*)$/gm)].map(([, name, value]) => [name!, value!]),
  );
  if (info.get('loading') === '1') return {fault: 'Redis is loading its data', busy: 'loading'};
  return info.has('master_replid') ? info : {fault: 'Redis has not stated its position'};
}

async function ask(act: OcfAct, ...command: readonly string[]): Promise<string | NoState> {
  const settings = await settingsOf(act);
  if (settings === null) return {fault: 'the configuration file of Redis cannot be read'};
  const {socket, password} = settings;
  const client = act.resource.parameters.get('client_bin') ?? '/usr/bin/redis-cli';
  const result = await call({
    ...act,
    action: 'status',
    argv: [client, '-s', socket, ...command],
    environment: password === undefined ? {} : {REDISCLI_AUTH: password},
  });
  // The client exits with 0 after an error of the server, which begins with a word in capitals.
  const error = /^(?!OK\b)([A-Z]{3,}) .*/.exec(result.stdout);
  if (error?.[1] === 'BUSY') return {fault: 'Redis is busy running a script', busy: 'script'};
  if (error?.[1] === 'LOADING') return {fault: 'Redis is loading its data', busy: 'loading'};
  if (error === null && succeeded(result)) return result.stdout;
  const fault = error === null ? sentence(client, result) : `Redis: ${quotedOutput(error[0], 200)}`;
  return {fault: withoutSecrets(fault, [password ?? ''])};
}
