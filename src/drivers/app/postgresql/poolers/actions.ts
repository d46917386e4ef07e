/** Checks, pauses and resumes the service's databases on one pooler. */

import {setTimeout as sleep} from 'node:timers/promises';
import {Deadline} from '../../../../base/os/deadline.ts';
import type {ServiceConfig} from '../../../../config/types.ts';
import {clientAddress} from '../../../traits.ts';
import type {PostgresqlResource} from '../type.ts';
import {PoolerFault, requirePausable, visit, visitMs} from './console.ts';
import type {Access, Console} from './console.ts';
import {Ledger} from './ledger.ts';
import {
  recoveryCommands,
  selectDatabases,
  stalledDatabases,
  type Row,
  type Selection,
} from './rules.ts';

/** A pooler, and the way to recognise the service's databases on it. */
export interface Target extends Access {
  readonly selection: Selection;
  readonly ledger: Ledger;
}

/** Returns a target for each pooler of the resource. */
export function targetsOf(
  {poolers: settings, port}: PostgresqlResource,
  {resources}: ServiceConfig,
  signal: AbortSignal,
  ledgerOf = (_pooler: string): Ledger => new Ledger(),
): readonly Target[] {
  if (settings === undefined) return [];
  const hosts = resources.flatMap((one) => clientAddress(one) ?? []);
  const selection = {names: settings.databases, hosts, port};
  return settings.all.map((pooler) => ({
    pooler,
    settings,
    selection,
    signal,
    ledger: ledgerOf(pooler.name),
  }));
}

/** The longest time for which a pause is put off because the pooler is logging in to the server. */
const loginsMsMax = 1_000;
/** A pause needs one connection for each database, and opens at most this many at a time. */
const parallelMax = 32;
/** How often hidden databases are revealed. The pooler hides them again three times a second. */
const revealsMax = 4;
/** A database that every server has, and that an entry `*` therefore leads to. */
const anyDatabase = 'postgres';

const isPaused = ({paused}: Row): boolean => paused === '1';
const namesOf = (rows: readonly Row[]): readonly string[] => rows.map(({name}) => name!);

/**
 * Returns the service's databases. PgBouncer hides a database of the entry `*` while it has no
 * connection, even if it is paused. Those in `expected` are therefore revealed with `WAIT_CLOSE`,
 * which has no other effect on an unused database.
 */
async function databasesOn(
  admin: Console,
  {selection, ledger}: Target,
  expected: readonly string[],
): Promise<readonly Row[]> {
  const listed = new Map<string, Row>();
  const hidden = new Set(expected);
  for (let reveals = 0; ; reveals += 1) {
    for (const row of await admin.show('DATABASES')) listed.set(row['name']!, row);
    for (const name of listed.keys()) hidden.delete(name);
    if (hidden.size === 0 || reveals === revealsMax) break;
    for (const name of hidden) if (!(await admin.run('WAIT_CLOSE', name))) hidden.delete(name);
  }
  const rows = selectDatabases([...listed.values()], selection);
  for (const name of namesOf(rows)) ledger.noteListed(name);
  for (const name of namesOf(rows.filter(isPaused))) ledger.noteArrived(name);
  return rows;
}

/** Returns the service's databases, including every hidden one that ha may have paused. */
const allDatabasesOn = (admin: Console, target: Target): Promise<readonly Row[]> =>
  databasesOn(admin, target, [...target.selection.names, ...target.ledger.known]);

/** Runs a command. One that pauses the database stays in the ledger until it is answered. */
async function run(admin: Console, {ledger}: Target, command: string, name: string) {
  const pauses = command === 'PAUSE' || command === 'KILL';
  if (pauses) ledger.noteSent(name);
  await admin.run(command, name);
  if (pauses) ledger.noteArrived(name);
}

/** The service's databases on a pooler that can be paused. */
export interface Inspection {
  readonly names: readonly string[];
  /** The databases whose clients wait, because the database or the whole pooler is paused. */
  readonly paused: readonly string[];
  readonly isWhollyPaused: boolean;
}

export function inspect(target: Target): Promise<Inspection | PoolerFault> {
  return visit(target, async (admin) => {
    await requirePausable(target, admin);
    const {selection, ledger} = target;
    const listed = await databasesOn(admin, target, [...selection.names, ...ledger.unanswered]);
    const rows = listed.length > 0 ? listed : await databasesOn(admin, target, [anyDatabase]);
    if (rows.length === 0) {
      const hint =
        'List the entries of its [databases] that lead to the primary in pooler_databases.';
      const what = 'has no database that is known to use this service';
      throw new PoolerFault(target.pooler, what, hint);
    }
    const stalled = stalledDatabases(await admin.show('POOLS'));
    const isWhollyPaused =
      rows.some((row) => !isPaused(row) && stalled.includes(row['name']!)) ||
      (await saysWhollyPaused(admin));
    const paused = isWhollyPaused ? rows : rows.filter(isPaused);
    return {names: namesOf(rows), paused: namesOf(paused), isWhollyPaused};
  });
}

