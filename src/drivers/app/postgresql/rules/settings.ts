/** The configuration with which the server runs: defaults, the user's file, and what ha decides. */

import type {Quorum} from '../../../../base/common/copy-record.ts';
import {nodeName} from '../../../../base/common/ids.ts';
import type {PostgresqlResource} from '../type.ts';

/** A standby needs each of these as high as its primary has it. With its name in pg_controldata. */
export const sharedLimits = {
  max_connections: 'max_connections',
  max_worker_processes: 'max_worker_processes',
  max_wal_senders: 'max_wal_senders',
  max_prepared_transactions: 'max_prepared_xacts',
  max_locks_per_transaction: 'max_locks_per_xact',
} as const;

/**
 * For the command line of a standby, which overrules all files. A backup tool leaves lines behind
 * with which it would promote itself, pause or end. Version 16 has no file that promotes any more.
 */
export function overruling(hasTrigger: boolean): readonly string[] {
  const targets = ['', '_lsn', '_name', '_time', '_xid'].map((one) => `recovery_target${one}=`);
  const trigger = hasTrigger ? ['promote_trigger_file='] : [];
  return [...targets, ...trigger, 'recovery_target_timeline=latest', 'hot_standby=on'];
}

export interface Course {
  readonly awaited: Quorum;
  /** The node whose WAL it fetches. */
  readonly follows?: string;
  /** The address at which it does. Default: `hostOf`. */
  readonly via?: string;
  /** A standby without a primary may sleep for one interval before it heeds its promotion. */
  readonly isPromoting?: true;
  /** True if there are logical slots that ask to survive a failover. Only from version 17 on. */
  readonly hasFailoverSlots?: boolean;
  /** `wal_sender_timeout`, as the user's files have it. */
  readonly senderTimeoutMs?: number | null;
  readonly copies?: Copies;
}

/** The paths of the copies of the files that the service names: see `copyNames`. */
export type Copies = Readonly<Partial<Record<'both' | 'hba' | 'ident', string>>>;

export interface Site {
  readonly resource: PostgresqlResource;
  readonly node: string;
  /** Has the settings and the password. */
  readonly folder: string;
  hostOf(node: string): string;
}

const senderTimeoutMsDefault = 60_000;

export function settingsText(site: Site, course: Course): string {
  const {awaited, follows, via, isPromoting, hasFailoverSlots, senderTimeoutMs} = course;
  const {data, port, configFile, carried} = site.resource;
  const {both, hba, ident} = course.copies ?? {};
  // Only for this connection, and only if the user has chosen none.
  const isChosen = (senderTimeoutMs ?? senderTimeoutMsDefault) !== senderTimeoutMsDefault;
  const own = `application_name=${site.node}${isChosen ? '' : ' options=--wal_sender_timeout=10s'}`;
  const beside = configFile.slice(0, configFile.lastIndexOf('/'));
  const lines = Object.entries({
    ...(hba === undefined && {hba_file: `${beside}/pg_hba.conf`}),
    ...(ident === undefined && {ident_file: `${beside}/pg_ident.conf`}),
    listen_addresses: '*',
    max_wal_senders: 32,
    max_replication_slots: 32,
    // On a primary they would hold for its subscriptions.
    ...(follows !== undefined && {wal_receiver_timeout: '10s', wal_receiver_status_interval: '1s'}),
    // The last value counts, so the user may change those above.
    include: both ?? configFile,
    ...(hba !== undefined && {hba_file: hba}),
    ...(ident !== undefined && {ident_file: ident}),
    data_directory: data,
    port,
    wal_log_hints: 'on',
    wal_retrieve_retry_interval: isPromoting ? '10ms' : '500ms',
    primary_slot_name: slotOf(site.node),
    primary_conninfo: follows === undefined ? '' : `${connectionTo(site, follows, via)} ${own}`,
    synchronous_standby_names: namesOf(awaited),
    ...(hasFailoverSlots === true && {
      sync_replication_slots: 'on',
      hot_standby_feedback: 'on',
      // A consumer gets only what each copy has that could be promoted, and waits for no other.
      synchronized_standby_slots: awaited.copies.map(slotOf).join(','),
    }),
  }).map(([name, value]) => `${name} = '${String(value).replaceAll(/['\\]/g, '$&$&')}'\n`);
  const source = follows === undefined ? '' : `# It follows ${follows}\n`;
  const yours = carried?.settings ?? configFile;
  return `# Written by ha. Your settings belong in ${yours}.\n${source}${lines.join('')}`;
}

/** The address at which these settings follow that node. Null if they do not follow it. */
export function sourceIn(settings: string, {resource}: Site, node: string): string | null {
  const [, host = null] = /^primary_conninfo = 'host=(\S+) /m.exec(settings) ?? [];
  const [, followed] = /^# It follows (.*)/m.exec(settings) ?? [];
  // peer 0.4: its files do not name the node.
  const isThat = followed === undefined ? host === resource.addresses.get(node) : followed === node;
  return isThat ? host : null;
}

export const hasFailoverSlotsIn = (settings: string): boolean =>
  /^sync_replication_slots /m.test(settings);

export function connectionTo(site: Site, node: string, host = site.hostOf(node)): string {
  const {resource, folder} = site;
  const {port, replicationUser} = resource;
  const login = `user=${replicationUser} passfile=${folder}/pgpass dbname=postgres`;
  // A copy must not wait for hours if its source loses its power.
  const patience = 'connect_timeout=2 keepalives_idle=5 keepalives_interval=2 keepalives_count=5';
  return `host=${host} port=${port} ${login} ${patience}`;
}

/** Without `ANY` a standby of release 0.3 sees that it is awaited. */
export function namesOf({copies, acks}: Quorum): string {
  const list = copies.map((one) => `"${one}"`).join(', ');
  return acks === 0 ? '' : `${acks < copies.length ? 'ANY ' : ''}${acks} (${list})`;
}

export function awaitedIn(settings: string): Quorum {
  const [, acks = 0, list = ''] =
    /^synchronous_standby_names = '(?:ANY )?(\d+) (.*)/m.exec(settings) ?? [];
  const copies = [...list.matchAll(/"([^"]+)"/g)].map(([, node]) => nodeName(node!));
  return {copies, acks: Number(acks)};
}

/** The name of a slot has only small letters, digits and `_`. */
export function slotOf(node: string): string {
  return `ha_${node.replaceAll(/[^a-z0-9]/g, (one) => `_${one.charCodeAt(0).toString(16)}`)}`.slice(
    0,
    63,
  );
}
