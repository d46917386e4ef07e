/**
 * Handles the limits, such as `max_connections`, that must be at least as high on a standby as on
 * its primary. If the configured value is too low, ha raises it on the standby's command line, and
 * restarts the standby with the configured value once the primary allows that.
 */

import {system as os} from '../../../base/os/system.ts';
import {hasFile, readControl, settingOf} from './files.ts';
import {findPostmaster} from './postmaster.ts';
import {sharedLimits} from './rules/settings.ts';
import type {PgStatus} from './rules/status.ts';
import type {Server} from './server.ts';

/** How long a needless limit is left alone, because a running `ha restart` lowers it itself. */
const needlessMsMax = 10_000;

/**
 * Returns the limits that must be raised, because a standby does not start with lower limits than
 * its last primary had.
 */
export async function limitsToRaise(server: Server): Promise<readonly string[]> {
  if (!(await hasFile(server, 'standby.signal'))) return [];
  const needed = (await readControl(server)).limits.map(async ([name, least]) =>
    Number(await settingOf(server, name)) < least ? [`${name}=${least}`] : [],
  );
  return (await Promise.all(needed)).flat();
}

/**
 * Reports on limits such as `max_connections` that ha has raised on a standby's command line,
 * because the primary had higher values than `settings_file` specifies. It returns:
 * - null if no limit is raised, or the service has no `settings_file`;
 * - `needed` if the replayed WAL still requires a raised value;
 * - `needless` if the configured values would now be enough.
 */
export async function raisedLimitsState(server: Server): Promise<'needed' | 'needless' | null> {
  const here = server.resource.carried?.settings ? await findPostmaster(server) : null;
  // ha passes each raised limit as `name=value` on the postmaster's command line.
  const words = here?.isOurs === true ? await os.processes.wordsOf(here.pid) : null;
  const raised = (words ?? [])
    .map((word) => word.split('=')[0]!)
    .filter((name) => Object.hasOwn(sharedLimits, name));
  if (raised.length === 0) return null;
  for (const [name, least] of (await readControl(server)).limits) {
    if (raised.includes(name) && Number(await settingOf(server, name)) < least) return 'needed';
  }
  return 'needless';
}

/**
 * Returns why a standby must be restarted to change one of its limits, or null if it need not be.
 * A raised limit is lowered while the server is a standby, because after a promotion that would
 * interrupt the clients.
 */
export async function whyLimitsNeedRestart(server: Server, own: PgStatus): Promise<string | null> {
  // PostgreSQL pauses replay if a limit is lower than on the primary.
  if (own.isPaused) {
    const {limits} = await readControl(server);
    const [low] = limits.find(([name, least]) => own.limits[name]! < least) ?? [];
    if (low !== undefined) return `${low} is lower than on the primary`;
  }
  const {run} = server.memory;
  const mayLower = own.isRaised && server.remotePrimary !== null;
  const isNeedless = mayLower && (await raisedLimitsState(server)) === 'needless';
  run.needlessLimitSinceMs = isNeedless ? (run.needlessLimitSinceMs ?? performance.now()) : null;
  if (run.needlessLimitSinceMs === null) return null;
  if (performance.now() - run.needlessLimitSinceMs < needlessMsMax) return null;
  return 'it runs with a higher limit than configured, which the primary no longer requires';
}
