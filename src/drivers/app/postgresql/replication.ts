/** What a standby needs on the primary: a role to log in with, and a slot that keeps its WAL. */

import {createHash, createHmac, pbkdf2} from 'node:crypto';
import {promisify} from 'node:util';
import {passPassword} from './files.ts';
import type {Look} from './rules/look.ts';
import {slotOf} from './rules/settings.ts';
import type {Server, Target} from './server.ts';

/** A slot that has passed its limit keeps nothing any more, so it is made anew. */
export function renewSlots(nodes: readonly string[]): readonly string[] {
  const names = `'{${nodes.map(slotOf).join(',')}}'::name[]`;
  return [
    `select pg_drop_replication_slot(slot_name) from pg_replication_slots
      where slot_name = any(${names}) and not active and wal_status = 'lost'`,
    `select pg_create_physical_replication_slot(name, true) from unnest(${names}) name
      where name not in (select slot_name from pg_replication_slots)`,
  ];
}

/**
 * A standby has the slots ready that it needs as the primary. They keep what an absent node lacks,
 * and all since the last checkpoint, where a rewind would begin.
 */
export async function prepareSlots(
  server: Server,
  here: Target,
  own: Look,
  primary: Look,
): Promise<void> {
  const commands = server.others.flatMap((node) => {
    const name = slotOf(node);
    const from = own.slots[name] ?? null;
    if (from === null) return renewSlots([node]);
    const to = Math.min(own.checkpoint, primary.slots[name] ?? Infinity);
    const lsn = `${Math.floor(to / 2 ** 32).toString(16)}/${(to % 2 ** 32).toString(16)}`;
    return from < to ? [`select pg_replication_slot_advance('${name}', '${lsn}')`] : [];
  });
  if (commands.length > 0) await server.sql(here, commands);
}

/** Drops the slots of nodes that have left the service. */
export async function dropIdleSlots(server: Server, here: Target, own: Look): Promise<void> {
  const idle = Object.keys(own.slots).filter((name) => !server.others.map(slotOf).includes(name));
  if (idle.length === 0) return;
  await server.sql(here, [
    `select pg_drop_replication_slot(slot_name) from pg_replication_slots
      where slot_name = any('{${idle.join(',')}}') and not active`,
  ]);
}

/** Creates the role, or gives it a new password. The functions are those that pg_rewind calls. */
export async function keepRole(server: Server, here: Target, own: Look): Promise<void> {
  const verifier = await verifierOf(await passPassword(server), own.system);
  if (own.login === sha256(verifier).toString('hex')) return;
  const role = `"${server.resource.replicationUser}"`;
  const quiet = `set log_statement = none; set log_min_error_statement = panic;
    set log_min_duration_statement = -1; set synchronous_commit = local`;
  const change = `begin read write;
    do $$ begin create role ${role}; exception when duplicate_object then end $$;
    alter role ${role} login replication password '${verifier}';
    grant pg_monitor to ${role};
    grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean),
      pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to ${role};
    commit;`;
  await server.sql(here, [quiet, change], {hidden: [verifier]});
}

const sha256 = (data: string | Buffer): Buffer => createHash('sha256').update(data).digest();
const iterations = 4_096;

/**
 * What SCRAM stores in place of a password (RFC 5803), so the server never sees the password. The
 * salt comes from the database, so that each node can tell whether the password has changed.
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
