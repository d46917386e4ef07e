/**
 * The directories that the program uses. An option has priority over an environment variable, which
 * has priority over the default of the platform.
 */

import type {World} from './process-context.ts';
import {habitsOf} from '../../base/os/habits.ts';

export interface Paths {
  /** Configuration: cluster.conf, secret.key, OpenHA's three files, service files. */
  readonly conf: string;
  /** The state that survives a restart, and the journal. */
  readonly state: string;
  /** The control socket and the pid file. */
  readonly run: string;
  /** The name given for this node, or null to use `uname -n`. */
  readonly nodeName: string | null;
}

export function pathsOf(world: World, flags: Readonly<Record<string, unknown>>): Paths {
  const defaults = habitsOf(world.platform).folders;
  const choose = (flag: string, variable: string, otherwise: string): string =>
    text(flags[flag]) ?? text(world.env[variable]) ?? otherwise;
  return {
    conf: choose('conf', 'HA_CONF', defaults.conf),
    state: choose('state', 'HA_STATE', defaults.state),
    run: choose('run', 'HA_RUN', defaults.run),
    nodeName: text(flags['nodename']) ?? text(world.env['HA_NODE']) ?? null,
  };
}

function text(value: unknown): string | null {
  return typeof value === 'string' && value !== '' ? value : null;
}
