/** OpenSVC's `om`, `nodemgr` and `svcmon`, and OpenHA's `ezha.init`. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {askView} from '../ask-daemon/ask.ts';
import {program} from '../command-table/run-command.ts';
import {pathsOf} from '../terminal/paths.ts';
import type {World} from '../terminal/process-context.ts';
import {ownLine} from './svcmgr-line.ts';
import {svcmon} from './svcmon.ts';
import {habitsOf} from '../../base/os/habits.ts';

/** For an action that ha lacks: prints what to type. */
function instead(world: World, advice: string): number {
  const typed = printable([world.programName, ...world.args].join(' '));
  world.stderr.write(`${typed}: nothing was done. ${advice}\n`);
  return exitCodes.usage;
}

/** Runs an action on the node, the cluster or the daemon. */
export async function nodeAction(
  world: World,
  subject: string,
  [verb = '', ...rest]: readonly string[],
): Promise<number> {
  const {nodeName} = pathsOf(world, {});
  if (verb === 'daemon') return nodeAction(world, verb, rest);
  if (verb === 'status') return svcmon(world);
  if (subject === 'daemon') {
    const start = habitsOf(world.platform).enable;
    return instead(
      world,
      `To start the daemon, run: ${start}. To stop it without stopping the services, run: ` +
        'ha daemon stop --keep',
    );
  }
  if (['freeze', 'thaw', 'unfreeze'].includes(verb)) {
    const {hostname} = await import('node:os');
    const scope = subject === 'cluster' ? ['--all'] : ['--node', nodeName ?? hostname()];
    return program.run(world, [verb, ...scope, ...rest.filter((word) => word !== '--local')]);
  }
  if (verb === 'print' && rest.join(' ') === 'config')
    return program.run(world, ['config', 'print']);
  const isEdit = verb === 'set' || verb === 'unset' || verb === 'edit';
  const line = isEdit ? ownLine('cluster', [verb, ...rest]) : null;
  if (line !== null) return program.run(world, [line.command, ...line.args]);
  return instead(
    world,
    'To see the settings, run ha config print. To list all commands, run ha help --all',
  );
}

/** Returns null if the first word of `om` names a service. */
export function om(world: World): Promise<number> | null {
  const [subject = '', ...rest] = world.args;
  if (subject === 'mon' || subject === 'monitor') return svcmon(world);
  if (['node', 'cluster', 'daemon'].includes(subject)) return nodeAction(world, subject, rest);
  if (!/^(?:-.*|svc|vol|sec|cfg|usr|pool|net|network|array|)$/.test(subject)) return null;
  return Promise.resolve(instead(world, 'Run om SERVICE ACTION, om mon, or ha help'));
}

/** The daemon belongs to the service manager, so `start` only says how to start it there. */
export async function ezhaInit(world: World): Promise<number> {
  const [verb] = world.args;
  if (verb === 'stop') return program.run(world, ['daemon', 'stop', '--yes']);
  if (verb === 'status') return program.run(world, ['status']);
  if (verb !== 'start') return instead(world, 'Actions: start, stop, status');
  const seen = await askView({world, paths: pathsOf(world, {}), flags: {}}, null);
  if (typeof seen === 'number') return seen;
  if (seen.stale !== null) {
    world.stderr.write(
      `The daemon is not running. To start it, run: ${seen.stale.commands.join('; ')}\n`,
    );
    return exitCodes.unreachable;
  }
  world.stdout.write('The daemon is already running.\n');
  return exitCodes.done;
}
