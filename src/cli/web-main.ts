/**
 * The program that the daemon starts if cluster.conf has a section `[web]`. It gets its settings
 * from the daemon, so it works even if the configuration files have an error. It ends when the
 * daemon ends.
 */

import type {WebConfig} from '../config/web.ts';
import {program} from './command-table/run-command.ts';
import type {Paths} from './terminal/paths.ts';
import type {Output, World} from './terminal/process-context.ts';
import {runWeb} from './verbs/web.ts';
import {platform} from '../os/platform.ts';

interface Settings {
  readonly paths: Paths;
  readonly cluster: string;
  readonly web: WebConfig;
}

const {paths, cluster, web} = JSON.parse(process.argv[2]!) as Settings;

const output = (stream: NodeJS.WriteStream): Output => ({
  write: (text) => void stream.write(text),
  isTerminal: false,
  columns: 100,
  rows: 0,
});

const world: World = {
  programName: 'ha',
  args: [],
  env: {},
  platform,
  stdout: output(process.stdout),
  stderr: output(process.stderr),
  canAsk: false,
  ask: () => Promise.resolve(null),
  runAtTerminal: () => Promise.resolve('there is no terminal'),
  onKey: () => () => undefined,
  onInterrupt(listener) {
    process.stdin.once('end', listener).resume();
    return () => process.stdin.off('end', listener);
  },
  actor: () => Promise.resolve('ha web'),
  wallMs: () => Date.now(),
};

process.exit(await runWeb({world, paths}, {...web, cluster}, program));
