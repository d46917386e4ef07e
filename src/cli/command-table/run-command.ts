/** Parses the arguments of a command, and runs the command. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {CommandSpec, Program} from '../command-line/command-spec.ts';
import {commands, findCommand} from './commands.ts';
import type {ParsedLine} from '../command-line/parse.ts';
import {pathsOf} from '../terminal/paths.ts';
import type {World} from '../terminal/process-context.ts';

export async function runCommand(
  world: World,
  command: CommandSpec,
  args: readonly string[],
): Promise<number> {
  const line = await parse(command, args);
  if (typeof line === 'string') return complain(world, command, line);
  const {flags, operands} = line;
  if (flags['help'] === true) {
    const {commandHelp} = await import('../command-line/help.ts');
    world.stdout.write(commandHelp(command));
    return exitCodes.done;
  }
  // An empty variable in a script must not widen the command to other nodes.
  const wrong =
    flags['node'] === '' ? '--node needs the name of a node' : operandFault(command, operands);
  if (wrong !== null) return complain(world, command, wrong);
  const verb = await command.load(program);
  const invocation = {command, operands, flags, paths: pathsOf(world, flags), world};
  if (command.operands[0] !== 'SVC' || !isForAll(operands[0])) return verb(invocation);
  const {runForAll} = await import('./all-services.ts');
  return runForAll(invocation, verb);
}

export const program: Program = {
  commands,
  run(world, [name = '', ...args]) {
    const command = findCommand(name);
    if (command === undefined) throw new Error(`no command: ${name}`);
    return runCommand(world, command, args);
  },
};

/**
 * True for a name that means several services, such as OpenSVC's `allservices`. The module that
 * handles these names is loaded only if such a name was typed.
 */
function isForAll(name: string | undefined): boolean {
  return name !== undefined && /^all(?:up|down|primary|secondary)?services$/.test(name);
}

/**
 * Parses the arguments. If there are none, the parser is not even loaded, which makes `ha status`
 * faster.
 */
async function parse(command: CommandSpec, args: readonly string[]): Promise<ParsedLine | string> {
  if (args.length === 0) return {flags: {}, operands: []};
  const {parseLine} = await import('../command-line/parse.ts');
  return parseLine(command, args);
}

async function complain(world: World, command: CommandSpec, text: string): Promise<number> {
  const {misuse} = await import('../command-line/usage.ts');
  return misuse(world, command, text);
}

function operandFault(command: CommandSpec, operands: readonly string[]): string | null {
  if (operands.length < command.needed) {
    return `missing operand: ${command.operands.slice(operands.length).join(' ')}`;
  }
  const surplus = operands[command.operands.length];
  if (surplus === undefined) return null;
  const most = command.operands.length === 0 ? 'no operand' : `only ${command.operands.join(' ')}`;
  return `extra operand "${surplus}"; this command takes ${most}`;
}
