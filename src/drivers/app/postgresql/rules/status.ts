/**
 * Defines the status of a server (`PgStatus`), on which most of the driver's decisions are based,
 * with the queries that fetch it over one connection and the parser for their output. All positions
 * are WAL positions (LSNs), expressed as a number of bytes.
 */

import {primaryMarkerFile, readMark, type PrimaryMarker} from './primary-marker.ts';
import {isFallback, sharedLimits} from './settings.ts';

/** Identifies the database cluster to which a replica belongs. */
export interface Identity {
  /** The system identifier, which all replicas of a database cluster have in common. */
  readonly system: string;
  readonly major: number;
}

/** The part of a primary's status that describes its standbys. */
export type PgStandbysStatus = Pick<PgStatus, 'position' | 'standbys' | 'waits'>;

/** The status of a running server, primary or standby, at one point in time. */
export interface PgStatus extends Identity {
  /** True for a primary, that is, if the server is not in recovery. */
  readonly writes: boolean;
  readonly timeline: number;
  /** The end of the WAL that the server has flushed to disk. */
  readonly position: number;
  /**
   * The position that the server is certain to reach after a restart. For a standby this is the
   * replay position, and for a primary it is the start of the last checkpoint.
   */
  readonly applied: number;
  /** The timeline history, that is, the position at which each timeline before the newest ends. */
  readonly history: readonly {readonly timeline: number; readonly end: number}[];
  /** The position at which the last checkpoint began (its redo location). */
  readonly checkpoint: number;
  readonly checkpointTimeline: number;
  /** The start of the oldest WAL segment that is still in pg_wal. */
  readonly oldest: number;
  readonly segmentBytes: number;
  /**
   * The primary marker, a file that the data has from its promotion until it follows another
   * primary (see primary-marker.ts). It is null on an ordinary standby.
   */
  readonly mark: PrimaryMarker | null;
  /** True if the standby has replayed its local WAL, and has asked a primary for more. */
  readonly hasAsked: boolean;
  /** True if the standby has replayed its local WAL, so `position` covers all that it has. */
  readonly isSettled: boolean;
  /** True if the standby's WAL receiver is streaming. */
  readonly receives: boolean;
  /** True if the standby's WAL replay is paused. */
  readonly isPaused: boolean;
  readonly standbys: readonly Standby[];
  /** True if a commit is currently waiting for a synchronous standby. */
  readonly waits: boolean;
  /**
   * The `restart_lsn` of each of ha's replication slots. It is null for a slot that retains no WAL,
   * for example because it was invalidated for exceeding its limit.
   */
  readonly slots: Readonly<Record<string, number | null>>;
  /** The value of `synchronous_standby_names`. */
  readonly names: string;
  /** The value of `synchronous_commit`. */
  readonly commitLevel: string;
  /**
   * The start time of the oldest statement that is waiting for a standby, or null if none has been
   * running for over a second.
   */
  readonly waitsSince: string | null;
  /** The age of the last commit or checkpoint that a standby has replayed. */
  readonly replayedAgeMs: number;
  /**
   * The changed settings that take effect only after a restart. On a standby, this omits limits
   * that ha has raised on the command line, because a restart would not lower them.
   */
  readonly pending: readonly string[];
  /** The values of the settings that a standby needs to have at least as high as its primary. */
  readonly limits: Readonly<Record<string, number>>;
  /** True if ha raised one of `limits` on the command line when it started the server. */
  readonly isRaised: boolean;
  /**
   * A checksum of the replication user's stored password. Only a superuser can read it, so it is
   * null for a remote server.
   */
  readonly login: string | null;
  /**
   * When the authentication files were last loaded and changed, in seconds since the epoch, and
   * whether this session's role may still log in. Only a superuser can read this, so it is null for
   * a remote server.
   */
  readonly rules: {
    readonly loaded: number;
    readonly changed: number;
    readonly mayLogIn: boolean;
  } | null;
  /** On a primary, the WAL insert position, which includes WAL that is not flushed yet. */
  readonly inserted: number;
  /** True if `archive_timeout` is active, so any write soon causes a WAL segment to be archived. */
  readonly archivesByTime: boolean;
  /**
   * True if every connection that is not reserved is in use, so that an ordinary user is refused.
   * Only a superuser sees all sessions, so this is meaningful only for the local server.
   */
  readonly isFull?: boolean;
}

/** One row of the primary's `pg_stat_replication`. */
export interface Standby {
  readonly node: string;
  readonly streams: boolean;
  /** True for a synchronous standby, that is, if its `sync_state` is `sync` or `quorum`. */
  readonly isAwaited: boolean;
  /** The replication slot that the connection uses, if any. */
  readonly slot?: string | null;
  readonly position: number;
}

const limitNames = Object.keys(sharedLimits)
  .map((name) => `'${name}'`)
  .join(', ');
