/** The fields of a row in the command table. */

import type {World} from '../terminal/process-context.ts';
import type {NamedCommand, Verb} from './invocation.ts';
import type {OptionName} from './options.ts';

/**
 * The kinds of operands. For `SVC` and `NODE`, the shell completion asks the daemon for the names.
 */
export type Operand =
  | 'SVC'
  | 'NODE'
  | 'COMMAND'
  | 'SHELL'
  | 'ACTION'
  | 'KIND'
  | 'PATH'
  | 'FILE'
  | 'TASK'
  | 'VERB'
  | 'ARRAY'
  | 'INTERFACE'
  | 'SOURCE'
  | 'EVENT'
  | 'WORD'
  | 'KEY'
  | 'HOST'
  | 'CODE';

export interface CommandSpec extends NamedCommand {
  readonly aliases?: readonly string[];
  readonly group: (typeof groups)[number];
  /** Set for the dozen commands that `ha help` shows without `--all`. */
  readonly isEveryday?: true;
  /** The command's description in `ha help`: one line of at most 54 characters. */
  readonly summary: string;
  readonly operands: readonly Operand[];
  /** How many of the operands are required. The remaining ones are optional. */
  readonly needed: number;
  readonly options: readonly OptionName[];
  /** Set if `--run` takes a command, which this text explains, instead of a directory. */
  readonly runHelp?: string;
  readonly load: (program: Program) => Promise<Verb>;
}

/**
 * Gives a command access to the other commands: it can list them and run them. Only a few commands
 * need this, such as `ha help` and `ha report`.
 */
export interface Program {
  readonly commands: readonly CommandSpec[];
  /** `line` contains the name of the command, followed by its arguments. */
  run(world: World, line: readonly string[]): Promise<number>;
}

/** The topics of `ha help --all`. */
export const groups = [
  ...(['Inspect', 'Operate', 'Maintain', 'Configure'] as const),
  ...(['Set up', 'Test', 'Integrate', 'Get help'] as const),
] as const;

/** Options that every command takes. */
export const base = ['conf', 'state', 'run', 'nodename', 'help'] as const;

/** Finds a command by its name or one of its aliases. */
export function commandNamed(
  commands: readonly CommandSpec[],
  name: string,
): CommandSpec | undefined {
  return commands.find((one) => one.name === name || one.aliases?.includes(name) === true);
}
