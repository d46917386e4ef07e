/**
 * Checks whether FreeBSD gives this daemon enough time to stop its services when the machine shuts
 * down. Both rc.shutdown and init have a time limit. If rc.shutdown runs longer than init allows,
 * the machine stays in single-user mode (rc.conf(5), init(8)). On Linux, the systemd unit has the
 * time limit.
 */

import {run} from '../../drivers/host/run.ts';
import {formatDuration} from '../../kernel/duration.ts';

const askMs = 5_000;
/** init must wait longer than rc.shutdown, s. */
const initMargin = 60;

interface Limit {
  readonly ask: readonly string[];
  /** The commands that raise the limit for services which need so many seconds. */
  readonly set: (seconds: number) => string;
  /** The system's default limit in seconds. It is used if the actual limit can not be read. */
  readonly usual: number;
}

const limits: readonly Limit[] = [
  // `sysrc` normally finds the default of 90 s in /etc/defaults/rc.conf. If it finds no value at
  // all, rc.shutdown has no timeout, hence `Infinity`.
  {
    ask: ['sysrc', '-n', 'rcshutdown_timeout'],
    set: (seconds) => `sysrc rcshutdown_timeout=${seconds}`,
    usual: Infinity,
  },
  {
    ask: ['sysctl', '-n', 'kern.init_shutdown_timeout'],
    // sysrc refuses a name with dots.
    set: (seconds) => {
      const line = `kern.init_shutdown_timeout=${seconds + initMargin}`;
      return `sysctl ${line}; echo ${line} >>/etc/sysctl.conf`;
    },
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
    short.push(limit.set(needed));
  }
  if (short.length === 0) return null;
  const [given, wanted] = [least, needed].map((seconds) => formatDuration(seconds * 1_000));
  const fault =
    `when the machine shuts down, the system waits only ${given} for the services to stop, but ` +
    `they might need ${wanted}. To raise the limit, type`;
  return `${fault}: ${short.join('; ')}`;
}
