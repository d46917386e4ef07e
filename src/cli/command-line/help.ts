/**
 * Builds the help pages from the command table. Examples come first, because readers look for them.
 */

import {nearest} from '../../config/read/nearest.ts';
import {wrap} from '../../operator/status/text.ts';
import {groups, type CommandSpec} from './command-spec.ts';
import {globalOptions, options, type OptionName} from './options.ts';

const pageWidth = 80;

/** The output of `ha` without a command: the commands of everyday work, on one screen. */
export function everydayHelp(commands: readonly CommandSpec[]): string {
  const everyday = commands.filter(({isEveryday}) => isEveryday);
  const lists = [...Map.groupBy(everyday, ({group}) => group).values()].map((members) =>
    members.map((command) => row(`ha ${usage(command)}`, command.summary, 24)).join(''),
  );
  return [
    'Usage: ha COMMAND [options]. SVC is the name of a service.\n',
    ...lists,
    'Set up a new cluster:   ha init\n' +
      'Help for one command:   ha help COMMAND\n' +
      'List all commands:      ha help --all\n',
  ].join('\n');
}

/** The output of `ha help --all`: all commands, by topic. */
export function overviewHelp(commands: readonly CommandSpec[]): string {
  const lists = groups.map((group) => {
    const members = commands.filter((command) => command.group === group);
    return `${group}\n${members.map((one) => row(usage(one), one.summary, 24)).join('')}\n`;
  });
  const openha = row('service, hb, openha', "OpenHA's commands, with the same output", 24);
  return (
    `${lists.join('')}OpenHA compatibility\n` +
    `${openha}\n` +
    'Help for one command: ha help COMMAND\n'
  );
}

/** The help for one command. */
export function commandHelp(command: CommandSpec): string {
  const examples = command.examples.map(([line, text]) => row(line, text, exampleWidth(command)));
  const own = command.options.filter((name) => !isGlobal(name));
  const {runHelp} = command;
  const shared = command.options.filter((name) => isGlobal(name) && (name !== 'run' || !runHelp));
  const run = runHelp === undefined ? '' : row('--run COMMAND', runHelp, 22);
  const aliases = command.aliases === undefined ? '' : `Also: ${command.aliases.join(', ')}\n`;
  return [
    examples.join(''),
    `\n${sentence(command)}\n`,
    `Usage: ha ${usage(command)}${own.length > 0 ? ' [options]' : ''}\n${aliases}`,
    own.length > 0 ? `\n${run}${own.map(optionRow).join('')}` : '',
    shared.length > 0 ? `\n${shared.map(optionRow).join('')}` : '',
    '\nExit codes: docs/reference/exit-codes.md\n',
  ].join('');
}

/**
 * Returns the end of an error message, such as `. Did you mean "status"?`. Empty if no name is
 * similar.
 */
export function suggestion(name: string, commands: readonly CommandSpec[]): string {
  const names = commands.flatMap((command) => [command.name, ...(command.aliases ?? [])]);
  // Prefer a command that begins with the typed word, if there is exactly one. By edit distance
  // alone, `ha stat` would suggest `start` and not the harmless `status`.
  const begun = names.filter((candidate) => name !== '' && candidate.startsWith(name));
  const meant = begun.length === 1 ? begun[0]! : nearest(name, names);
  return meant === null ? '' : `. Did you mean "${meant}"?`;
}

/** Returns the command with its operands, such as `switch SVC` or `status [SVC]`. */
export function usage(command: CommandSpec): string {
  const operands = command.operands.map((operand, at) =>
    at < command.needed ? operand : `[${operand}]`,
  );
  return [command.name, ...operands].join(' ');
}

function sentence({name, summary}: CommandSpec): string {
  return `ha ${name}: ${summary}`;
}

function isGlobal(name: OptionName): boolean {
  return (globalOptions as readonly string[]).includes(name);
}

function exampleWidth({examples}: CommandSpec): number {
  return Math.min(44, Math.max(...examples.map(([line]) => line.length)) + 2);
}

/** Returns an option as the help shows it, such as `-c, --compact` or `--wait[=TIME]`. */
export function optionUsage(name: OptionName): string {
  const spec: {takes: string; short?: string; value?: string} = options[name];
  const short = spec.short === undefined ? '' : `-${spec.short}, `;
  const value = spec.value ?? '';
  const tails = {nothing: '', maybe: `[=${value}]`};
  const tail = tails[spec.takes as keyof typeof tails] ?? ` ${value}`;
  return `${short}--${name}${tail}`;
}

function optionRow(name: OptionName): string {
  return row(optionUsage(name), options[name].help, 22);
}

/**
 * Formats two columns within the width of the page. If the left text is too long, the right text
 * begins on the next line.
 */
function row(left: string, right: string, width: number): string {
  const margin = '  ';
  const lines = wrap(right, pageWidth - width - margin.length);
  const rest = lines.slice(1).map((line) => `${margin}${' '.repeat(width)}${line}\n`);
  if (left.length > width - 1) {
    const below = lines.map((line) => `${margin}${' '.repeat(width)}${line}\n`);
    return `${margin}${left}\n${below.join('')}`;
  }
  return `${margin}${left.padEnd(width)}${lines[0]!}\n${rest.join('')}`;
}
