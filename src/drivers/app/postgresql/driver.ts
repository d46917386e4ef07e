/**
 * PostgreSQL with synchronous replication. The instance is the server, which runs on each node. The
 * primary is its promotion. `rules/` has the decisions, and the files beside this one the calls.
 */

import type {Driver, DriverContext, StepOutcome} from '../../../failover/types.ts';
import type {DriverHost} from '../../kit/call.ts';
import {refused, timed} from '../../kit/outcome.ts';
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

const parts = {
  instance: {probe: probeInstance, start: startInstance, stop: stopInstance},
  primary: {probe: probePrimary, start: promote, stop: demote},
};

const partOf = ({part = 'instance'}: PostgresqlResource) => parts[part];

export function createPostgresqlDriver(
  host: DriverHost,
): Driver<PostgresqlResource> & {close(): void} {
  const memories = new Map<string, Memory>();
  const serverOf = (resource: PostgresqlResource, context: DriverContext): Server => {
    const key = `${resource.user} ${resource.data}`;
    if (!memories.has(key)) memories.set(key, new Memory());
    const server = new Server({host, resource, context}, memories.get(key)!);
    if (context.roles !== undefined) server.memory.noteLeader(server.leader);
    return server;
  };
  return {
    type: 'app.postgresql',
    startsAgain: true,
    label: ({part, data}) => (part === 'primary' ? 'postgresql primary' : `postgresql ${data}`),
    describe: ({part, programs, data}, action) => [
      part === 'primary' && action === 'start'
        ? `${programs}/psql -c 'select pg_promote()'`
        : `${programs}/pg_ctl ${action} -D ${data}`,
    ],
    async probe(resource, context) {
      const seen = await partOf(resource).probe(serverOf(resource, context)).catch(asTrouble);
      return seen instanceof Trouble ? answer('unknown', seen.message, seen.code) : seen;
    },
    async ready(resource, context) {
      if (resource.part === 'primary') return unmeasured('its instance answers for it');
      const found = await readiness(serverOf(resource, context)).catch(asTrouble);
      if (!(found instanceof Trouble)) return found;
      return {...(found.code === 'cancelled' ? unknown : refusal)(found.message), bars: true};
    },
    async start(resource, context) {
      const server = serverOf(resource, context);
      const outcome = await act(server, partOf(resource).start);
      const failure = outcome.kind === 'done' ? null : outcome.detail;
      if (resource.part === 'instance') server.memory.failure = failure;
      return outcome;
    },
    stop: (resource, context) => act(serverOf(resource, context), partOf(resource).stop),
    close() {
      for (const memory of memories.values()) memory.interrupt();
    },
  };
}

function act(server: Server, work: (server: Server) => Promise<string>): Promise<StepOutcome> {
  const {memory} = server;
  return timed(async () => {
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
  });
}
