/** Runs one command line and returns its exit code. */

import {commands, findCommand} from './command-table/commands.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import {ownNames} from './terminal/own-names.ts';
import {runCommand} from './command-table/run-command.ts';
import type {World} from './terminal/process-context.ts';

export async function run(world: World): Promise<number> {
  if (!ownNames.has(world.programName)) {
    const {runAs} = await import('./other-names/program-names.ts');
    return runAs(world);
  }
  const at = await commandAt(world.args);
  if (at < 0) return withoutCommand(world);
  const name = world.args[at]!;
  const rest = world.args.toSpliced(at, 1);
  if (name === 'service' || name === 'openha' || isOpenhaHb(name, rest)) {
    const {runOpenha} = await import('./openha/run-openha.ts');
    return runOpenha(world, name, rest);
  }
  if (name === 'node') {
    const of = findCommand(rest[0] ?? '');
    if (of?.operands[0] === 'NODE') return runCommand(world, of, rest.slice(1));
  }
  const command = findCommand(name);
  if (command !== undefined) return runCommand(world, command, rest);
  if (name.startsWith('sync')) {
    const {syncLine} = await import('./other-names/sync-line.ts');
    const line = syncLine(name, rest);
    if (line !== null) return runCommand(world, line.command, line.args);
  }
  const {unknownCommand} = await import('./command-line/unknown-command.ts');
  return unknownCommand(world, name, commands);
}

/**
 * Returns the index of the command in the arguments, or -1 if there is no command. Options may come
 * before the command.
 */
async function commandAt(args: readonly string[]): Promise<number> {
  if (args[0]?.startsWith('-') === false) return 0;
  const {commandIndex} = await import('./command-line/parse.ts');
  return commandIndex(args);
}

/**
 * Both OpenHA and ha have a command `hb`. Returns true if the user means OpenHA's, that is, if the
 * option `-s`, `-a` or `-r` is given.
 */
function isOpenhaHb(name: string, args: readonly string[]): boolean {
  return name === 'hb' && args.some((word) => /^-[sar]/.test(word));
}

async function withoutCommand(world: World): Promise<number> {
  if (world.args.includes('--version')) {
    const {versionText} = await import('./verbs/version.ts');
    world.stdout.write(versionText());
    return exitCodes.done;
  }
  const {everydayHelp, overviewHelp} = await import('./command-line/help.ts');
  const help = world.args.includes('--all') ? overviewHelp : everydayHelp;
  const asked = world.args.includes('--help') || world.args.includes('-h');
  (asked ? world.stdout : world.stderr).write(help(commands));
  return asked ? exitCodes.done : exitCodes.usage;
}
