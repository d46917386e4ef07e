/**
 * The `ha` command. It collects what commands need from the process, such as its arguments and
 * environment, and runs one command. It never calls `process.exit`, because this could lose output
 * in a pipe.
 */

import {run} from './run.ts';
import type {Output, World} from './terminal/process-context.ts';
import {asComplaint} from '../base/host/journal-stream.ts';
import {nameProcess} from '../base/os/process-name.ts';
import {platform} from '../base/os/platform.ts';

function output(stream: NodeJS.WriteStream): Output {
  // Ignore write errors. They are normal if the reader closes the pipe, as in `ha events | head`.
  if (stream.listenerCount('error') === 0) stream.on('error', () => undefined);
  const isComplaint = (text: string): boolean =>
    stream !== process.stdout && text.startsWith('ha: ');
  return {
    // In a unit, such as that of the witness, an error gets its priority.
    write: (text) => void stream.write(isComplaint(text) ? asComplaint(text) : text),
    isTerminal: stream.isTTY,
    // This is a getter so that the width is still correct after the terminal is resized. Some
    // terminals report a width of 0. Then 80 is used.
    get columns() {
      return stream.columns || 80;
    },
    get rows() {
      return stream.rows || 24;
    },
  };
}

nameProcess('ha');
const [, script = 'ha', ...args] = process.argv;

const world: World = {
  programName: process.env['HA_PROGRAM'] ?? script.slice(script.lastIndexOf('/') + 1),
  args,
  env: process.env,
  platform,
  stdout: output(process.stdout),
  // These are getters so that stderr and stdin are opened only if the command uses them. Opening
  // them slows down the start.
  get stderr() {
    return output(process.stderr);
  },
  get canAsk() {
    return process.stdin.isTTY && process.stderr.isTTY;
  },
  async ask(question) {
    const {askLine} = await import('./terminal/terminal.ts');
    return askLine(question);
  },
  async runAtTerminal(words) {
    const {runAtTerminal} = await import('../base/host/run-at-terminal.ts');
    return runAtTerminal(words);
  },
  onKey(listener) {
    const {stdin} = process;
    const take = (bytes: Buffer): void => listener(bytes.toString('latin1'));
    stdin.setRawMode(true);
    stdin.on('data', take).resume();
    return () => {
      stdin.off('data', take).pause();
      stdin.setRawMode(false);
    };
  },
  onInterrupt(listener) {
    const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
    for (const signal of signals) process.on(signal, listener);
    return () => {
      for (const signal of signals) process.off(signal, listener);
    };
  },
  async actor() {
    const {actorName} = await import('./terminal/terminal.ts');
    return actorName(process.env);
  },
  isVirtual: async () => (await import('../config/io/host.ts')).isVirtualMachine(),
  async missingCalls() {
    const {system} = await import('../base/os/system.ts');
    return (await system.machine.missingCalls?.()) ?? [];
  },
  async machine(guardPid) {
    const {resetFault} = await import('../base/host/reset.ts');
    const {findTracking} = await import('../base/host/cgroup-place.ts');
    const {tryCgroups} = await import('../base/host/try-cgroups.ts');
    const tracking = findTracking(guardPid);
    const noReset = await resetFault();
    if (tracking.way === 'marks') return {noReset, noCgroups: tracking.detail};
    return {noReset, ...(await tryCgroups(tracking.group))};
  },
  wallMs: () => Date.now(),
};

process.exitCode = await run(world);
