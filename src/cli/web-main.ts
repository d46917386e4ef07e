/**
 * The program that the daemon starts if cluster.conf has a section `[web]`. It gets its settings
 * from the daemon, so it works even if the configuration files have an error. If the daemon
 * ends without killing it, it stays until the port of the next daemon takes its place.
 */

import type {WebConfig} from '../config/options/web.ts';
import {followServing} from '../operator/control/io/serving-file.ts';
import {apart} from '../base/host/faults.ts';
import {beginPulse} from '../base/host/kept-helper.ts';
import {linger, mark, retireOthers} from '../operator/web/io/succession.ts';
import {program} from './command-table/run-command.ts';
import type {Paths} from './terminal/paths.ts';
import type {Output, World} from './terminal/process-context.ts';
import {runWeb} from './verbs/web.ts';
import {platform} from '../base/os/platform.ts';

interface Settings {
  readonly paths: Paths;
  readonly cluster: string;
  readonly web: WebConfig;
}

const {paths, cluster, web} = JSON.parse(process.argv[2]!) as Settings;

const serving = followServing(paths.run);
let retired: Promise<void> | undefined;
await mark(paths.run, null);
beginPulse();

const ending = new AbortController();
process.stdin.once('end', () => void linger(serving).then(() => ending.abort())).resume();

const tell = (said: object): void => void process.stdout.write(`${JSON.stringify(said)}\n`);

/** The predecessors also go after a failure: they may be in the way, or have laxer settings. */
function report(fault: string | null, frontPid: number | null): void {
  tell({fault});
  // Without a daemon the others are successors.
  if (process.stdin.readableEnded) return;
  apart('ending the previous port', () => (retired = retireOthers(paths.run, frontPid)));
}

const output: Output = {
  write: (text) => tell({log: text.trimEnd()}),
  isTerminal: false,
  columns: 100,
  rows: 0,
};

const world: World = {
  programName: 'ha',
  args: [],
  env: {},
  platform,
  stdout: output,
  stderr: output,
  canAsk: false,
  ask: () => Promise.resolve(null),
  runAtTerminal: () => Promise.resolve('there is no terminal'),
  onKey: () => () => undefined,
  onInterrupt(listener) {
    if (ending.signal.aborted) setImmediate(listener);
    ending.signal.addEventListener('abort', listener);
    return () => ending.signal.removeEventListener('abort', listener);
  },
  actor: () => Promise.resolve('ha web'),
  wallMs: () => Date.now(),
};

const exit = await runWeb({world, paths}, {...web, cluster}, program, report);
await retired;
process.exit(exit);
