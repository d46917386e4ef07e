/** docs/reference/commands.md is made from the command table. `UPDATE=1` writes it. */

import {expect, test} from 'vitest';
import {groups, type CommandSpec} from '../../src/cli/command-line/command-spec.ts';
import {optionUsage, usage} from '../../src/cli/command-line/help.ts';
import {globalOptions, options, type OptionName} from '../../src/cli/command-line/options.ts';
import {commands} from '../../src/cli/command-table/commands.ts';
import {wrap} from '../../src/operator/status/text.ts';
import {writePage} from './made.ts';
import {page} from './pages.ts';

const path = 'docs/reference/commands.md';
const details = page('docs/reference/command-details.md').text;

const head = `# Commands

**Who needs this:** everyone who wants to look up an \`ha\` command. This page shows the same text
as \`ha help COMMAND\` and \`man ha-COMMAND\`. See also
[the commands in detail](command-details.md), the [options](#options) and the
[exit codes](exit-codes.md). The [glossary](glossary.md) explains the terms that the help uses.

<!-- Made from src/cli/command-table by test/docs/command-page.test.ts. -->
`;

const anchorOf = (command: CommandSpec): string =>
  `#ha-${usage(command).toLowerCase().replaceAll(/[[\]]/g, '').replaceAll(' ', '-')}`;
const quoted = (words: readonly string[]): string => words.map((one) => `\`${one}\``).join(', ');
const prose = (text: string): string => wrap(text, 100).join('\n');
const flags = (names: readonly string[]): string => quoted(names.map((name) => `--${name}`));

function listOf(members: readonly CommandSpec[]): string {
  const rows = members.map(
    (one) => `| [\`ha ${usage(one)}\`](${anchorOf(one)}) | ${one.summary} |`,
  );
  return ['| command | effect |', '|---|---|', ...rows].join('\n');
}

function sectionOf(command: CommandSpec): string {
  const {examples, aliases, runHelp} = command;
  const width = Math.max(...examples.map(([line]) => line.length));
  const lines = examples.map(([line, text]) => `${line.padEnd(width)}  # ${text}`);
  const own = command.options.filter((name) => globalOptions.every((one) => one !== name));
  const hasDetails = details.includes(`\n## ha ${usage(command)}\n`);
  const sentences = [
    own.length > 0 && `Options: ${flags(own)}.`,
    runHelp !== undefined && `For this command, \`--run\` takes ${runHelp}.`,
    aliases !== undefined && `You can also invoke it as ${quoted(aliases)}.`,
    hasDetails && `See also [the details](command-details.md${anchorOf(command)}).`,
  ].filter((text) => text !== false);
  const parts = [`### ha ${usage(command)}`, ['```', ...lines, '```'].join('\n')];
  return [...parts, ...(sentences.length > 0 ? [prose(sentences.join(' '))] : [])].join('\n\n');
}

function optionsSection(): string {
  const names = (Object.keys(options) as OptionName[]).toSorted();
  const rows = names.map((name) => `| \`${optionUsage(name)}\` | ${options[name].help} |`);
  return [
    '## Options',
    prose(`All commands except \`demo\` and \`completion\` accept ${flags(globalOptions)}.`),
    ['| option | effect |', '|---|---|', ...rows].join('\n'),
  ].join('\n\n');
}

test(`${path} is the command table`, () => {
  const topics = groups.flatMap((group) => {
    const members = commands.filter((command) => command.group === group);
    return [`## ${group}`, listOf(members), ...members.map(sectionOf)];
  });
  const made = `${head}\n${[...topics, optionsSection()].join('\n\n')}\n`;
  if (process.env['UPDATE'] === '1') writePage(path, made);
  else expect(page(path).text).toBe(made);
});
