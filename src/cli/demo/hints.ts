/** What the user can type in another terminal while the demo runs. */

import {demoNodes, type DemoPaths} from './layout.ts';

/**
 * How long the demo waits before it restarts a stopped daemon, so that the user can watch the other
 * node take over.
 */
export const reviveMs = 15_000;

/** Returns lines of at most 80 characters, with commands that are ready to copy. */
export function hints(paths: DemoPaths, url: string): readonly string[] {
  const [first, second] = demoNodes;
  return [
    `Now try it yourself. To control ${first}, open another terminal and type:`,
    `  . ${paths.of(first).environment}`,
    'Then try these commands (they also work on node2):',
    '  ha status                        is everything in order?',
    '  ha explain web                   why does web run where it does?',
    `  ha switch web --to ${second}         move web to ${second}`,
    '  ha freeze web --why "lunch"      pause automatic actions until ha unfreeze web',
    '  ha events -f                     follow the events',
    `  curl ${url}`,
    'Crash the node (first command), or stop only its daemon (second command):',
    `  kill -9 $(head -n 1 $HA_RUN/daemon.pid) $(cat ${paths.of(first).webPid})`,
    '  ha daemon stop --keep',
    `The demo restarts a stopped daemon after ${reviveMs / 1_000} s.`,
    '',
    'Press Ctrl-C here to end the demo and remove its files.',
  ];
}
