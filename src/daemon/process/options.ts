/** The daemon's options. The directories and the node name let several daemons share a host. */

import {hostname} from 'node:os';
import {resolve} from 'node:path';
import {isName} from '../../base/common/ids.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {logLevels} from '../log/log.ts';
import type {LogLevel} from '../../operator/status/log-line.ts';
import {habitsOf} from '../../base/os/habits.ts';

export interface DaemonOptions {
  /** The absolute paths of the configuration, state and run directories. */
  readonly conf: string;
  readonly state: string;
  readonly run: string;
  readonly nodeName: string;
  readonly logLevel: LogLevel;
}

const variables: Readonly<Record<string, string>> = {
  '--conf': 'HA_CONF',
  '--state': 'HA_STATE',
  '--run': 'HA_RUN',
  '--nodename': 'HA_NODE',
  '--log-level': 'HA_LOG',
};

/**
 * Reads each option from the command line, or else from the environment. If it is in neither, the
 * default of the platform applies. Returns an error message for an invalid option.
 */
export function parseOptions(
  args: readonly string[],
  host: {
    readonly env: Readonly<Record<string, string | undefined>>;
    readonly platform: string;
  },
): Result<DaemonOptions, string> {
  const flags = new Map<string, string>();
  for (let index = 0; index < args.length; index += 1) {
    const word = args[index]!;
    if (word === 'daemon') continue; // The first argument of `ha daemon` is `daemon` itself.
    const [name, inline] = splitFlag(word);
    if (variables[name] === undefined) return err(`unknown option "${word}"`);
    const value = inline ?? args[(index += 1)];
    if (value === undefined || value === '' || value.startsWith('--')) {
      return err(`${name} needs a value${value ? `, but is followed by "${value}"` : ''}`);
    }
    flags.set(name, value);
  }
  const defaults = habitsOf(host.platform).folders;
  const choose = (name: string, otherwise: string): string =>
    flags.get(name) || host.env[variables[name]!] || otherwise;
  const nodeName = choose('--nodename', hostname());
  if (!isName(nodeName))
    return err(`"${nodeName}" is not a valid node name: set one with --nodename`);
  const wanted = choose('--log-level', 'info');
  const logLevel = logLevels.find((level) => level === wanted);
  if (logLevel === undefined) {
    return err(`--log-level must be one of ${logLevels.join(', ')}, but is "${wanted}"`);
  }
  return ok({
    conf: resolve(choose('--conf', defaults.conf)),
    state: resolve(choose('--state', defaults.state)),
    run: resolve(choose('--run', defaults.run)),
    nodeName,
    logLevel,
  });
}

function splitFlag(word: string): readonly [string, string | undefined] {
  const equals = word.indexOf('=');
  return equals < 0 ? [word, undefined] : [word.slice(0, equals), word.slice(equals + 1)];
}
