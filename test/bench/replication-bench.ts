/**
 * Copies of datasets: what is decided before anything is sent, over as many snapshots as a pool
 * should ever have; and a whole copy beside the same pipe typed by hand, between two hosts with a
 * real ZFS each and a real sshd.
 */

import {truncateSync} from 'node:fs';
import {parseDuration} from '../../src/base/common/duration.ts';
import {parseRetention} from '../../src/base/common/retention.ts';
import {planCopy} from '../../src/drivers/copy/zfs/rules/plan-copy.ts';
import {planRetention} from '../../src/drivers/copy/zfs/rules/plan-retention.ts';
import {treeReader} from '../../src/drivers/copy/zfs/rules/read-tree.ts';
import type {Tree} from '../../src/drivers/copy/zfs/rules/types.ts';
import {makeFolder} from '../drivers/scripts.ts';
import {openWay} from '../drivers/zfs/ssh-way.ts';
import {hasZfs, ZfsHost} from '../drivers/zfs/zfs-host.ts';
import {medianOf, row, type Row} from './measure.ts';
import {hasSshd} from '../sshd.ts';

export async function replicationBench(): Promise<readonly Row[]> {
  return [planned(), ...(hasZfs && hasSshd ? await sent() : [])];
}

const snapshotCount = 10_000;
const planRuns = 20;

/** What both sides say, read; the way from one to the other; and what of each may go. */
function planned(): Row {
  const quarterS = 900;
  const rowOf = (index: number, of: string): string => {
    const created = 1_700_000_000 + index * quarterS;
    const name = `${of}@ha.web.sync.1.${new Date(created * 1_000).toISOString()}`;
    const guid = `17${String(index).padStart(18, '0')}`;
    return [name, 'snapshot', guid, index + 1, created, 0, '-', '-', '-', '-', ''].join('\t');
  };
  const textOf = (of: string, count: number): string => {
    const own = [of, 'filesystem', '1', '1', '1', '-', 'on', '-', '-', 'off', '-'].join('\t');
    return `${[own, ...Array.from({length: count}, (_, index) => rowOf(index, of))].join('\n')}\n`;
  };
  const read = (dataset: string, text: string): Tree => {
    const reader = treeReader({dataset, recursive: true, modern: true});
    reader.take(text);
    const tree = reader.end();
    if (!tree.ok) throw new Error(tree.error);
    return tree.value;
  };
  const [here, there] = [textOf('tank/a', snapshotCount), textOf('dr/a', snapshotCount - 1)];
  const rules = parseRetention('hourly=48 daily=30 monthly=12 yearly=3');
  if (!rules.ok) throw new Error(rules.error);
  const samples = Array.from({length: planRuns}, () => {
    const before = process.cpuUsage();
    const [source, target] = [read('tank/a', here), read('dr/a', there)];
    const points = source.datasets[0]!.points;
    const goal = {snapshot: points.at(-1)!.name, intermediary: true};
    const [plan] = planCopy({src: 'tank/a', dst: 'dr/a', source, target}, goal);
    if (plan?.steps.length !== 1) throw new Error('expected one increment');
    planRetention(points, rules.value);
    planRetention(target.datasets[0]!.points, rules.value);
    const {user, system} = process.cpuUsage(before);
    return (user + system) / 1_000;
  });
  return row({
    what: 'copy of a dataset planned, processor time: both lists, increment, retention',
    at: `${snapshotCount} snapshots on each side`,
    value: medianOf(samples),
    runs: planRuns,
    unit: 'ms',
    beside: `the first run of a process ${Math.round(samples[0]!)} ms`,
    atMost: 200,
  });
}

const megabytes = 384;
const runs = 7;
const conf = '[sync#1]\ntype = zfs\nsrc = tank/a\ndst = dr/ours\ntarget = nodes\n';

/** In turn, so that both meet the same machine. */
async function sent(): Promise<readonly Row[]> {
  const folder = await makeFolder();
  const hosts = [
    await ZfsHost.start(folder, 'node1', 1),
    await ZfsHost.start(folder, 'node2', 2),
  ] as const;
  const [node1, node2] = hosts;
  try {
    for (const [host, pool] of [
      [node1, 'tank'],
      [node2, 'dr'],
    ] as const) {
      const file = await folder.file(pool, '');
      truncateSync(file, 4 * megabytes * 1_024 * 1_024);
      await host.run('zpool', 'create', '-m', `${folder.path}/${pool}.d`, pool, file);
    }
    await node1.run('zfs', 'create', 'tank/a');
    const data = ['if=/dev/urandom', `of=${folder.path}/tank.d/a/data`, 'bs=1M'];
    await node1.run('dd', ...data, `count=${megabytes}`);
    await node1.run('zfs', 'snapshot', 'tank/a@hand');
    await openWay(folder, node1, node2);
    const pipe = 'zfs send tank/a@hand | ssh node2 zfs receive -u dr/hand';
    const [handMs, oursMs, wholeMs]: [number[], number[], number[]] = [[], [], []];
    for (let count = 0; count < runs; count += 1) {
      const sinceMs = performance.now();
      await node1.run('sh', '-c', pipe);
      handMs.push(performance.now() - sinceMs);
      await node2.run('zfs', 'destroy', '-r', 'dr/hand');
      const [copied] = await node1.drive(conf, {deadlineMs: 600_000}, 'copy sync#1 node2');
      if (copied?.kind !== 'done') throw new Error(copied?.detail);
      wholeMs.push(copied.durationMs!);
      const [, took = ''] = / took (\S+)/.exec(copied.lines.join('\n')) ?? [];
      const tookMs = parseDuration(took);
      if (tookMs === null) throw new Error(`no time of a transfer in: ${copied.lines.join('; ')}`);
      oursMs.push(tookMs);
      await node2.run('sh', '-c', releaseAll);
      await node2.run('zfs', 'destroy', '-r', 'dr/ours');
    }
    const [hand, ours, whole] = [handMs, oursMs, wholeMs].map(medianOf);
    return [
      row({
        what: 'zfs send | ssh | zfs receive of a copy, median',
        at: `${megabytes} MB, ${runs} runs`,
        value: ours!,
        unit: 'ms',
        beside: `by hand ${Math.round(hand!)} ms; with all around it ${Math.round(whole!)} ms`,
        atMost: Math.round(hand! * 1.05),
      }),
    ];
  } finally {
    await Promise.all(hosts.map((host) => host.crash()));
    await folder.remove();
  }
}

const releaseAll =
  'for one in $(zfs list -H -o name -t snapshot -r dr/ours); do' +
  ' zfs release ha.web.sync.1 $one 2>/dev/null || :; done';
