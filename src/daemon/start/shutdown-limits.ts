/** Checks whether a shutdown of the machine gives this daemon enough time to stop its services. */

import {run} from '../../base/host/run.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {system} from '../../base/os/system.ts';

const askMs = 5_000;

export type Ask = (argv: readonly string[]) => Promise<string>;

const askHost: Ask = async (argv) => (await run({argv, deadlineMs: askMs})).stdout;

/**
 * Returns a warning if the services may need more time to stop than the system allows, else null.
 */
export async function shutdownFault(
  neededMs: number,
  ask = askHost,
  limits = system.machine.shutdownLimits,
): Promise<string | null> {
  const needed = Math.ceil(neededMs / 1_000);
  const short: string[] = [];
  let least = Infinity;
  for (const limit of limits) {
    const said = Number.parseInt(await ask(limit.ask), 10);
    const seconds = said >= 2 ? said : limit.usual;
    if (seconds >= needed) continue;
    least = Math.min(least, seconds);
    short.push(limit.set(needed));
  }
  if (short.length === 0) return null;
  const [given, wanted] = [least, needed].map((seconds) => formatDuration(seconds * 1_000));
  const fault =
    `when the machine shuts down, the system waits only ${given} for the services to stop, ` +
    `but they might need ${wanted}. To raise the limit, run`;
  return `${fault}: ${short.join('; ')}`;
}
