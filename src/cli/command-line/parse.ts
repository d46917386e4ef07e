/**
 * Parses a command line against the command table. It wraps `parseArgs` of node:util and adds three
 * things: options before the command name, options with an optional value, and error messages that
 * say what to type.
 */

import type {parseArgs as ParseArgs} from 'node:util';
import {options, type OptionName} from './options.ts';

/**
 * The options of a command line, by name. An option that never takes a value is stored as `true`.
 * An option whose value is optional is stored as an empty string if it was typed without a value.
 */
export type Flags = Readonly<Record<string, string | boolean | readonly string[] | undefined>>;

export interface ParsedLine {
  readonly flags: Flags;
  readonly operands: readonly string[];
}

interface Parsable {
  readonly options: readonly OptionName[];
}

/**
 * Returns the index of the first word that is neither an option nor the value of an option. Returns
 * -1 if there is none.
 */
export function commandIndex(args: readonly string[]): number {
  for (let at = 0; at < args.length; at += 1) {
    const word = args[at]!;
    if (!word.startsWith('-')) return at;
    if (takesNextWord(word)) at += 1;
  }
  return -1;
}

/**
 * True for an option whose value is the next word, such as `--node` and `-n`. False for `--node=x`.
 */
function takesNextWord(word: string): boolean {
  const specs: Readonly<Record<string, {takes: string; short?: string}>> = options;
  const spec = word.startsWith('--')
    ? specs[word.slice(2)]
    : Object.values(specs).find((candidate) => candidate.short === word.slice(1));
  return spec?.takes === 'value' || spec?.takes === 'values';
}

/** Returns the parsed command line, or an error message that names the wrong argument. */
export function parseLine(command: Parsable, args: readonly string[]): ParsedLine | string {
  // `node:util` is loaded only when it is needed, because loading it takes longer than the rest of
  // `ha status`.
  const {parseArgs} = process.getBuiltinModule('node:util') as {parseArgs: typeof ParseArgs};
  const config: Record<string, ParserOption> = {};
  for (const name of command.options) config[name] = parserOption(name);
  try {
    const parsed = parseArgs({
      args: args.map((word) => withValue(word, command)),
      options: config,
      allowPositionals: true,
    });
    return {flags: {...parsed.values} as Flags, operands: parsed.positionals};
  } catch (error) {
    return firstSentence(error instanceof Error ? error.message : 'expected a valid command line');
  }
}

interface ParserOption {
  readonly type: 'string' | 'boolean';
  readonly multiple: boolean;
  readonly short?: string;
}

function parserOption(name: OptionName): ParserOption {
  const spec: {takes: string; short?: string} = options[name];
  const type = spec.takes === 'nothing' ? 'boolean' : 'string';
  const multiple = spec.takes === 'values';
  return spec.short === undefined ? {type, multiple} : {type, multiple, short: spec.short};
}

/**
 * Turns `--wait` into `--wait=`, and likewise any other option with an optional value. Without the
 * `=`, the parser would take the next word as the option's value.
 */
function withValue(word: string, command: Parsable): string {
  const name = word.slice(2) as OptionName;
  const optional = word.startsWith('--') && command.options.includes(name);
  return optional && options[name].takes === 'maybe' ? `${word}=` : word;
}

/**
 * Returns the first sentence of a `parseArgs` error message. The rest is advice about `--` that
 * would only confuse our users.
 */
function firstSentence(message: string): string {
  return message.split(/\. |\n/)[0]!.replace(/\.$/, '');
}
