/** All that is asked of a server, in one connection. Positions are bytes of WAL. */

import {markFile, readMark, type Mark} from './mark.ts';
import {sharedLimits} from './settings.ts';

export interface Identity {
  /** The system identifier, which all copies of a database cluster have in common. */
  readonly system: string;
  readonly major: number;
}

/** What a primary tells of its standbys. */
export type Followed = Pick<Look, 'position' | 'standbys' | 'waits'>;

export interface Look extends Identity {
  readonly writes: boolean;
  readonly timeline: number;
  /** The end of the WAL on its disk. */
  readonly position: number;
  /** What a restart reaches for sure: what was replayed, or the last checkpoint of a primary. */
  readonly applied: number;
  /** Where each timeline before the newest one ends. */
  readonly history: readonly {readonly timeline: number; readonly end: number}[];
  /** Where its last checkpoint began. */
  readonly checkpoint: number;
  readonly checkpointTimeline: number;
  /** Where the WAL that it still has begins. */
  readonly oldest: number;
  readonly segmentBytes: number;
  readonly mark: Mark | null;
  /** True if it has replayed its own WAL, and has asked for more. */
  readonly hasAsked: boolean;
  /** True if it has replayed its own WAL, so that `position` is all that it has. */
  readonly isSettled: boolean;
  readonly receives: boolean;
  readonly isPaused: boolean;
  readonly standbys: readonly Standby[];
  /** True if a commit waits for a standby. */
  readonly waits: boolean;
  /** From where each slot of ha keeps the WAL. Null if it has passed its limit. */
  readonly slots: Readonly<Record<string, number | null>>;
  /** `synchronous_standby_names` and `synchronous_commit`. */
  readonly names: string;
  readonly commitLevel: string;
  /** When the oldest statement began that waits for a standby, if that is over a second ago. */
  readonly waitsSince: string | null;
  /** The age of the last commit or checkpoint that a standby has replayed. */
  readonly replayedAgeMs: number;
  /** Changed settings that need a restart. It would not lower a raised limit of a standby. */
  readonly pending: readonly string[];
  readonly limits: Readonly<Record<string, number>>;
  /** True if one of `limits` was raised for the start. */
  readonly isRaised: boolean;
  /** A checksum of the stored password of the replication user. Only a superuser sees it. */
  readonly login: string | null;
  /** When the rules for logins were loaded and changed, in seconds. Only a superuser sees it. */
  readonly rules: {
    readonly loaded: number;
    readonly changed: number;
    readonly mayLogIn: boolean;
  } | null;
  /** Of a primary: the end of the WAL in its memory. */
  readonly inserted: number;
  /** True if any change makes it archive a file of WAL soon. */
  readonly archivesByTime: boolean;
}

export interface Standby {
  readonly node: string;
  readonly streams: boolean;
  readonly isAwaited: boolean;
  readonly position: number;
}

const limitNames = Object.keys(sharedLimits)
  .map((name) => `'${name}'`)
  .join(', ');
const fileText = (path: string): string =>
  `encode(pg_read_binary_file(${path}, 0, 2000000, true), 'escape')`;

/** A statement that begins so is planned only once for each connection. */
export const often = '/* often */ ';

const waiting = `from pg_stat_get_activity(null) where wait_event = 'SyncRep'`;

/**
 * Only a primary answers. While the answer stays the same, so does that to `lookCommands`: whatever
 * else that shows changes only with the WAL, or by a reload or a restart.
 */
export const glanceCommand = `${often}select pg_current_wal_flush_lsn(),
  pg_current_wal_insert_lsn(), pg_conf_load_time(), pg_postmaster_start_time(),
  ${fileText(`'${markFile}'`)},
  array(select row(pid, state, sent_lsn, flush_lsn, sync_state) from pg_stat_get_wal_senders()),
  array(select row(query_start,
    query_start < now() - interval '1s') ${waiting}),
  array(select row(slot_name, restart_lsn, wal_status, active) from pg_get_replication_slots())
  where not pg_is_in_recovery()`;

