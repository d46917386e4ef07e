/** What the guard costs beside an idle daemon, and how soon after a deadline a service is gone. */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import type {GuardLine} from '../../src/daemon/guard/line.ts';
import {findTracking} from '../../src/base/host/cgroup-place.ts';
import {machineMs} from '../../src/guard/io/wire.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {diskPath, type ClusterNode} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {row, spreadOf, type Row} from './measure.ts';
import {withStage, type StageOptions} from './stage.ts';

const settleMs = 10_000;
const builtLine = new URL('../../dist/daemon/guard/line.js', import.meta.url).href;

export async function guardBench(idleMs: number): Promise<readonly Row[]> {
  const rows = [...(await latenessRows())];
  for (const count of [1, 1_000]) rows.push(...(await costRows(count, idleMs)));
  return rows;
}

const servicesText = (count: number): string => (count === 1 ? '1 service' : `${count} services`);

/** Measures the active node of a cluster with the configuration that docs/benchmarks.md shows. */
export function withActiveNode(
  chosen: Pick<StageOptions, 'count' | 'program'>,
  measure: (owner: ClusterNode) => Promise<readonly Row[]>,
): Promise<readonly Row[]> {
  let cluster: Cluster;
  const sections = ['[hb#3]', 'type = disk', `device = ${diskPath}`];
  const prepare = async (made: Cluster): Promise<void> => void (cluster = made);
  const options = {...chosen, timing: [], sections, prepare, disk: 'plain'} as const;
  return withStage({...options, serviceClass: 'exclusive'}, (stage) =>
    measure(cluster.node(stage.owner() ?? '')),
  );
}

function costRows(count: number, idleMs: number): Promise<readonly Row[]> {
  return withActiveNode({count}, async (owner) => {
    const socket = readdirSync(owner.path('/run/ha')).find((name) => /^guard\.\d+$/.test(name));
    const proc = owner.path(`/proc/${socket?.replace('guard.', '')}`);
    await sleep(settleMs);
    const beforeMs = cpuMsOf(proc);
    await sleep(idleMs);
    const percent = ((cpuMsOf(proc) - beforeMs) / idleMs) * 100;
    const rollup = readFileSync(`${proc}/smaps_rollup`, 'utf8');
    const mb = (name: string): number =>
      Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(rollup)?.[1]) / 1_024;
    // The pages that it shares would be in memory without it, so the sum of all PSS grows by this.
    const added = mb('Private_Clean') + mb('Private_Dirty');
    const beside = `its own PSS: ${mb('Pss').toFixed(1)} MB`;
    const at = servicesText(count);
    return [
      row({what: 'guard: processor time', at, value: percent, runs: 1, unit: '% of a core'}),
      row({what: 'guard: added PSS', at, value: added, runs: 1, unit: 'MB', beside}),
    ];
  });
}

/** From the scheduler's nanoseconds, because the guard uses only a few ticks in a minute. */
function cpuMsOf(proc: string): number {
  const texts = readdirSync(`${proc}/task`).map((thread) =>
    readFileSync(`${proc}/task/${thread}/schedstat`, 'utf8'),
  );
  return texts.reduce((sum, text) => sum + Number.parseInt(text, 10) / 1e6, 0);
}

async function latenessRows(): Promise<readonly Row[]> {
  const tracking = findTracking();
  if (tracking.way === 'marks') {
    process.stderr.write(`bench: no deadline was measured: ${tracking.detail}\n`);
    return [];
  }
  const rows: Row[] = [];
  for (const [count, runs] of [
    [1, 20],
    [1_000, 3],
  ] as const) {
    const samples: number[] = [];
    for (let run = 0; run < runs; run += 1) {
      samples.push(await withGuard((line) => lateness(line, tracking.group, count)));
    }
    const {p50, max} = spreadOf(samples);
    const what = `guard: deadline until the last process is gone, worst of ${runs}`;
    const beside = `median ${p50.toFixed(1)} ms`;
    rows.push(
      row({what, at: servicesText(count), value: max, runs, unit: 'ms', beside, atMost: 50}),
    );
  }
  return rows;
}

/** A new guard each time: a real one meets at most a few deadlines, so its code is never warm. */
async function withGuard(work: (line: GuardLine) => Promise<number>): Promise<number> {
  const built = (await import(builtLine)) as {GuardLine: typeof GuardLine};
  const run = mkdtempSync(join(tmpdir(), 'ha-guard-'));
  const setup = {
    run,
    state: run,
    version: 'bench',
    bootId: '',
    lookout: '',
    suspensionWatcher: '',
    stopper: {url: '', argument: ''},
  };
  const ignore = (): void => undefined;
  const begun = await built.GuardLine.start(setup, {hear: ignore, closed: ignore});
  if (!begun.ok) throw new Error(begun.error);
  try {
    return await work(begun.value);
  } finally {
    begun.value.kill();
    rmSync(run, {recursive: true, force: true});
  }
}

/** Each service is one process in a cgroup. This guard may not reset the machine. */
async function lateness(line: GuardLine, parent: string, count: number): Promise<number> {
  const services = Array.from({length: count}, (_, index) => serviceName(`s${index}`));
  const groupOf = (name: string): string => `${parent}/ha-bench-${process.pid}-${name}`;
  // The pipe closes when the last process has ended. To wait for each would take longer.
  const loop = `for i in $(seq ${count}); do sleep 600 & echo $!; done`;
  const shell = spawn('sh', ['-c', loop], {stdio: ['ignore', 'pipe', 'ignore']});
  let printed = '';
  shell.stdout.on('data', (text: Buffer) => (printed += String(text)));
  const gone = once(shell.stdout, 'end').then(machineMs);
  while (printed.split('\n').length <= count) await sleep(10);
  for (const [index, pid] of printed.trim().split('\n').entries()) {
    const service = services[index]!;
    const group = groupOf(service);
    mkdirSync(group);
    writeFileSync(`${group}/cgroup.procs`, pid);
    line.send({service, grips: {'app#1': {processes: [{group}], isWhole: true}}});
  }
  const atMs = machineMs();
  const endMs = atMs + 1_000;
  const term = {services, scope: 'service', stopMs: endMs, endMs, isStopping: false} as const;
  line.send({order: {atMs, quietMs: 0, mayReset: false, terms: [term], released: []}});
  const lateMs = (await gone) - endMs;
  for (const group of services.map(groupOf)) {
    await waitFor(`${group} is gone`, () => {
      rmdirSync(group);
      return true;
    });
  }
  return lateMs;
}