const fileText = (path: string): string =>
  `encode(pg_read_binary_file(${path}, 0, 2000000, true), 'escape')`;

/**
 * The prefix of frequent statements, which are prepared so that each connection plans them once.
 */
export const preparedPrefix = '/* often */ ';

const syncWaits = `from pg_stat_get_activity(null) where wait_event = 'SyncRep'`;
/** Computes `PgStatus.isFull`. The setting `reserved_connections` exists since PostgreSQL 16. */
const isFull = `(select count(*) >= current_setting('max_connections')::int
    - current_setting('superuser_reserved_connections')::int
    - coalesce(current_setting('reserved_connections', true)::int, 0)
  from pg_stat_get_activity(null) where backend_type = 'client backend')`;

/**
 * A cheap query that detects changes on a primary. A standby returns no row for it. As long as its
 * result is unchanged, the full status is unchanged too, because everything else in the status
 * changes only through new WAL, a reload or a restart.
 */
export const changeDetectionQuery = `${preparedPrefix}select pg_current_wal_flush_lsn(),
  pg_current_wal_insert_lsn(), pg_conf_load_time(), pg_postmaster_start_time(), ${isFull},
  ${fileText(`'${primaryMarkerFile}'`)},
  array(select row(pid, state, sent_lsn, flush_lsn, sync_state) from pg_stat_get_wal_senders()),
  array(select row(query_start,
    query_start < now() - interval '1s') ${syncWaits}),
  array(select row(slot_name, restart_lsn, wal_status, active) from pg_get_replication_slots())
  where not pg_is_in_recovery()`;

/**
 * Returns the queries that fetch the status. `role` is the replication user for the local server,
 * and null for a remote one, where ha is not a superuser. On a primary, the second query returns a
 * row in the format of IDENTIFY_SYSTEM. On a standby it returns nothing, and the caller must run
 * IDENTIFY_SYSTEM itself.
 */
export function pgStatusQueries(role: string | null): readonly string[] {
  const login = `(select encode(sha256(rolpassword::bytea), 'hex') from pg_authid
    where rolname = '${role}' and rolcanlogin and rolreplication
      and coalesce(rolvaliduntil, 'infinity') = 'infinity')`;
  const rules = `jsonb_build_object('loaded', extract(epoch from pg_conf_load_time()),
    'changed', (select extract(epoch from max(change)) from unnest('{hba_file,ident_file}'::text[])
      name, pg_stat_file(current_setting(name), true)),
    'mayLogIn', (select rolcanlogin and datallowconn from pg_roles, pg_database
      where rolname = session_user and datname = current_database()))`;
  // PostgreSQL leaves `pending_restart` set if a setting's line was added and then removed again.
  const isStillConfigured = `and (source <> 'default'
    or name in (select lower(name) from pg_file_settings))`;
  // In this query, `reads` is true on a standby, and subtracting '0/0' turns an LSN into a number.
  const facts = `select jsonb_build_object(
    'rules', ${role === null ? 'null' : rules},
    'inserted', case when reads then 0 else pg_current_wal_insert_lsn() - '0/0' end,
    'archivesByTime', current_setting('archive_mode') <> 'off'
      and current_setting('archive_timeout') <> '0',
    'major', current_setting('server_version_num')::int / 10000,
    'writes', not reads,
    'isFull', ${isFull},
    'applied', case when reads then pg_last_wal_replay_lsn() else redo_lsn end - '0/0',
    'history', (select ${fileText(`'pg_wal/' || max(name)`)}
      from pg_ls_waldir() where name like '%.history' and size > 0),
    'checkpoint', redo_lsn - '0/0',
    'checkpointTimeline', timeline_id,
    'oldest', (select min(substr(name, 9) collate "C") from pg_ls_waldir()
      where name ~ '^[0-9A-F]{24}$'),
    'segmentBytes', pg_size_bytes(current_setting('wal_segment_size')),
    'mark', ${fileText(`'${primaryMarkerFile}'`)},
    'hasAsked', pg_last_wal_receive_lsn() is not null,
    'isSettled', pg_last_wal_receive_lsn() is not null or exists(select from pg_stat_activity
      where backend_type = 'startup' and wait_event = 'RecoveryRetrieveRetryInterval'),
    'receives', exists(select from pg_stat_wal_receiver where status = 'streaming'),
    'isPaused', case when reads then pg_is_wal_replay_paused() else false end,
    'standbys', array(select jsonb_build_object('node', application_name,
      'streams', state = 'streaming', 'isAwaited', sync_state in ('sync', 'quorum'),
      'position', least(sent_lsn, flush_lsn) - '0/0',
      'slot', (select min(slot_name::text) from pg_replication_slots where active_pid = pid))
      from pg_stat_replication where flush_lsn is not null),
    'waits', exists(select ${syncWaits}),
    'waitsSince', (select min(query_start) ${syncWaits} and query_start < now() - interval '1s'),
    'slots', (select coalesce(jsonb_object_agg(slot_name,
      case when wal_status <> 'lost' then restart_lsn - '0/0' end), '{}')
      from pg_replication_slots where slot_name ~ '^ha_' and slot_type = 'physical'),
    'names', current_setting('synchronous_standby_names'),
    'commitLevel', current_setting('synchronous_commit'),
    'replayedAgeMs', greatest(1, round(1000 * extract(epoch
      from now() - greatest(pg_last_xact_replay_timestamp(), checkpoint_time)))),
    'pending', array(select name from pg_settings where pending_restart
      ${role === null ? '' : isStillConfigured}
      and not (source = 'command line' and (reads or name not in (${limitNames})))),
    'limits', limits, 'isRaised', raised, 'login', ${role === null ? 'null' : login})
    from pg_is_in_recovery() reads, pg_control_checkpoint(),
      (select jsonb_object_agg(name, setting::int) limits, bool_or(source = 'command line') raised
        from pg_settings where name in (${limitNames})) settings`;
  const identity = `select system_identifier,
    ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::int,
    pg_current_wal_flush_lsn(), '' from pg_control_system() where not pg_is_in_recovery()`;
  return [preparedPrefix + facts, preparedPrefix + identity];
}