/** `SHOW STATE` exists since PgBouncer 1.19. An older one would log an error for each check. */
async function saysWhollyPaused(admin: Console): Promise<boolean> {
  const version = (await admin.show('VERSION'))[0]?.['version'] ?? '';
  if (/^PgBouncer 1\.1?[0-8]\./.test(version)) return false;
  return (await admin.show('STATE')).some(({key, value}) => key === 'paused' && value === 'yes');
}

/**
 * Pauses the databases, and returns those whose server connections are still in use at the
 * deadline. They stay paused, so new transactions wait in any case.
 */
export async function pause(
  target: Target,
  names: readonly string[],
): Promise<readonly string[] | PoolerFault> {
  const {timeoutMs} = target.settings;
  const deadline = Deadline.in(timeoutMs);
  const [left, busy] = [[...names], new Set<string>()];
  // `PAUSE` blocks its connection until the transactions of all paused databases have ended.
  const pauseSome = async (admin: Console): Promise<void> => {
    await untilNoLogins(admin, names, deadline.atMost(loginsMsMax));
    for (let name = left.pop(); name !== undefined; name = left.pop()) {
      busy.add(name);
      const answer = run(admin, target, 'PAUSE', name).then(() => true);
      // A `PAUSE` that is sent just before the deadline still gets the time for a round trip.
      if (!(await Deadline.in(Math.max(deadline.leftMs, 100)).race(answer, false))) return;
      busy.delete(name);
    }
  };
  const ends = await Promise.all(
    names.slice(0, parallelMax).map(() => visit(target, pauseSome, timeoutMs + visitMs)),
  );
  const fault = ends.find((end) => end instanceof PoolerFault);
  if (fault !== undefined || busy.size === 0) return fault ?? [];
  // A `PAUSE` that waits for a transaction looks like one that was lost, until the pooler is asked.
  return visit(target, async (admin) => {
    const paused = namesOf((await databasesOn(admin, target, [...busy])).filter(isPaused));
    if ([...busy].some((name) => !paused.includes(name))) throw new Error('it does not respond');
    return [...busy, ...left];
  });
}

/**
 * Waits until the pooler is not opening a server connection. `PAUSE` would abort that login, which
 * PgBouncer counts as a failure. It would then reject clients for `server_login_retry`.
 */
async function untilNoLogins(
  admin: Console,
  names: readonly string[],
  deadline: Deadline,
): Promise<void> {
  const isLoggingIn = (pool: Row): boolean =>
    names.includes(pool['database']!) && pool['sv_login'] !== '0';
  while ((await admin.show('POOLS')).some(isLoggingIn) && deadline.leftMs > 0) await sleep(10);
}

/** Returns true if any of the service's databases is paused. */
export function isAnyPaused(target: Target): Promise<boolean | PoolerFault> {
  return visit(target, async (admin) => (await allDatabasesOn(admin, target)).some(isPaused));
}

/** A promotion on this node, after which the pooler may still use the former primary. */
export interface Promotion {
  readonly isRecent: boolean;
  /** Returns the process IDs of the local server's backends, or null if it does not respond. */
  backends(): Promise<ReadonlySet<string> | null>;
}

/**
 * Resumes the service's databases. After a promotion, it also ends the connections to the former
 * primary. Returns the commands that it has run.
 */
export function resume(
  target: Target,
  promotion: Promotion | null,
): Promise<readonly string[] | PoolerFault> {
  return visit(target, async (admin) => {
    const databases = await allDatabasesOn(admin, target);
    const servers = promotion && (await sortServers(admin, namesOf(databases), promotion));
    const ran: string[] = [];
    for (const database of databases) {
      const name = database['name']!;
      const plain = isPaused(database) ? ['RESUME'] : [];
      const found = servers && {...servers(name), isPaused: isPaused(database)};
      for (const command of found ? recoveryCommands(found) : plain) {
        await run(admin, target, command, name);
        ran.push(`${command} ${name}`);
      }
    }
    return ran;
  });
}

/**
 * Finds out which server connections end at a backend of the local server. The connections are
 * listed before and after the backends, so that one that has just ended does not count as stale.
 */
async function sortServers(admin: Console, names: readonly string[], promotion: Promotion) {
  const list = async (): Promise<readonly Row[]> =>
    (await admin.show('SERVERS')).filter(({database}) => names.includes(database!));
  const idOf = (row: Row): string => `${row['ptr']} ${row['remote_pid']} ${row['connect_time']}`;
  const before = new Set((await list()).map(idOf));
  const backends = before.size === 0 ? new Set<string>() : await promotion.backends();
  if (backends === null) return null;
  const after = before.size === 0 ? [] : await list();
  const isStale = (row: Row): boolean => before.has(idOf(row)) && !backends.has(row['remote_pid']!);
  return (name: string) => {
    const own = after.filter(({database}) => database === name);
    const stale = own.filter(isStale).map(({state}) => state!);
    return {stale, liveCount: own.length - stale.length, isRecent: promotion.isRecent};
  };
}
