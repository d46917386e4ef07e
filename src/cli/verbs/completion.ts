/**
 * `ha completion SHELL` prints a completion script. The script calls `ha completion services` and
 * `ha completion nodes` to get the names, and `ha completion key:WORD` for keys and values.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {askView} from '../ask-daemon/ask.ts';
import {bashScript, fishScript, zshScript} from '../command-line/completion-scripts.ts';
import type {CommandSpec, Program} from '../command-line/command-spec.ts';
import type {Invocation, Verb} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';

const scripts: Readonly<Record<string, (commands: readonly CommandSpec[]) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript,
};

export function completionOf({commands}: Program): Verb {
  return (invocation) => completion(invocation, commands);
}

async function completion(
  invocation: Invocation,
  commands: readonly CommandSpec[],
): Promise<number> {
  const {world, operands, command} = invocation;
  const what = operands[0]!;
  if (what === 'services' || what === 'nodes') return names(invocation, what);
  if (what.startsWith('key:')) {
    const {completeKey} = await import('../../config/edit/complete-key.ts');
    for (const word of completeKey(what.slice('key:'.length))) world.stdout.write(`${word}\n`);
    return exitCodes.done;
  }
  const script = Object.hasOwn(scripts, what) ? scripts[what] : undefined;
  if (script === undefined) {
    return misuse(world, command, `expected bash, zsh or fish, found "${what}"`);
  }
  world.stdout.write(script(commands));
  return exitCodes.done;
}

/**
 * Prints the names of the services or nodes. Errors are not printed, because they would appear in
 * the middle of the user's command line.
 */
async function names(invocation: Invocation, what: 'services' | 'nodes'): Promise<number> {
  const {world} = invocation;
  const stderr = {...world.stderr, write: () => undefined};
  const seen = await askView({...invocation, world: {...world, stderr}}, null);
  if (typeof seen === 'number') return exitCodes.done;
  for (const {name} of seen.view[what]) world.stdout.write(`${printable(name)}\n`);
  return exitCodes.done;
}
