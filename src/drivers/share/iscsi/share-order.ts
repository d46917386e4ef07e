/** Runs the commands for one start, stop or probe of an iSCSI disk. */

import type {IscsiShare} from './type.ts';
import {listBytesMax} from '../../../base/common/limits.ts';
import {call, commandLine, sentence, succeeded, type Act, type Ran} from '../../kit.ts';
import type {Command, Look} from './server-types.ts';

export interface CommandFault {
  readonly text: string;
  /**
   * True if the command began but did not exit normally, so it may or may not have taken effect.
   */
  readonly isUnknown: boolean;
}

export function lookOf(act: Act<IscsiShare>): Look {
  return {
    root: act.host.root ?? '',
    async ask(argv, nothing) {
      const result = await run(act, 'status', {argv});
      if (succeeded(result)) return result.stdout;
      if (nothing?.test(`${result.stderr}${result.stdout}`) === true) return '';
      throw new Error(said(argv, result));
    },
  };
}

/**
 * Runs one command. The commands of a start or stop are logged, but those of a `status` action are
 * not. So a command with a secret in its arguments is run as a `status` action, to keep the secret
 * out of the log.
 */
function run(act: Act<IscsiShare>, action: 'start' | 'stop' | 'status', command: Command) {
  const {argv, input, isSecret} = command;
  const how = isSecret === true ? 'status' : action;
  const about = {argv, outputBytesMax: listBytesMax, ...(input === undefined ? {} : {input})};
  return call({...act, action: how, ...about});
}

const hints: readonly (readonly [RegExp, string])[] = [
  [/failed to send request hdr to tgt daemon/, 'if tgtd is not running, run: systemctl start tgt'],
  [
    /failed to open '[^']*\/wwn\/company_id'/,
    'on this kernel, "naa" must begin with 6001405; other prefixes need Linux 5.14 or newer',
  ],
  [
    /failed to open '[^']*\/wwn\/(?:vendor|product)_id'/,
    'the keys "vendor" and "product" need Linux 5.2 or newer',
  ],
];

function said(argv: readonly string[], result: Ran): string {
  const hint = hints.find(([pattern]) => pattern.test(result.stderr))?.[1];
  const program = commandLine(argv.slice(0, 7));
  const text = sentence(program, result);
  return hint === undefined ? text : `${text}: ${hint}`;
}

/** Runs the commands. Returns null if all of them succeeded, otherwise the first error. */
export async function runAll(
  act: Act<IscsiShare>,
  action: 'start' | 'stop',
  commands: readonly Command[],
): Promise<CommandFault | null> {
  for (const command of commands) {
    let {argv} = command;
    let result = await run(act, action, command);
    if (command.orElse !== undefined && result.kind === 'exited' && result.code !== 0) {
      argv = command.orElse;
      result = await run(act, action, {argv});
    }
    if (succeeded(result) || (command.mayFail === true && result.kind === 'exited')) continue;
    const words = command.isSecret === true ? argv.slice(0, 7) : argv;
    return {text: said(words, result), isUnknown: result.began && result.kind !== 'exited'};
  }
  return null;
}