/** The fields that the query returns as raw text, which must still be parsed. */
type Texts = Readonly<Record<'history' | 'oldest' | 'mark', string | null>>;

/** Parses the output of the status queries. Returns null if it is incomplete or malformed. */
export function parsePgStatus(output: string): PgStatus | null {
  // The first line is the JSON object, and the second begins with SYSTEM|TIMELINE|POSITION.
  const found = /^(\{.*\})\n(\d+)\|(\d+)\|([0-9A-F]+\/[0-9A-F]+)\|/.exec(output);
  if (found === null) return null;
  try {
    const facts = JSON.parse(found[1]!) as Omit<PgStatus, keyof Texts> & Texts;
    if (typeof facts.writes !== 'boolean' || !Array.isArray(facts.standbys)) return null;
    const oldest = facts.oldest ?? '0'.repeat(16);
    return {
      ...facts,
      system: found[2]!,
      timeline: Number(found[3]),
      position: positionOf(found[4]!),
      history: historyOf(facts.history ?? ''),
      oldest: hex(oldest.slice(0, 8)) * 2 ** 32 + hex(oldest.slice(8)) * facts.segmentBytes,
      mark: readMark(facts.mark),
    };
  } catch {
    return null; // The caller reports that the answer is not understood.
  }
}

const hex = (digits: string): number => Number.parseInt(digits, 16);

/** Parses the contents of a timeline history file. */
export function historyOf(text: string): PgStatus['history'] {
  return [...text.matchAll(/^(\d+)\t(\w+\/\w+)/gm)].map(([, timeline, end]) => ({
    timeline: Number(timeline),
    end: positionOf(end!),
  }));
}

/** Converts an LSN such as `16/B374D848` to a number of bytes. */
export function positionOf(lsn: string): number {
  const [high = '', low = ''] = lsn.split('/');
  return hex(high) * 2 ** 32 + hex(low);
}

/** Returns the primary's `pg_stat_replication` row for `node`, or undefined if it has none. */
export function standbyOf(
  {standbys}: Pick<PgStatus, 'standbys'>,
  node: string,
): Standby | undefined {
  return standbys.find((one) => one.node === node);
}

/**
 * Returns true if `node` is streaming from the primary, and has flushed the WAL up to `position`.
 */
export function streamsTo(primary: PgStatus, node: string, position = 0): boolean {
  const one = standbyOf(primary, node);
  return one !== undefined && one.streams && one.position >= position;
}

/** Returns true if `node` is a streaming synchronous standby that has the WAL up to `position`. */
export function isSyncStandby(primary: PgStatus, node: string, position = 0): boolean {
  if (isFallback(primary.names)) return false;
  return streamsTo(primary, node, position) && standbyOf(primary, node)!.isAwaited;
}

/** The advice for a data directory that does not belong to the primary's database cluster. */
export const foreignDataRemedy = 'if it is not needed, move it away, and ha clones a new standby';

/**
 * Describes how the local replica's major version or system identifier differs from that of `node`.
 * Returns null if both belong to the same database cluster.
 */
export function identityMismatch(own: Identity, other: Identity, node: string): string | null {
  if (own.major !== other.major)
    return `belongs to PostgreSQL ${own.major}, but ${node} runs ${other.major}`;
  if (own.system === other.system) return null;
  return `belongs to another database cluster (${own.system}) than ${node} (${other.system})`;
}
