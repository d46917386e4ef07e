/**
 * Queries the server of the agent `mariadb`, with the agent's own parameters. That agent calls a
 * standby healthy, and elects it, even if its replication has stopped or was never set up.
 *
 * MariaDB never overwrites a standby. A former primary with a transaction that the new primary
 * lacks is refused with error 1236, and keeps its data.
 */

import {withoutSecrets} from '../../../../../base/host/output.ts';
import {call, quotedOutput, sentence, succeeded} from '../../../../kit.ts';
import type {Position} from './position.ts';
import type {NoState, OcfAct, Server, ServerState} from './server.ts';

/** The position is read first, so that a commit which is counted there and waits is seen to wait. */
const question =
  'SELECT @@gtid_current_pos AS Position, @@read_only + 0 AS Read_Only; SHOW SLAVE STATUS; ' +
  "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_wait_sessions'";

export const mariadb: Server = {
  unit: 'transactions',
  async state(act) {
    const answer = await sql(act, question);
    return typeof answer === 'string' ? readState(answer) : answer;
  },
  async blockWrites(act) {
    await sql(act, 'SET GLOBAL read_only = ON');
  },
  durable: (position) => ({
    database: 0,
    era: 0,
    offset: Object.values(position).reduce((sum, number) => sum + number, 0),
  }),
};

async function sql(act: OcfAct, statements: string): Promise<string | NoState> {
  const {parameters} = act.resource;
  const client = parameters.get('client_binary') ?? 'mysql';
  const password = parameters.get('replication_passwd') ?? '';
  const result = await call({
    ...act,
    action: 'status',
    argv: [
      client,
      // A password in an option file would win over that in the environment.
      '--no-defaults',
      `--socket=${parameters.get('socket') ?? '/var/run/mysqld/mysqld.sock'}`,
      `--user=${parameters.get('replication_user') ?? 'root'}`,
      '--vertical',
      `--execute=${statements}`,
    ],
    environment: {MYSQL_PWD: password},
  });
  // The answer is not masked, because a password such as "Position" would damage it.
  if (succeeded(result)) return result.stdout;
  return {fault: withoutSecrets(sentence(client, result), [password])};
}

function readState(text: string): ServerState | NoState {
  const field = (name: string): string =>
    new RegExp(`^ *${name}: (.*)$`, 'm').exec(text)?.[1] ?? '';
  if (field('Read_Only') === '') return {fault: 'MariaDB has not stated its position'};
  const applied = positionOf(field('Position'));
  const [receives, applies] = [field('Slave_IO_Running'), field('Slave_SQL_Running') === 'Yes'];
  // The text of an error in a statement may have the data of a row.
  const code = field('Last_SQL_Errno');
  const isPrimary = field('Read_Only') === '0';
  const received = isPrimary ? applied : positionOf(`${field('Position')},${field('Gtid_IO_Pos')}`);
  return {
    isPrimary,
    link: !applies || receives === 'No' ? 'stopped' : receives === 'Yes' ? 'up' : 'down',
    error: Number(code) > 0 ? `error ${code}` : quotedOutput(field('Last_IO_Error'), 200),
    applied,
    received,
    end: received,
    // A commit that waits for a standby already has its GTID, but is not confirmed yet.
    confirmed: Number(field('Value')) > 0 ? null : applied,
    ...(applies && {applyLagMs: 1_000 * (Number(field('Seconds_Behind_Master')) || 0)}),
  };
}

/** Reads a list of GTIDs, each `DOMAIN-SERVER-SEQUENCE`, and keeps the highest of each domain. */
function positionOf(gtids: string): Position {
  const position: Record<string, number> = {};
  for (const [, domain, sequence] of gtids.matchAll(/(\d+)-\d+-(\d+)/g))
    position[domain!] = Math.max(position[domain!] ?? 0, Number(sequence));
  return position;
}
