/** `ha help [COMMAND] [--all]`. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {commandNamed, type Program} from '../command-line/command-spec.ts';
import {commandHelp, everydayHelp, overviewHelp, suggestion} from '../command-line/help.ts';
import type {Verb} from '../command-line/invocation.ts';

export function helpOf({commands}: Program): Verb {
  return async ({world, operands, flags}) => {
    const [name] = operands;
    if (name === undefined) {
      world.stdout.write((flags['all'] === true ? overviewHelp : everydayHelp)(commands));
      return exitCodes.done;
    }
    const command = commandNamed(commands, name);
    if (command === undefined) {
      const meant = suggestion(name, commands);
      world.stderr.write(`ha: no command is called "${printable(name)}"${meant}\n`);
      return exitCodes.usage;
    }
    world.stdout.write(commandHelp(command));
    return exitCodes.done;
  };
}
