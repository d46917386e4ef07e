/** Handles a command name that `ha` does not know. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {CommandSpec} from './command-spec.ts';
import {suggestion} from './help.ts';
import type {World} from '../terminal/process-context.ts';

export function unknownCommand(
  world: World,
  name: string,
  commands: readonly CommandSpec[],
): number {
  world.stderr.write(
    `ha: no command is called "${printable(name)}"${suggestion(name, commands)}\n`,
  );
  world.stderr.write('All commands: ha help --all\n');
  return exitCodes.usage;
}
