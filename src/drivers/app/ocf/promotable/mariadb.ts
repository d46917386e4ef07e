/**
 * The agent `mariadb` calls a standby healthy, and elects it, even if its replication has stopped
 * at an error or was never set up. So its server is asked, with the parameters of the agent.
 */

import {call, notReady, quotedOutput, ready, sentence, succeeded, unknown} from '../../../kit.ts';
import type {Act, Readiness} from '../../../kit.ts';
import type {OcfResource} from '../type.ts';

/** A standby under load is often a few seconds behind. */
const lagSecondsMax = 10;

/** For a standby whose primary runs. Null for other agents. */
export async function replicationOf(act: Act<OcfResource>): Promise<Readiness | null> {
  const {provider, agent, parameters} = act.resource;
  if (provider !== 'heartbeat' || agent !== 'mariadb') return null;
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
      '--execute=SHOW SLAVE STATUS',
    ],
    environment: {MYSQL_PWD: password},
    hidden: [password],
  });
  if (succeeded(result)) return readReplication(result.stdout);
  return unknown(sentence(client, result));
}

function readReplication(status: string): Readiness {
  const field = (name: string): string =>
    new RegExp(`^ *${name}: (.*)$`, 'm').exec(status)?.[1] ?? '';
  // The text of an error in a statement may have the data of a row.
  const code = field('Last_SQL_Errno');
  const error = Number(code) > 0 ? `error ${code}` : quotedOutput(field('Last_IO_Error'), 200);
  const why = error === '' ? '' : `: ${error}`;
  const receives = field('Slave_IO_Running');
  if (field('Slave_SQL_Running') !== 'Yes' || receives === 'No')
    return {word: 'not-ready', detail: `its replication has stopped${why}`, bars: true};
  if (receives !== 'Yes') return notReady(`it is not connected to the primary${why}`);
  const lag = Number(field('Seconds_Behind_Master'));
  if (lag > lagSecondsMax) return {word: 'behind', detail: `its replica is ${lag} s behind`};
  return ready('it replicates');
}
