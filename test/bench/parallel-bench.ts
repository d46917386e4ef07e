/**
 * A service of 60 resources in 6 parallel subsets of 10, each a script that takes its own time:
 * what its start takes, beside a shell that starts and asks the same scripts, subset by subset.
 */

import {execFileSync} from 'node:child_process';
import {appResource, makeFolder, serviceOf} from '../drivers/scripts.ts';
import {makeRig} from '../failover/io/rig.ts';
import {resourceId} from '../../src/base/common/ids.ts';
import {row, type Row} from './measure.ts';

const subsets = 6;
const members = 10;
const runs = 3;

/** 200 to 470 ms, in no order. */
const startMs = (subset: number, member: number): number =>
  200 + 30 * ((7 * subset + 13 * member) % 10);

export async function parallelBench(): Promise<readonly Row[]> {
  const folder = await makeFolder();
  const rig = makeRig();
  try {
    const resources = [];
    const stages: string[] = [];
    let chainMs = 0;
    for (let subset = 0; subset < subsets; subset += 1) {
      const all = Array.from({length: members}, (_, member) => startMs(subset, member));
      chainMs += Math.max(...all);
      const calls: string[] = [];
      for (const [member, ms] of all.entries()) {
        const name = `r${subset}-${member}`;
        const script = await folder.script(name, scriptOf(ms));
        const rid = resourceId(`app#${name}`);
        const verbs = {start: [script, 'start'], stop: [script, 'stop'], check: [script, 'status']};
        resources.push(appResource({rid, subset: `g${subset}`, parallel: true, ...verbs}));
        calls.push(`{ ${script} start; ${script} status; } &`);
      }
      stages.push(...calls, 'wait');
    }
    const service = serviceOf(resources);
    const shellMs: number[] = [];
    const tookMs: number[] = [];
    for (let run = 0; run < runs; run += 1) {
      const beganMs = performance.now();
      execFileSync('sh', ['-c', stages.join('\n')]);
      shellMs.push(performance.now() - beganMs);
      await rig.run(service, 'stop');
      const sinceMs = performance.now();
      const outcome = await rig.run(service);
      tookMs.push(performance.now() - sinceMs);
      if (outcome.kind !== 'done') throw new Error(outcome.detail);
      await rig.run(service, 'stop');
    }
    const fastest = Math.min(...shellMs);
    const at = `${subsets} x ${members} resources`;
    return [
      row({
        what: 'start of parallel subsets, slowest run',
        at,
        value: Math.max(...tookMs),
        unit: 'ms',
        beside: `a shell ${Math.round(fastest)} ms; the slowest of each sleep ${chainMs} ms`,
        atMost: Math.round(fastest * 1.1),
      }),
    ];
  } finally {
    await rig.runner.close();
    await folder.remove();
  }
}

function scriptOf(ms: number): string {
  return `case $1 in
start) sleep ${ms / 1_000}; : > "$0.up" ;;
stop) rm -f "$0.up" ;;
status) [ -e "$0.up" ] || exit 3 ;;
esac`;
}
