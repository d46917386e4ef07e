/** Says which part of a command line is wrong, and what to type instead. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {NamedCommand} from './invocation.ts';
import type {World} from '../terminal/process-context.ts';

export function misuse(world: World, command: NamedCommand, text: string): number {
  const example = command.examples[0]?.[0] ?? `ha ${command.name}`;
  world.stderr.write(`ha ${command.name}: ${printable(text)}\n`);
  world.stderr.write(`Example: ${example}\nMore: ha help ${command.name}\n`);
  return exitCodes.usage;
}
