/** Decides what to do with a pooler. These functions are pure, and `keeper.ts` applies them. */

import type {Roles} from '../../../../replica/roles.ts';

/** One row of a `SHOW` command on PgBouncer's admin console, by column name. */
export type Row = Readonly<Record<string, string | null>>;

/** How a pooler's databases that lead to the primary are recognised. */
export interface Selection {
  /** The value of `pooler_databases`. If it is not empty, the other fields are ignored. */
  readonly names: readonly string[];
  readonly hosts: readonly string[];
  readonly port: number;
}

/** Returns the rows of `SHOW DATABASES` that belong to the service. */
export function selectDatabases(rows: readonly Row[], wanted: Selection): readonly Row[] {
  const hosts = wanted.hosts.map((host) => host.toLowerCase());
  return rows.filter(({name, host, port}) => {
    if (name === 'pgbouncer') return false;
    if (wanted.names.length > 0) return wanted.names.includes(name!);
    return Number(port) === wanted.port && hosts.includes(host?.toLowerCase() ?? '');
  });
}

/** Clients that wait for this long, although no server connection is in use, are being held. */
const stalledSeconds = 5;

/**
 * Returns the databases of `SHOW POOLS` whose clients are held. This reveals a pause of the whole
 * pooler, which `SHOW DATABASES` does not show.
 */
export function stalledDatabases(pools: readonly Row[]): readonly string[] {
  const isWorking = (pool: Row): boolean => pool['sv_active'] !== '0' || pool['sv_login'] !== '0';
  const working = new Set(pools.filter(isWorking).map(({database}) => database));
  return pools
    .filter(({database, maxwait}) => Number(maxwait) >= stalledSeconds && !working.has(database))
    .map(({database}) => database!);
}

/** Where the service runs, as this node sees it. It is `moving` during a start or stop. */
export type Whereabouts = 'here' | 'elsewhere' | 'moving' | 'nowhere';

export function whereaboutsOf(roles: Roles | undefined, node: string): Whereabouts {
  if (roles?.primary != null) return roles.primary === node ? 'here' : 'elsewhere';
  return (roles?.promoting ?? roles?.demoting ?? null) === null ? 'nowhere' : 'moving';
}

/** No pause lasts longer. By default, PgBouncer disconnects a client that has waited for 120 s. */
export const pauseMsMax = 100_000;
/** A service that runs nowhere for this long is no longer between a stop and its start. */
export const vacancyMsMax = 10_000;
/** The time that the new primary's node gets to resume a pooler before another node does it. */
export const successorMs = 3_000;

/** The state of a pooler that this node has to leave unpaused. */
export interface Duty {
  /** True while the operation that requested the pause has not begun its stop. */
  readonly isHeld: boolean;
  readonly ageMs: number;
  readonly whereabouts: Whereabouts;
  /** How long `whereabouts` has had this value. */
  readonly unchangedMs: number;
}

/**
 * Returns whether to resume the pooler now. `watch` means to find out whether another node has
 * resumed it. The former primary does not simply resume it too, because its command could arrive
 * during the next operation's pause.
 */
export function nextStep(duty: Duty): 'wait' | 'watch' | 'resume' {
  const {isHeld, ageMs, whereabouts, unchangedMs} = duty;
  if (ageMs >= pauseMsMax) return 'resume';
  if (isHeld || whereabouts === 'moving') return 'wait';
  if (whereabouts === 'here') return 'resume';
  if (whereabouts === 'elsewhere') return unchangedMs < successorMs ? 'watch' : 'resume';
  return unchangedMs < vacancyMsMax ? 'wait' : 'resume';
}

/** What is known about one database of a pooler after a promotion. */
export interface Connections {
  readonly isPaused: boolean;
  /** The `state` of each server connection that does not end at a backend of the new primary. */
  readonly stale: readonly string[];
  /** How many server connections end at the new primary. */
  readonly liveCount: number;
  /** False if the promotion is so long ago that the pooler has retried its login by itself. */
  readonly isRecent: boolean;
}

/**
 * Returns the commands that make a pooler use the new primary at once.
 *
 * `RECONNECT` closes only the server connections that no client is using. `KILL` also disconnects
 * all clients of the database, and leaves it paused. But nothing else ends a query that waits for a
 * dead machine, or the wait of `server_login_retry` after a failed login. PgBouncer does not show
 * that wait, so it is assumed if a database that was not paused has no server connection.
 */
export function recoveryCommands(found: Connections): readonly string[] {
  const {isPaused, stale, liveCount, isRecent} = found;
  const isUnused = (state: string): boolean => state === 'idle' || state === 'used';
  // A login that is in progress next to working connections goes to the new primary too.
  const dead = stale.filter((state) => state !== 'new' || liveCount === 0);
  if (!dead.every(isUnused)) return ['KILL', 'RESUME'];
  if (isPaused) return ['RESUME'];
  if (dead.length > 0) return ['RECONNECT'];
  return liveCount === 0 && isRecent ? ['KILL', 'RESUME'] : [];
}
