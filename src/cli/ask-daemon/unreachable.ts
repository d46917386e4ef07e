/** Explains why the daemon does not answer, and suggests commands to fix that. */

import {statSync} from 'node:fs';
import {controlSocketPath} from '../../operator/control/paths.ts';
import {importCommand} from '../../base/host/other-products.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {HaError} from '../../base/common/result.ts';
import {shellWord} from '../../base/common/shell-word.ts';
import {printable} from '../../operator/status/text.ts';
import type {Paths} from '../terminal/paths.ts';
import type {World} from '../terminal/process-context.ts';
import {habitsOf} from '../../base/os/habits.ts';

export interface Unreachable {
  readonly paths: Paths;
  readonly world: Pick<World, 'platform' | 'programName' | 'args'>;
  readonly error: HaError;
}

/** Returns the error message, the suggested commands and the exit code. */
export function unreachable(failure: Unreachable): {
  readonly text: string;
  readonly commands: readonly string[];
  readonly exit: number;
} {
  const denied = failure.error.code === 'HA_DAEMON_DENIED';
  const exit = denied ? exitCodes.notPermitted : exitCodes.unreachable;
  return {text: sentence(failure), commands: wayBack(failure), exit};
}

/** The whole text for stderr, and the exit code. */
export function unreachableText(failure: Unreachable): {text: string; exit: number} {
  const {text, commands, exit} = unreachable(failure);
  const lines = commands.map((command) => `   -> ${command}\n`).join('');
  const {conf} = failure.paths;
  const cause = isWitness(conf)
    ? 'This machine is a witness, which has no daemon.'
    : printable(`There is no configuration in ${conf} yet.`);
  return {text: `ha: ${text}\n${isFirstTime(failure) ? `${cause}\n` : ''}${lines}`, exit};
}

const isWitness = (conf: string): boolean => !isMissing(`${conf}/witness`);

/**
 * Returns why the daemon does not answer. "Not running" and "permission denied" get a plainer text
 * than the original error message.
 */
function sentence({paths, error}: Pick<Unreachable, 'paths' | 'error'>): string {
  const path = controlSocketPath(paths.run);
  if (error.code === 'HA_DAEMON_UNREACHABLE') return printable(`no daemon listens on ${path}`);
  if (error.code === 'HA_DAEMON_DENIED') return printable(`only root may connect to ${path}`);
  return printable(error.message);
}

/** True if this machine has no configuration, so that no daemon can start. */
function isFirstTime({paths, error}: Pick<Unreachable, 'paths' | 'error'>): boolean {
  if (error.code !== 'HA_DAEMON_UNREACHABLE') return false;
  return ['cluster.conf', 'nodes'].every((name) => isMissing(`${paths.conf}/${name}`));
}

/**
 * True only if the file is known not to exist. After any other error, such as EACCES, it may exist.
 */
function isMissing(path: string): boolean {
  try {
    return statSync(path, {throwIfNoEntry: false}) === undefined;
  } catch {
    return false;
  }
}

/** Commands to start or reach the daemon on this platform, or to see why it ended. */
function wayBack({paths, world, error}: Unreachable): readonly string[] {
  const {platform} = world;
  const own = isInstalled(paths);
  if (error.code === 'HA_DAEMON_DENIED') return [asRoot(world, own ? null : paths.run)];
  if (error.code !== 'HA_DAEMON_UNREACHABLE') return ['ha events', habitsOf(platform).log];
  if (isFirstTime({paths, error})) return [firstStep(paths)];
  return startCommands({paths, world});
}

function isInstalled({run}: Paths): boolean {
  return run === '/run/ha' || run === '/var/run/ha';
}

/** Commands that replace a daemon that listens but does not answer. They stop no service. */
export function replaceHung({paths, world, error}: Unreachable): readonly string[] {
  if (error.code !== 'HA_DAEMON_SILENT') return [];
  const {replace} = habitsOf(world.platform);
  return isInstalled(paths) && replace !== null
    ? [replace]
    : [
        printable(`kill -KILL $(head -n 1 ${shellWord(`${paths.run}/daemon.pid`)})`),
        ...startCommands({paths, world}),
      ];
}

function startCommands({paths, world: {platform}}: Omit<Unreachable, 'error'>): readonly string[] {
  if (!isInstalled(paths)) {
    const name = paths.nodeName === null ? '' : ` --nodename ${paths.nodeName}`;
    return [`ha daemon --run ${paths.run} --state ${paths.state} --conf ${paths.conf}${name}`];
  }
  return [habitsOf(platform).start];
}

function firstStep({conf}: Paths): string {
  if (isWitness(conf)) return 'ha witness';
  const own = conf === '/etc/ha' || conf === '/usr/local/etc/ha';
  return own ? (importCommand() ?? 'ha init') : printable(`ha init --conf ${shellWord(conf)}`);
}

/**
 * Returns the user's command line with `sudo` in front. `run` is the run directory, or null for the
 * default one. It is appended as `--run`, because sudo drops the variable HA_RUN.
 */
export function asRoot({programName, args}: Unreachable['world'], run: string | null): string {
  const isSaid = args.some((one) => one === '--run' || one.startsWith('--run='));
  const place = run === null || isSaid ? [] : ['--run', run];
  return printable(['sudo', programName, ...[...args, ...place].map(shellWord)].join(' '));
}
