/**
 * `ha witness` sets up a third machine as a tie-breaker for clusters, and connects clusters to it.
 */

import type {Invocation, Verb} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {recordOf} from '../witness/host.ts';
import {list} from '../witness/list.ts';
import {add, create, remove, renew, restore} from '../witness/serve.ts';
import {check, use} from '../witness/use.ts';
import {initFailure} from './init.ts';

const actions: Readonly<Record<string, Verb>> = {
  create,
  add,
  list,
  renew,
  remove,
  restore,
  use,
  check,
  serve: async (invocation) => (await import('../witness/run-port.ts')).runPort(invocation),
};

export async function witness(invocation: Invocation): Promise<number> {
  const {world, command, operands, paths, flags} = invocation;
  const [action] = operands;
  if (action !== 'use' && (flags['dry-run'] === true || flags['force'] === true)) {
    return misuse(world, command, '--dry-run and --force are only for "ha witness use"');
  }
  try {
    if (action === undefined) {
      return await ((await recordOf(paths)) === null ? check : list)(invocation);
    }
    const verb = Object.hasOwn(actions, action) ? actions[action] : undefined;
    if (verb !== undefined) return await verb(invocation);
    const expected = Object.keys(actions).join(', ');
    return misuse(world, command, `expected ${expected}, found "${action}"`);
  } catch (error) {
    const {text, exit} = initFailure(paths.conf, error);
    world.stderr.write(text);
    return exit;
  }
}
