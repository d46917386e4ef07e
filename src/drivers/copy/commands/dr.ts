/**
 * `ha dr ACTION [SVC]` shows the age of each replica, tests replicas, sets up replication, and
 * moves services to another site and back.
 */

import {serviceName} from '../../../base/common/ids.ts';
import type {TrialOrder} from '../../../base/common/trial.ts';
import {nodeFlag} from '../../../cli/ask-daemon/ask.ts';
import {drStatus} from './copy-status.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import {carryOut} from '../../../cli/ask-daemon/wait-options.ts';
import {misuse} from '../../../cli/command-line/usage.ts';

const actions = [
  'status',
  'test',
  'failover',
  'failback',
  'setup-user',
  'check-user',
  'adopt',
  'serve',
] as const;

export async function dr(invocation: Invocation): Promise<number> {
  const {world, operands, command} = invocation;
  const [word = '', service] = operands;
  const action = actions.find((one) => one === word);
  if (action === 'status') return drStatus(invocation, service ?? null);
  if (action === undefined) {
    return misuse(world, command, `expected one of ${actions.join(', ')}, found "${word}"`);
  }
  if (nodeFlag(invocation) !== null && !['test', 'failover', 'failback'].includes(action)) {
    return misuse(
      world,
      command,
      `${action} works only on this machine, and does not accept --node`,
    );
  }
  if (action === 'setup-user' || action === 'check-user') {
    return (await import('./setup-user.ts')).setupUser(invocation, action);
  }
  if (service === undefined) {
    const what = action === 'adopt' ? 'a file: ha dr adopt FILE' : `a service: ha dr ${action} SVC`;
    return misuse(world, command, `expected ${what}`);
  }
  if (action === 'test') return test(invocation, service);
  if (action === 'adopt') return (await import('./adopt-disks.ts')).adopt(invocation, service);
  if (action === 'serve') return (await import('./serve-copies.ts')).serve(invocation, service);
  const {failover, failback} = await import('../../../cli/verbs/move-with-data.ts');
  return action === 'failover' ? failover(invocation, service) : failback(invocation, service);
}

async function test(invocation: Invocation, service: string): Promise<number> {
  const {world, command} = invocation;
  const order = trialOf(invocation);
  if (typeof order === 'string') return misuse(world, command, order);
  return carryOut(invocation, `the test of ${service}`, ({wait}) => ({
    op: 'trial',
    node: nodeFlag(invocation),
    service: serviceName(service),
    ...order,
    dryRun: invocation.flags['dry-run'] === true,
    ...(wait ? {} : {wait}),
  }));
}

/**
 * Returns what `ha dr test` should do: end the test of a replica (`--end`), switch it to another
 * snapshot (`--move`), or begin a test (`--at`, or no option). Returns an error message if more
 * than one of these options is given.
 */
function trialOf({flags}: Invocation): Omit<TrialOrder, 'dryRun'> | string {
  const {at, move, end} = flags;
  const given = [at, move, end].filter((one) => one !== undefined);
  if (given.length > 1) return 'give only one of --at, --move and --end';
  if (end === true) return {step: 'end', at: null};
  if (typeof move === 'string') return {step: 'move', at: move};
  return {step: 'begin', at: typeof at === 'string' ? at : null};
}
