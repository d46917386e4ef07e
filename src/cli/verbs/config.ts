/**
 * `ha config ACTION [SVC]` shows and checks the whole configuration or one service file. It can
 * also create, change, rename and remove a service, and show and restore generations.
 */

import {nearest} from '../../config/read/nearest.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';

/** Actions that need a service. */
const ofService = ['create', 'get', 'set', 'unset', 'edit', 'rename', 'remove'];
/** Actions whose operands are numbers of generations. */
const ofGenerations = ['history', 'diff', 'rollback'];
const actions = ['print', 'validate', ...ofService, ...ofGenerations];

export async function config(line: Invocation): Promise<number> {
  const {world, operands, command} = line;
  const [action = '', service, key] = operands;
  if (!actions.includes(action)) {
    const near = nearest(action, actions);
    const hint = near === null ? '' : `. Did you mean "${near}"?`;
    return misuse(
      world,
      command,
      `expected one of ${actions.join(', ')}, found "${action}"${hint}`,
    );
  }
  if (line.flags['hand-back'] === true && action !== 'remove') {
    return misuse(world, command, '--hand-back applies only to remove');
  }
  if (ofGenerations.includes(action)) {
    return (await import('../apply/generations.ts')).generations(line);
  }
  if (service === undefined && ofService.includes(action)) {
    return misuse(world, command, `${action} needs the name of a service`);
  }
  if (action === 'rename') {
    if (key === undefined)
      return misuse(world, command, `expected: ha config rename ${service} NEW`);
    return (await import('./rename-remove.ts')).rename(line);
  }
  const needsKeys = action === 'get' || action === 'set' || action === 'unset';
  if (key !== undefined && !needsKeys) {
    return misuse(world, command, `extra operand "${key}"; ${action} does not take a KEY`);
  }
  if (action === 'remove') return (await import('./rename-remove.ts')).remove(line);
  const invocation = key === undefined ? line : withKey(line, key);
  if (needsKeys && invocation.flags['kw'] === undefined) {
    return misuse(world, command, `${action} needs a KEY`);
  }
  if (action === 'print' && service === undefined) {
    return (await import('../config/print-cluster.ts')).printCluster(invocation);
  }
  if (['print', 'get', 'validate'].includes(action)) {
    return (await import('../config/read-service.ts')).readService(invocation);
  }
  if (action === 'create') {
    return (await import('../config/create-service.ts')).createService(invocation);
  }
  return (await import('../config/change-service.ts')).changeService(invocation);
}

/** `ha config get web nodes` means the same as `ha config get web --kw nodes`. */
function withKey(invocation: Invocation, key: string): Invocation {
  const {flags} = invocation;
  const more = (flags['kw'] as readonly string[] | undefined) ?? [];
  return {...invocation, flags: {...flags, kw: [key, ...more]}};
}
