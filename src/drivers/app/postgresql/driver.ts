/**
 * PostgreSQL with synchronous replication. The instance is the server, which runs on each node. The
 * primary is its promotion. `rules/` has the decisions, and the files beside this one the calls.
 */

import type {DriverHost} from '../../kit/call.ts';
import {refused, type Untimed} from '../../kit/outcome.ts';
import {refusal, unknown, unmeasured} from '../../kit/ready/answers.ts';
import {answer} from '../../kit/verdict.ts';
import {probeInstance} from './instance.ts';
import {Memory} from './memory.ts';
import {probePrimary} from './primary.ts';
import {demote, promote, stopInstance} from './promote.ts';
import {asTrouble, Server, Trouble} from './server.ts';
import {readiness} from './standby.ts';
import {startInstance} from './start.ts';
import type {PostgresqlResource} from './type.ts';
import {defineDriver, type Act, type DefinedDriver} from '../../kit/act.ts';

const parts = {
  instance: {probe: probeInstance, start: startInstance, stop: stopInstance},
  primary: {probe: probePrimary, start: promote, stop: demote},
};

const partOf = ({part = 'instance'}: PostgresqlResource) => parts[part];

export function createPostgresqlDriver(
  host: DriverHost,
): DefinedDriver<PostgresqlResource> & {close(): void} {
  const memories = new Map<string, Memory>();
  const serverOf = (act: Act<PostgresqlResource>): Server => {
    const {resource, context} = act;
    const key = `${resource.user} ${resource.data}`;
    if (!memories.has(key)) memories.set(key, new Memory());
    const server = new Server(act, memories.get(key)!);
    if (context.roles !== undefined) server.memory.noteLeader(server.leader);
    return server;
  };
  const driver = defineDriver<PostgresqlResource>(host, {
    type: 'app.postgresql',
    startsAgain: true,
    label: ({part, data}) => (part === 'primary' ? 'postgresql primary' : `postgresql ${data}`),
    describe: ({part, programs, data}, action) => [
      part === 'primary' && action === 'start'
        ? `${programs}/psql -c 'select pg_promote()'`
        : `${programs}/pg_ctl ${action} -D ${data}`,
    ],
    async probe(act) {
      const seen = await partOf(act.resource).probe(serverOf(act)).catch(asTrouble);
      return seen instanceof Trouble ? answer('unknown', seen.message, seen.code) : seen;
    },
    async ready(act) {
      if (act.resource.part === 'primary') return unmeasured('its instance answers for it');
      const found = await readiness(serverOf(act)).catch(asTrouble);
      if (!(found instanceof Trouble)) return found;
      return {...(found.code === 'cancelled' ? unknown : refusal)(found.message), bars: true};
    },
    async start(act) {
      const server = serverOf(act);
      const outcome = await change(server, partOf(act.resource).start);
      const failure = outcome.kind === 'done' ? null : outcome.detail;
      if (act.resource.part === 'instance') server.memory.failure = failure;
      return outcome;
    },
    stop: (act) => change(serverOf(act), partOf(act.resource).stop),
  });
  const close = (): void => {
    for (const memory of memories.values()) memory.interrupt();
  };
  return {...driver, close};
}

async function change(server: Server, work: (server: Server) => Promise<string>): Promise<Untimed> {
  const {memory} = server;

  memory.interrupt();
  memory.actions += 1;
  const end = await work(server)
    .catch(asTrouble)
    .finally(() => {
      memory.actions -= 1;
      memory.interrupt();
    });
  if (!(end instanceof Trouble)) return {kind: 'done', detail: end};
  const {code, message: detail} = end;
  if (!server.isTouched) return refused(detail, code);
  return {
    kind: ['timed-out', 'cancelled', 'signalled'].includes(code) ? 'unknown' : 'failed',
    code,
    detail,
  };
}
