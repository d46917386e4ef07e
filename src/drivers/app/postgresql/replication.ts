/**
 * Maintains what a standby needs on the primary, namely the replication role, and a physical slot
 * that retains its WAL.
 *
 * `own` is the status of the server `here`, on which the SQL runs. WAL positions are byte offsets,
 * and `server.others` are the service's other nodes.
 */

import {createHash, createHmac, pbkdf2} from 'node:crypto';
import {promisify} from 'node:util';
import {slotsFile} from './config/former-start.ts';
import {dataFile, writePgpass} from './files.ts';
import type {PgStatus} from './rules/status.ts';
import {slotOf} from './rules/settings.ts';
import {lsnOf} from './rules/wal.ts';
import type {Server, Target} from './server.ts';

const listOf = (names: readonly string[]): string => `'{${names.join(',')}}'::name[]`;

/** Returns SQL that makes sure that each of these nodes has a valid slot. */
export const renewSlots = (nodes: readonly string[]): readonly string[] => renew(nodes.map(slotOf));

/**
 * Returns SQL that creates the missing slots. A slot that has exceeded `max_slot_wal_keep_size` no
 * longer retains any WAL, so it is dropped and created again.
 */
export function renew(names: readonly string[]): readonly string[] {
  return [
    `select pg_drop_replication_slot(slot_name) from pg_replication_slots
      where slot_name = any(${listOf(names)}) and not active and wal_status = 'lost'`,
    `select pg_create_physical_replication_slot(name, true) from unnest(${listOf(names)}) name
      where name not in (select slot_name from pg_replication_slots)`,
  ];
}

/** Drops those of the named slots that are not in use. */
export async function dropSlots(server: Server, here: Target, names: readonly string[]) {
  if (names.length === 0) return;
  await server.sql(here, [
    `select pg_drop_replication_slot(slot_name) from pg_replication_slots
      where slot_name = any(${listOf(names)}) and not active`,
  ]);
}

/**
 * Makes a slot that has no consumer retain the WAL from `to` on, by creating or advancing it. If
 * `to` is null, the slot is dropped.
 */
export async function holdSlot(
  server: Server,
  here: Target,
  own: PgStatus,
  [name, to]: readonly [string, number | null],
): Promise<void> {
  const from = own.slots[name];
  // A slot cannot be advanced beyond the WAL that a primary has flushed or a standby has replayed.
  const furthest = own.writes ? own.position : own.applied;
  // `from` is undefined if the slot does not exist, and null if it retains no WAL.
  if (to === null) await dropSlots(server, here, from === undefined ? [] : [name]);
  else if (typeof from !== 'number') await server.sql(here, renew([name]));
  else if (from < Math.min(to, furthest))
    await server.sql(here, [`select pg_replication_slot_advance('${name}', '${lsnOf(to)}')`]);
}

/**
 * Maintains on a standby the slots that it will need after a promotion. Each one retains the WAL
 * that its node still lacks, and all WAL since the last checkpoint, where a rewind would begin.
 */
export async function prepareSlots(
  server: Server,
  here: Target,
  own: PgStatus,
  primary: PgStatus,
): Promise<void> {
  for (const name of server.others.map(slotOf)) {
    const to = Math.min(own.checkpoint, primary.slots[name] ?? Infinity);
    await holdSlot(server, here, own, [name, to]);
  }
}

/**
 * Drops the standbys' slots that retain more than `slot_limit`. `max_slot_wal_keep_size` is not
 * used for this, because it would also apply to the user's slots. WAL since the last checkpoint is
 * exempt, because it is kept anyway. A standby creates its slot again when it returns.
 */
export async function limitSlots(server: Server, here: Target, own: PgStatus): Promise<void> {
  const oldest = Math.min(own.checkpoint, own.position - server.resource.slotLimit);
  const names = server.others
    .map(slotOf)
    .filter((name) => (own.slots[name] ?? Infinity) + own.segmentBytes < oldest);
  if (names.length === 0) return;
  server.context.log(`dropping ${names.join(', ')}, because it retains more WAL than slot_limit`);
  await server.sql(here, [
    `select pg_terminate_backend(active_pid), pg_sleep(0.1) from pg_replication_slots
      where slot_name = any(${listOf(names)}) and active`,
  ]);
  await dropSlots(server, here, names);
}

/**
 * Drops the slots of nodes that have left the service, and updates `slotsFile`. Only the slots in
 * that file are dropped, because a user's slot could also have a name that starts with `ha_`.
 */
export async function dropFormerSlots(server: Server, here: Target, own: PgStatus): Promise<void> {
  const {run} = server.memory;
  const wanted = server.others.map(slotOf);
  const noted = (run.slotNames ??= (await dataFile(server, slotsFile)) ?? '');
  const former = Object.keys(own.slots).filter(
    (name) => noted.split('\n').includes(name) && !wanted.includes(name),
  );
  await dropSlots(server, here, former);
  const text = [...wanted, ...former].map((name) => `${name}\n`).join('');
  if (text === noted) return;
  await writeSlotList(server, slotsFile, text);
  run.slotNames = text;
}

/** Replaces a file in the data directory that lists slots. */
export async function writeSlotList(server: Server, file: string, text: string): Promise<void> {
  const script = 'printf %s "$2" >"$1.new" && sync "$1.new" && mv "$1.new" "$1"';
  await server.run(['sh', '-c', script, 'sh', `${server.resource.data}/${file}`, text]);
}

/**
 * Creates the replication role, or updates its password. The role is also granted the functions
 * that pg_rewind calls. As a side effect, the password is written to the `pgpass` file.
 */
export async function ensureReplicationRole(
  server: Server,
  here: Target,
  own: PgStatus,
): Promise<void> {
  const verifier = await verifierOf(await writePgpass(server), own.system);
  // `login` is a checksum of the role's stored password, so a match means that nothing has changed.
  if (own.login === sha256(verifier).toString('hex')) return;
  const role = `"${server.resource.replicationUser}"`;
  // Keep the verifier out of the server's log, and do not wait for a standby, which may be unable
  // to log in yet.
  const quiet = `set log_statement = none; set log_min_error_statement = panic;
    set log_min_duration_statement = -1; set synchronous_commit = local`;
  const change = `begin read write;
    do $$ begin create role ${role}; exception when duplicate_object then end $$;
    alter role ${role} login replication password '${verifier}' valid until 'infinity';
    grant pg_monitor to ${role};
    grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean),
      pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to ${role};
    commit;`;
  await server.sql(here, [quiet, change], {hidden: [verifier]});
}

const sha256 = (data: string | Buffer): Buffer => createHash('sha256').update(data).digest();
const iterations = 4_096;

/**
 * Computes the SCRAM verifier (RFC 5803), so the server never sees the password itself. The salt is
 * derived from the system identifier, so every node computes the same verifier and can tell whether
 * the password has changed.
 */
async function verifierOf(password: string, system: string): Promise<string> {
  const salt = sha256(system).subarray(0, 16);
  const salted = await promisify(pbkdf2)(password, salt, iterations, 32, 'sha256');
  const keyOf = (name: string): Buffer => createHmac('sha256', salted).update(name).digest();
  const keys = [sha256(keyOf('Client Key')), keyOf('Server Key')].map((one) =>
    one.toString('base64'),
  );
  return `SCRAM-SHA-256$${iterations}:${salt.toString('base64')}$${keys.join(':')}`;
}