/** A primary adds a line like the answer to IDENTIFY_SYSTEM, which a standby must be asked. */
export function lookCommands(role: string | null): readonly string[] {
  const login = `(select encode(sha256(rolpassword::bytea), 'hex') from pg_authid
    where rolname = '${role}' and rolcanlogin and rolreplication
      and coalesce(rolvaliduntil, 'infinity') = 'infinity')`;
  const rules = `jsonb_build_object('loaded', extract(epoch from pg_conf_load_time()),
    'changed', (select extract(epoch from max(change)) from unnest('{hba_file,ident_file}'::text[])
      name, pg_stat_file(current_setting(name), true)),
    'mayLogIn', (select rolcanlogin and datallowconn from pg_roles, pg_database
      where rolname = session_user and datname = current_database()))`;
  // The flag stays on a setting whose line was added, and removed again.
  const isWanted = `and (source <> 'default'
    or name in (select lower(name) from pg_file_settings))`;
  const facts = `select jsonb_build_object(
    'rules', ${role === null ? 'null' : rules},
    'inserted', case when reads then 0 else pg_current_wal_insert_lsn() - '0/0' end,
    'archivesByTime', current_setting('archive_mode') <> 'off'
      and current_setting('archive_timeout') <> '0',
    'major', current_setting('server_version_num')::int / 10000,
    'writes', not reads,
    'applied', case when reads then pg_last_wal_replay_lsn() else redo_lsn end - '0/0',
    'history', (select ${fileText(`'pg_wal/' || max(name)`)}
      from pg_ls_waldir() where name like '%.history'),
    'checkpoint', redo_lsn - '0/0',
    'checkpointTimeline', timeline_id,
    'oldest', (select min(substr(name, 9) collate "C") from pg_ls_waldir()
      where name ~ '^[0-9A-F]{24}$'),
    'segmentBytes', pg_size_bytes(current_setting('wal_segment_size')),
    'mark', ${fileText(`'${markFile}'`)},
    'hasAsked', pg_last_wal_receive_lsn() is not null,
    'isSettled', pg_last_wal_receive_lsn() is not null or exists(select from pg_stat_activity
      where backend_type = 'startup' and wait_event = 'RecoveryRetrieveRetryInterval'),
    'receives', exists(select from pg_stat_wal_receiver where status = 'streaming'),
    'isPaused', case when reads then pg_is_wal_replay_paused() else false end,
    'standbys', array(select jsonb_build_object('node', application_name,
      'streams', state = 'streaming', 'isAwaited', sync_state in ('sync', 'quorum'),
      'position', least(sent_lsn, flush_lsn) - '0/0')
      from pg_stat_replication where flush_lsn is not null),
    'waits', exists(select ${waiting}),
    'waitsSince', (select min(query_start) ${waiting} and query_start < now() - interval '1s'),
    'slots', (select coalesce(jsonb_object_agg(slot_name,
      case when wal_status <> 'lost' then restart_lsn - '0/0' end), '{}')
      from pg_replication_slots where slot_name ~ '^ha_' and slot_type = 'physical'),
    'names', current_setting('synchronous_standby_names'),
    'commitLevel', current_setting('synchronous_commit'),
    'replayedAgeMs', greatest(1, round(1000 * extract(epoch
      from now() - greatest(pg_last_xact_replay_timestamp(), checkpoint_time)))),
    'pending', array(select name from pg_settings where pending_restart
      ${role === null ? '' : isWanted}
      and not (source = 'command line' and (reads or name not in (${limitNames})))),
    'limits', limits, 'isRaised', raised, 'login', ${role === null ? 'null' : login})
    from pg_is_in_recovery() reads, pg_control_checkpoint(),
      (select jsonb_object_agg(name, setting::int) limits, bool_or(source = 'command line') raised
        from pg_settings where name in (${limitNames})) settings`;
  const identity = `select system_identifier,
    ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::int,
    pg_current_wal_flush_lsn(), '' from pg_control_system() where not pg_is_in_recovery()`;
  return [often + facts, often + identity];
}

type Texts = Readonly<Record<'history' | 'oldest' | 'mark', string | null>>;

/** Null if the output is not understood. */
export function readLook(output: string): Look | null {
  const found = /^(\{.*\})\n(\d+)\|(\d+)\|([0-9A-F]+\/[0-9A-F]+)\|/.exec(output);
  if (found === null) return null;
  try {
    const facts = JSON.parse(found[1]!) as Omit<Look, keyof Texts> & Texts;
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

export function historyOf(text: string): Look['history'] {
  return [...text.matchAll(/^(\d+)\t(\w+\/\w+)/gm)].map(([, timeline, end]) => ({
    timeline: Number(timeline),
    end: positionOf(end!),
  }));
}

export function positionOf(lsn: string): number {
  const [high = '', low = ''] = lsn.split('/');
  return hex(high) * 2 ** 32 + hex(low);
}

export function standbyOf({standbys}: Pick<Look, 'standbys'>, node: string): Standby | undefined {
  return standbys.find((one) => one.node === node);
}

/** True if the node gets the WAL, and has all that was written up to `position`. */
export function streamsTo(primary: Look, node: string, position = 0): boolean {
  const one = standbyOf(primary, node);
  return one !== undefined && one.streams && one.position >= position;
}

/** True if commits wait for it too. */
export function isInStep(primary: Look, node: string, position = 0): boolean {
  return streamsTo(primary, node, position) && standbyOf(primary, node)!.isAwaited;
}

/** Says how the local copy differs from that of `node`. Null if both are the same database. */
export function strangeness(own: Identity, other: Identity, node: string): string | null {
  if (own.major !== other.major)
    return `is of PostgreSQL ${own.major}, but ${node} runs ${other.major}`;
  if (own.system === other.system) return null;
  return `belongs to another database cluster (${own.system}) than ${node} (${other.system})`;
}
