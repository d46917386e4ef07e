/**
 * Generates and parses the configuration file with which ha runs the server. That file consists of
 * ha's defaults, an include of the user's file, and the settings that ha controls.
 */

import type {SyncSet} from '../../../../replica/record.ts';
import {nodeName} from '../../../../base/common/ids.ts';
import {slotOf} from '../config/slot-names.ts';
import type {PostgresqlResource} from '../type.ts';

export {slotOf};

/**
 * The limits that must be at least as high on a standby as on its primary. Each one is mapped to
 * its name in the output of pg_controldata.
 */
export const sharedLimits = {
  max_connections: 'max_connections',
  max_worker_processes: 'max_worker_processes',
  max_wal_senders: 'max_wal_senders',
  max_prepared_transactions: 'max_prepared_xacts',
  max_locks_per_transaction: 'max_locks_per_xact',
} as const;

/**
 * Returns the settings for a standby's command line, where they override all files. Backup tools
 * leave settings behind that would make a standby promote itself, pause or shut down. `hasTrigger`
 * is false from version 16 on, which has removed `promote_trigger_file`.
 */
export function standbyOverrides(hasTrigger: boolean): readonly string[] {
  const targets = ['', '_lsn', '_name', '_time', '_xid'].map((one) => `recovery_target${one}=`);
  const trigger = hasTrigger ? ['promote_trigger_file='] : [];
  return [...targets, ...trigger, 'recovery_target_timeline=latest', 'hot_standby=on'];
}

/** The variable inputs of the generated file, chiefly the synchronous standbys and the upstream. */
export interface SettingsInputs {
  /** The synchronous standbys, and how many of them must acknowledge a commit. */
  readonly awaited: SyncSet;
  /** With `synchronous_strict`, the standbys that commits wait for while `awaited` is empty. */
  readonly fallback?: StrictFallback;
  /** The node from which this server streams WAL. */
  readonly follows?: string;
  /** The address at which it connects to that node. The default is the result of `hostOf`. */
  readonly via?: string;
  /**
   * Set during a promotion, to shorten `wal_retrieve_retry_interval`. A standby without a primary
   * may sleep for that interval before it notices the promotion request.
   */
  readonly isPromoting?: true;
  /** True if there are logical slots with the `failover` option, which requires version 17. */
  readonly hasFailoverSlots?: boolean;
  /** The value of `wal_sender_timeout` in the user's files. */
  readonly senderTimeoutMs?: number | null;
  readonly copies?: Copies;
}

/**
 * The paths of the server's copies of the configuration files that ha distributes to all nodes
 * (config/carried.ts). `both` is a file that includes the user's `config_file` and `settings_file`.
 */
export type Copies = Readonly<Partial<Record<'both' | 'hba' | 'ident', string>>>;

/** The facts about the local node that are needed to generate the settings. */
export interface Site {
  readonly resource: PostgresqlResource;
  readonly node: string;
  /** The runtime directory, which holds the generated settings and the password file. */
  readonly folder: string;
  hostOf(node: string): string;
}

const senderTimeoutMsDefault = 60_000;

