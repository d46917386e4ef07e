/**
 * Checks whether FreeBSD gives this daemon enough time to stop its services when the machine shuts
 * down. Both rc.shutdown and init have a time limit. If rc.shutdown runs longer than init allows,
 * the machine stays in single-user mode (rc.conf(5), init(8)). On Linux, the systemd unit has the
 * time limit.
 */

import {run} from '../../drivers/host/run.ts';
import {formatDuration} from '../../kernel/duration.ts';

const askMs = 5_000;

interface Limit {
  readonly ask: readonly string[];
  /** The command that raises the limit. The number of seconds is added at the end. */
  readonly set: string;
  /** The system's default limit in seconds. It is used if the actual limit can not be read. */
  readonly usual: number;
}

const limits: readonly Limit[] = [
  // `sysrc` normally finds the default of 90 s in /etc/defaults/rc.conf. If it finds no value at
  // all, rc.shutdown has no timeout, hence `Infinity`.
  {ask: ['sysrc', '-n', 'rcshutdown_timeout'], set: 'sysrc rcshutdown_timeout=', usual: Infinity},
  {
    ask: ['sysctl', '-n', 'kern.init_shutdown_timeout'],
    set: 'sysrc -f /etc/sysctl.conf kern.init_shutdown_timeout=',
    usual: 120,
  },
];

export type Ask = (argv: readonly string[]) => Promise<string>;

const askHost: Ask = async (argv) => (await run({argv, deadlineMs: askMs})).stdout;

/**
 * Returns a warning if the services may need more time to stop than the system allows, else null.
 */
export async function shutdownFault(neededMs: number, ask = askHost): Promise<string | null> {
  const needed = Math.ceil(neededMs / 1_000);
  const short: string[] = [];
  let least = Infinity;
  for (const limit of limits) {
    const said = Number.parseInt(await ask(limit.ask), 10);
    const seconds = said >= 2 ? said : limit.usual;
    if (seconds >= needed) continue;
    least = Math.min(least, seconds);
    short.push(`${limit.set}${needed}`);
  }
  if (short.length === 0) return null;
  const [given, wanted] = [least, needed].map((seconds) => formatDuration(seconds * 1_000));
  const fault =
    `when the machine shuts down, the system waits only ${given} for the services to stop, but ` +
    `they might need ${wanted}. To raise the limit, type`;
  return `${fault}: ${short.join('; ')}`;
}
