/**
 * Handles calls of `ha` under another name, through a symbolic link. The name may be one of
 * OpenHA's programs, OpenSVC's `svcmgr`, or a service, as in `p26.opensvc.com print status`.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {findCommand} from '../command-table/commands.ts';
import {commandIndex} from '../command-line/parse.ts';
import {runCommand} from '../command-table/run-command.ts';
import type {World} from '../terminal/process-context.ts';
import {opensvcVerbs, ownLine} from './svcmgr-line.ts';

export async function runAs(world: World): Promise<number> {
  const {programName, args} = world;
  if (programName === 'service' || programName === 'hb' || programName === 'openha') {
    const {runOpenha} = await import('../openha/run-openha.ts');
    return runOpenha(world, programName, args);
  }
  if (programName === 'svcmgr') return runSvcmgr(world);
  if (programName === 'svcmon') return (await import('./svcmon.ts')).svcmon(world);
  if (['om', 'nodemgr', 'ezha.init', 'ezha'].includes(programName)) {
    const {om, nodeAction, ezhaInit} = await import('./agent-programs.ts');
    if (programName === 'nodemgr') return nodeAction(world, 'node', args);
    if (programName !== 'om') return ezhaInit(world);
    return (
      om(world) ?? runServiceVerb(world, args[0]!.replace(/^(?:root\/)?svc\//, ''), args.slice(1))
    );
  }
  if (programName.endsWith('.stonith')) {
    const {stonith} = await import('./stonith.ts');
    return stonith(world, programName.slice(0, -'.stonith'.length));
  }
  if (programName.endsWith('.cluster')) {
    const {clusterEntry} = await import('./cluster-entry.ts');
    return clusterEntry(world, programName.slice(0, -'.cluster'.length));
  }
  return runServiceVerb(world, programName, args);
}

/** Reads `svcmgr -s SVC VERB ...`. The option `-s` may appear anywhere on the command line. */
function runSvcmgr(world: World): Promise<number> {
  const {args} = world;
  const at = args.findIndex((word) => /^(?:-s|--service|--svc)(?:=|$)/.test(word));
  const inline = at < 0 ? undefined : args[at]!.split('=')[1];
  const service = at < 0 ? undefined : (inline ?? args[at + 1]);
  if (service === undefined || service === '') {
    world.stderr.write('svcmgr: no service was given: add -s SERVICE\n');
    world.stderr.write('Example: svcmgr -s web print status\n');
    return Promise.resolve(exitCodes.usage);
  }
  return runServiceVerb(world, service, args.toSpliced(at, inline === undefined ? 2 : 1));
}

/** If a cluster manager controls a service, these actions need the option `--cluster`. */
const movingVerbs = new Set(['start', 'stop', 'restart', 'switch', 'takeover']);

async function runServiceVerb(
  world: World,
  service: string,
  typed: readonly string[],
): Promise<number> {
  const args = actionFirst(typed);
  const words = args.filter((word) => !word.startsWith('-'));
  const verb = words[0] ?? '';
  if (verb.startsWith('sync')) {
    const {syncLine} = await import('./sync-line.ts');
    const named = verb === 'sync' ? `sync${words[1] ?? ''}` : verb;
    const rest = withoutFirst(args, verb === 'sync' ? words.slice(0, 2) : [verb]);
    const line = syncLine(named, [service, ...rest]);
    if (line !== null) return runCommand(world, line.command, line.args);
  }
  const line = ownLine(service, args);
  const command = line === null ? undefined : findCommand(line.command);
  if (line === null || command === undefined) {
    const found = verb === '' ? 'nothing' : `"${printable(verb)}"`;
    world.stderr.write(`${printable(world.programName)}: expected an action, found ${found}\n`);
    const copies = 'sync nodes, sync drp, sync all ...';
    world.stderr.write(`Actions: ${opensvcVerbs.join(', ')}, ${copies}\n`);
    return exitCodes.usage;
  }
  if (movingVerbs.has(command.name) && !args.includes('--cluster')) {
    const {isManaged} = await import('./cluster-entry.ts');
    if (await isManaged(world, {name: service, verb: command.name})) return exitCodes.failed;
  }
  const own = line.args.filter((word) => word !== '--cluster');
  return runCommand(world, command, own);
}

/**
 * Moves leading options to the end of the command line. OpenSVC allows options before the action,
 * as in `--rid fs#1 start`.
 */
function actionFirst(args: readonly string[]): readonly string[] {
  const at = Math.max(0, commandIndex(args));
  return [...args.slice(at), ...args.slice(0, at)];
}

/** Removes the first occurrence of each of these words from the line. */
function withoutFirst(args: readonly string[], words: readonly string[]): readonly string[] {
  const rest = [...args];
  for (const word of words) rest.splice(rest.indexOf(word), 1);
  return rest;
}