/** Returns the contents of the generated `postgresql.conf`. */
export function settingsText(site: Site, inputs: SettingsInputs): string {
  const {awaited, follows, via, isPromoting, hasFailoverSlots, senderTimeoutMs} = inputs;
  const {data, port, configFile, authDirectory, carried} = site.resource;
  const {both, hba, ident} = inputs.copies ?? {};
  // The replication connection gets a shorter `wal_sender_timeout`, unless the user has set one
  // that differs from the default.
  const isCustom = (senderTimeoutMs ?? senderTimeoutMsDefault) !== senderTimeoutMsDefault;
  const timeoutOption = isCustom ? '' : ' options=--wal_sender_timeout=10s';
  const options = `application_name=${site.node}${timeoutOption}`;
  const configDirectory = authDirectory ?? configFile.slice(0, configFile.lastIndexOf('/'));
  const lines = Object.entries({
    ...(hba === undefined && {hba_file: `${configDirectory}/pg_hba.conf`}),
    ...(ident === undefined && {ident_file: `${configDirectory}/pg_ident.conf`}),
    listen_addresses: '*',
    max_wal_senders: 32,
    max_replication_slots: 32,
    // These are set only on a standby, because on a primary they would affect its subscriptions.
    ...(follows !== undefined && {wal_receiver_timeout: '10s', wal_receiver_status_interval: '1s'}),
    // The last value of a setting wins, so the user's file can override the settings above.
    include: both ?? configFile,
    ...(hba !== undefined && {hba_file: hba}),
    ...(ident !== undefined && {ident_file: ident}),
    data_directory: data,
    port,
    wal_log_hints: 'on',
    wal_retrieve_retry_interval: isPromoting ? '10ms' : '500ms',
    primary_slot_name: slotOf(site.node),
    primary_conninfo: follows === undefined ? '' : `${connectionTo(site, follows, via)} ${options}`,
    synchronous_standby_names: namesOf(awaited, inputs.fallback),
    ...(hasFailoverSlots === true && {
      sync_replication_slots: 'on',
      hot_standby_feedback: 'on',
      // A logical consumer then receives a change only after every promotable standby has it, and
      // does not wait for any other standby.
      synchronized_standby_slots: awaited.copies.map(slotOf).join(','),
    }),
  }).map(([name, value]) => `${name} = '${String(value).replaceAll(/['\\]/g, '$&$&')}'\n`);
  const source = follows === undefined ? '' : `# It follows ${follows}\n`;
  const yours = carried?.settings ?? configFile;
  return `# Written by ha. Your settings belong in ${yours}.\n${source}${lines.join('')}`;
}

/**
 * Returns the address at which these settings stream from `node`, or null if they do not follow it.
 */
export function sourceIn(settings: string, {resource}: Site, node: string): string | null {
  const [, host = null] = /^primary_conninfo = 'host=(\S+) /m.exec(settings) ?? [];
  const [, followed] = /^# It follows (.*)/m.exec(settings) ?? [];
  // A file that release 0.4 has generated does not name the upstream node, so the address decides.
  const followsNode =
    followed === undefined ? host === resource.addresses.get(node) : followed === node;
  return followsNode ? host : null;
}

export const hasFailoverSlotsIn = (settings: string): boolean =>
  /^sync_replication_slots /m.test(settings);

/** Returns the libpq connection string with which the replication user connects to `node`. */
export function connectionTo(site: Site, node: string, host = site.hostOf(node)): string {
  const {resource, folder} = site;
  const {port, replicationUser} = resource;
  const login = `user=${replicationUser} passfile=${folder}/pgpass dbname=postgres`;
  // Without keepalives, a replica would wait for hours if its source lost power.
  const timeouts = 'connect_timeout=2 keepalives_idle=5 keepalives_interval=2 keepalives_count=5';
  return `host=${host} port=${port} ${login} ${timeouts}`;
}

/**
 * The nodes of which any one must acknowledge a commit while the primary has no synchronous
 * standby. It is null unless the service has `synchronous_strict`, and commits then do not wait.
 */
export type StrictFallback = readonly string[] | null;

/**
 * This name marks the fallback in `synchronous_standby_names`, and keeps its list from being empty.
 * No node can have it. Patroni's `*` is not used, because that would also match pg_receivewal.
 */
const fallbackMark = '"ha strict mode"';

/** Returns true if this value of `synchronous_standby_names` is the fallback of strict mode. */
export const isFallback = (names: string): boolean => names.includes(fallbackMark);

/**
 * Formats a quorum as a value of `synchronous_standby_names`. `ANY` is omitted if all standbys must
 * acknowledge, because it makes no difference then.
 */
export function namesOf({copies, acks}: SyncSet, fallback: StrictFallback = null): string {
  const quoted = (nodes: readonly string[]): string[] => nodes.map((one) => `"${one}"`);
  if (acks > 0)
    return `${acks < copies.length ? 'ANY ' : ''}${acks} (${quoted(copies).join(', ')})`;
  return fallback === null ? '' : `ANY 1 (${[...quoted(fallback), fallbackMark].join(', ')})`;
}

/**
 * Parses the synchronous standbys from the generated settings. The fallback of strict mode counts
 * as none, because its standbys are not known to have the earlier commits.
 */
export function awaitedIn(settings: string): SyncSet {
  const [, acks = 0, list = ''] =
    /^synchronous_standby_names = '(?:ANY )?(\d+) (.*)/m.exec(settings) ?? [];
  if (isFallback(list)) return {copies: [], acks: 0};
  const copies = [...list.matchAll(/"([^"]+)"/g)].map(([, node]) => nodeName(node!));
  return {copies, acks: Number(acks)};
}
