/** The input and output types of a command. */

import type {Flags} from './parse.ts';
import type {Paths} from '../terminal/paths.ts';
import type {World} from '../terminal/process-context.ts';

/** The parts of a command's definition that are needed to print a usage error. */
export interface NamedCommand {
  readonly name: string;
  /** Example command lines, each with its effect. The most useful one comes first. */
  readonly examples: readonly (readonly [string, string])[];
}

export interface Invocation {
  readonly command: NamedCommand;
  readonly operands: readonly string[];
  readonly flags: Flags;
  readonly paths: Paths;
  readonly world: World;
}

/** Returns the exit code (docs/reference/exit-codes.md). */
export type Verb = (invocation: Invocation) => Promise<number>;
