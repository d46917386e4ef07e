/** Two daemons with many services that cost nothing themselves, and the cost of a line there. */

import {spawnSync} from 'node:child_process';
import {existsSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {ha, startTwoDaemons} from '../two-daemons.ts';

/** A machine that does other things as well must not change what is measured. */
const timing = 'stall = 20s\ndead = 1m';
const meter = new URL('meter.mjs', import.meta.url).href;
/** Kernel ticks of /proc/PID/stat: USER_HZ, which is 100 on every Linux. */
const tickMs = 10;
const signals = ['SIGINT', 'SIGTERM'] as const;
const outputBytesMax = 2 ** 28;
/** Daemons are at rest when they use at most a tick in such a window. */
const restWindowMs = 200;
const restWindowsMax = 1_500;

export interface Cost {
  /** Processor time of the command and of both daemons, ms. */
  readonly workMs: number;
  /** Processor time of the longest turn of a daemon's loop meanwhile, ms. */
  readonly turnMs: number;
  /** The time until the command has ended, ms. */
  readonly wallMs: number;
  readonly exit: number | null;
  /** The beginning of what it has printed. */
  readonly output: string;
}

export interface MeasuredCluster {
  /** Folder with the configuration of the first node. */
  readonly conf: string;
  /** `withAftermath`: the work that the daemons do after the command has ended counts too. */
  readonly cost: (line: string, options?: {readonly withAftermath: boolean}) => Promise<Cost>;
  readonly close: () => void;
}

/** `services`: their files, by name. */
export async function startMeasured(
  services: ReadonlyMap<string, string>,
): Promise<MeasuredCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'ha-growth-'));
  const file = join(directory, 'meter');
  const metered = {HA_BENCH_METER: file, NODE_OPTIONS: `--import=${meter}`};
  const daemons = await startTwoDaemons({services, timing, environment: metered});
  const env = {PATH: process.env['PATH'], ...daemons.environment, ...metered};
  const longestTurn = async (): Promise<number> => {
    const turns = await Promise.all(daemons.pids.map((pid) => askTurn(pid, `${file}.${pid}`)));
    return Math.max(...turns);
  };
  const usedMs = (): number => daemons.pids.reduce((sum, pid) => sum + usedMsOf(pid), 0);
  const close = (): void => {
    daemons.close();
    rmSync(directory, {recursive: true, force: true});
  };
  // Whoever ends the benchmark ends its daemons.
  const stop = (): never => {
    close();
    process.exit(1);
  };
  for (const signal of signals) process.on(signal, stop);
  return {
    conf: daemons.environment['HA_CONF'] ?? '',
    cost: async (line, {withAftermath} = {withAftermath: false}) => {
      await longestTurn();
      const beforeMs = usedMs();
      const words = line.replace('SVC', 's5').split(' ');
      const sinceMs = performance.now();
      const {pid, status, stdout, stderr} = spawnSync(ha, words, {
        env,
        maxBuffer: outputBytesMax,
      });
      const wallMs = performance.now() - sinceMs;
      if (withAftermath) await untilRest(usedMs, line);
      const daemonsMs = usedMs() - beforeMs;
      return {
        workMs: read(`${file}.${pid}`) + daemonsMs,
        turnMs: await longestTurn(),
        wallMs,
        exit: status,
        output: `${stderr.toString('utf8', 0, 1_000)}${stdout.toString('utf8', 0, 1_000)}`,
      };
    },
    close: () => {
      for (const signal of signals) process.off(signal, stop);
      close();
    },
  };
}

/** Waits until `usedMs` has stopped growing. `line` names the command in the error. */
export async function untilRest(usedMs: () => number, line: string): Promise<void> {
  for (let window = 0; window < restWindowsMax; window += 1) {
    const beforeMs = usedMs();
    await sleep(restWindowMs);
    if (usedMs() - beforeMs <= tickMs) return;
  }
  throw new Error(`the daemons are still busy long after ha ${line}`);
}

async function askTurn(pid: number, file: string): Promise<number> {
  process.kill(pid, 'SIGWINCH');
  while (!existsSync(file) || readFileSync(file, 'utf8') === '') {
    await sleep(10);
  }
  return read(file);
}

function read(file: string): number {
  const ms = Number(readFileSync(file, 'utf8'));
  rmSync(file);
  return ms;
}

/** The processor time of a process, or 0 if it is gone. Only children that have ended can count. */
export function usedMsOf(pid: number, {withChildren = false} = {}): number {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /, '')
      .split(' ');
    // Fields 14 to 17 of proc(5).
    return (
      fields.slice(11, withChildren ? 15 : 13).reduce((sum, ticks) => sum + Number(ticks), 0) *
      tickMs
    );
  } catch {
    return 0;
  }
}
