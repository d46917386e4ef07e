/**
 * `ha carp watch` shows which hosts answer for a CARP address, whether two hosts answer at the same
 * time, and what is wrong with their packets. The command only listens, and needs no daemon. If it
 * can not receive packets, it shows the CARP groups of this host as `ifconfig` reports them.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {parseCarpLines} from '../../base/host/carp/ifconfig-text.ts';
import {CarpListener} from '../../base/host/carp/listener.ts';
import {run} from '../../base/host/run.ts';
import {readSecret} from '../../base/host/secret-file.ts';
import {parseDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {CarpReport} from '../output/carp-lines.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {loadConfiguration} from '../config/load-config.ts';
import {misuse} from '../command-line/usage.ts';

/** How often received packets are read, ms. The kernel buffers them between two reads. */
const lookMs = 200;
/**
 * The interval between `ifconfig` runs, in ms. It is longer than `lookMs`, because each run starts
 * a process.
 */
const askMs = 1_000;
const ifconfigMs = 5_000;

interface Watch {
  /**
   * Checks for changes since the last call, and returns one line of output for each. Returns an
   * error message instead if watching is no longer possible.
   */
  readonly look: (nowMs: number) => Promise<readonly string[] | string>;
  readonly pauseMs: number;
  /** Returns the final summary, and whether a fault was seen. */
  readonly end: () => {readonly lines: readonly string[]; readonly hasFault: boolean};
}

export async function carp(invocation: Invocation): Promise<number> {
  const {world, operands, command, flags} = invocation;
  const [action = '', device = ''] = operands;
  if (action !== 'watch') return misuse(world, command, `expected watch, found "${action}"`);
  const span = flags['for'];
  const forMs = typeof span === 'string' ? parseDuration(span) : Number.POSITIVE_INFINITY;
  if (forMs === null) {
    return misuse(world, command, `--for must be a duration such as 10s, but is "${String(span)}"`);
  }
  const listener = await CarpListener.open(device);
  if (typeof listener === 'string') {
    world.stderr.write(
      `cannot listen for CARP packets: ${printable(listener)}; ` +
        'showing the CARP state that ifconfig reports for this host instead\n',
    );
    return follow(invocation, kernelWatch(device), forMs);
  }
  await learnSecrets(invocation, listener, device);
  world.stderr.write(`listening for CARP on ${device}; press Ctrl-C to stop\n`);
  try {
    return await follow(invocation, packetWatch(listener), forMs);
  } finally {
    listener.close();
  }
}

/**
 * Reads the passwords of the CARP groups that services of this node use on the interface. For other
 * groups the signatures are not checked.
 */
async function learnSecrets(
  {paths}: Invocation,
  listener: CarpListener,
  device: string,
): Promise<void> {
  const {config, files} = await loadConfiguration(paths);
  const services = config?.services ?? [];
  const own = services.filter(({nodes}) => nodes.some((node) => node === files.facts.nodeName));
  for (const resource of own.flatMap(({resources}) => resources)) {
    if (resource.type !== 'ip.carp' || resource.device !== device) continue;
    if (resource.passwordFile === null) continue;
    const secret = await readSecret(resource.passwordFile);
    const addresses = [resource.address.bytes];
    if (secret.ok) listener.know(resource.vhid, {password: secret.text, addresses});
  }
}

async function follow({world}: Invocation, watch: Watch, forMs: number): Promise<number> {
  const interrupt = new AbortController();
  const release = world.onInterrupt(() => interrupt.abort());
  const {signal} = interrupt;
  const endMs = performance.now() + forMs;
  const print = (lines: readonly string[]): void => {
    for (const line of lines) world.stdout.write(`${timeOf(world.wallMs())} ${printable(line)}\n`);
  };
  try {
    while (!signal.aborted && performance.now() < endMs) {
      const seen = await watch.look(performance.now());
      if (typeof seen === 'string') {
        world.stderr.write(`ha: ${printable(seen)}\n`);
        return exitCodes.failed;
      }
      print(seen);
      // Ctrl-C makes the sleep reject. Ignore that: the loop sees the aborted signal and ends.
      await sleep(watch.pauseMs, null, {signal}).catch(() => null);
    }
  } finally {
    release();
  }
  const {lines, hasFault} = watch.end();
  print(lines);
  return hasFault ? exitCodes.failed : exitCodes.done;
}

function packetWatch(listener: CarpListener): Watch {
  const report = new CarpReport(listener);
  return {
    look: (nowMs) => Promise.resolve(report.lines(nowMs)),
    pauseMs: lookMs,
    end: () => ({lines: report.summary(), hasFault: report.hasFault}),
  };
}

/** Watches only the groups of this host, as `ifconfig` reports them. */
function kernelWatch(device: string): Watch {
  const argv = ['ifconfig', device];
  let before = new Set<string>();
  return {
    look: async () => {
      const {kind, code, stdout, stderr, fault} = await run({argv, deadlineMs: ifconfigMs});
      if (kind !== 'exited' || code !== 0) {
        return `${argv.join(' ')}: ${fault || stderr.trim() || `exit code ${code}`}`;
      }
      const lines = parseCarpLines(stdout).map(
        ({vhid, state, advbase, advskew}) =>
          `vhid ${vhid}: this host is ${state ?? 'in an unknown state'}` +
          ` (advbase ${advbase}, advskew ${advskew})`,
      );
      const news = lines.filter((line) => !before.has(line));
      before = new Set(lines);
      return news;
    },
    pauseMs: askMs,
    end: () => ({lines: [], hasFault: false}),
  };
}

function timeOf(wallMs: number): string {
  return new Date(wallMs).toISOString().slice(11, 19);
}
