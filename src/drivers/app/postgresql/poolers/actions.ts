/** Checks, pauses and resumes the service's databases on one pooler. */

import {setTimeout as sleep} from 'node:timers/promises';
import {Deadline} from '../../../../base/os/deadline.ts';
import type {ServiceConfig} from '../../../../config/types.ts';
import {clientAddress} from '../../../traits.ts';
import type {PostgresqlResource} from '../type.ts';
import {PoolerFault, requireAdmin, visit, visitMs, type Access, type Console} from './console.ts';
import {recoveryCommands, selectDatabases, type Row, type Selection} from './rules.ts';

/** A pooler, and the way to recognise the service's databases on it. */
export interface Target extends Access {
  readonly selection: Selection;
}

/** Returns a target for each pooler of the resource. */
export function targetsOf(
  {poolers: settings, port}: PostgresqlResource,
  {resources}: ServiceConfig,
  signal: AbortSignal,
): readonly Target[] {
  if (settings === undefined) return [];
  const hosts = resources.flatMap((one) => clientAddress(one) ?? []);
  const selection = {names: settings.databases, hosts, port};
  return settings.all.map((pooler) => ({pooler, settings, selection, signal}));
}

/** The longest time for which a pause is put off because the pooler is logging in to the server. */
const loginsMsMax = 1_000;
/** A pause needs one connection for each database, and opens at most this many at a time. */
const parallelMax = 32;

const isPaused = ({paused}: Row): boolean => paused === '1';
const namesOf = (rows: readonly Row[]): readonly string[] => rows.map(({name}) => name!);

async function databasesOn(admin: Console, {selection}: Target): Promise<readonly Row[]> {
  return selectDatabases(await admin.show('DATABASES'), selection);
}

/** Returns the names of the service's databases, if this pooler can be paused. */
export function inspect(target: Target): Promise<readonly string[] | PoolerFault> {
  return visit(target, async (admin) => {
    await requireAdmin(target, admin);
    const rows = await databasesOn(admin, target);
    if (rows.length > 0) return namesOf(rows);
    const hint =
      'List the entries of its [databases] that lead to the primary in pooler_databases.';
    throw new PoolerFault(target.pooler, 'has no database that is known to use this service', hint);
  });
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
      const answer = admin.run('PAUSE', name).then(() => true);
      // A `PAUSE` that is sent just before the deadline still gets the time for a round trip.
      if (!(await Deadline.in(Math.max(deadline.leftMs, 100)).race(answer, false))) return;
      busy.delete(name);
    }
  };
  const ends = await Promise.all(
    names.slice(0, parallelMax).map(() => visit(target, pauseSome, timeoutMs + visitMs)),
  );
  return ends.find((end) => end instanceof PoolerFault) ?? [...busy, ...left];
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
  return visit(target, async (admin) => (await databasesOn(admin, target)).some(isPaused));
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
    const databases = await databasesOn(admin, target);
    const servers = promotion && (await sortServers(admin, namesOf(databases), promotion));
    const ran: string[] = [];
    for (const database of databases) {
      const name = database['name']!;
      const plain = isPaused(database) ? ['RESUME'] : [];
      const found = servers && {...servers(name), isPaused: isPaused(database)};
      for (const command of found ? recoveryCommands(found) : plain) {
        await admin.run(command, name);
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
