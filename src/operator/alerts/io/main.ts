/**
 * The process that sends the alerts. The daemon starts it if there is an `[alert#N]`, and it exits
 * when the daemon exits. It reads its settings from standard input, because they may contain
 * secrets. Each input line is a complete set of settings that replaces the previous one.
 */

import {createInterface} from 'node:readline';
import {messageOf} from '../../../base/common/result.ts';
import type {AlertConfig} from '../../../config/options/alert.ts';
import {controlSocketPath} from '../../control/paths.ts';
import {DaemonSocket} from './daemon-socket.ts';
import {retryingDeferred} from './deferred-mail.ts';
import {deliver} from './deliver.ts';
import {serveTests} from './test-socket.ts';
import {Watch} from './watch.ts';

interface Place {
  readonly node: string;
  readonly state: string;
  readonly run: string;
}

const lookMs = 3_000;

const {node, state, run} = JSON.parse(process.argv[2]!) as Place;
const say = (line: string): void => void process.stdout.write(`${line}\n`);
const daemon = new DaemonSocket(controlSocketPath(run));
const watch = new Watch({
  node,
  state,
  daemon,
  say,
  nowMs: () => Date.now(),
  deliver: retryingDeferred(deliver, say),
});
let alerts: readonly AlertConfig[] = [];

const settings = createInterface({input: process.stdin});
settings.on('line', (line) => {
  alerts = JSON.parse(line) as readonly AlertConfig[];
  watch.apply(alerts);
});
settings.once('line', () => serveTests(run, () => alerts, say));
settings.on('close', () => process.exit(0));

for (;;) {
  try {
    await watch.look();
  } catch (error) {
    say(`alerts: ${messageOf(error)}`);
  }
  await new Promise((resolve) => {
    setTimeout(resolve, lookMs);
  });
}
