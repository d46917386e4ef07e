/** `ha drill` on real daemons: the fault is real, and the verdict is about what really came. */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';

/** Begins a drill on node2; the end of its process is that of the drill. */
async function drill(pair: Pair, name: string, ...fault: readonly string[]) {
  const path = join(pair.cluster.shared, `${name}.json`);
  const argv = ['ha', 'drill', ...fault, '--yes', '--save', path];
  const running = await pair.node('node2').start(argv, name);
  const end = async (): Promise<string> => {
    const code = await running.ended;
    const {asForecast} = JSON.parse(readFileSync(path, 'utf8')) as {asForecast: boolean};
    expect([code, asForecast], running.output()).toEqual([0, true]);
    return running.output();
  };
  return {running, end};
}

pairTest('a drill makes the fault, and says whether it came as forecast', {}, async (pair) => {
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await untilWell(pair);

  const cut = await drill(pair, 'cut', '--cut', 'all=4s');
  expect(await cut.end()).toContain('as forecast  web: stays on node1');
  // Only the disk was left, for a moment.
  expect(await pair.must('node2', 'events', '--limit', '500')).toContain('JEOPARDY');
  expect(pair.starts()).toEqual(['node1']);

  const pause = await drill(pair, 'pause', '--pause', 'node1=1s');
  expect(await pause.end()).toMatch(/node1: .*\bpaused\b.* 1s/);
  // What keeps a process inside of a node stops with it, and is not woken by the drill.
  pair.daemon('node1').signal('SIGCONT');
  expect(pair.starts()).toEqual(['node1']);
  expect(await pair.must('node1', 'events')).toMatch(/drill .*\bpeer node2/);

  const power = await drill(pair, 'power', '--power-off', 'node1');
  await waitFor('somebody is asked for', () => power.running.output().includes('by hand'));
  await pair.powerOff('node1');
  expect(await power.end()).toMatch(/as forecast {2}web: node1 -> node2, down for /);
  expect(pair.starts()).toEqual(['node1', 'node2']);
  expect(pair.doubleOwners()).toEqual([]);

  // The cluster is ill now: a drill would prove nothing.
  const refused = await pair.ha('node2', 'drill', '--cut', 'hb#1=1s', '--yes');
  expect([refused.code, refused.stderr]).toEqual([
    107,
    expect.stringContaining('node1 is unreachable') as string,
  ]);
});

/** The lease outlasts a daemon that hangs for three dead times, or restarts on a busy machine. */
const long = {io: '4s'};

pairTest('a series of drills makes and reports each fault that ends well', long, async (pair) => {
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  const base = join(pair.cluster.shared, 'all');
  const argv = ['ha', 'drill', '--all', '--yes', '--save', `${base}.html`];

  await untilWell(pair);
  const ended = await pair.node('node2').start(argv, 'ended');
  // The fault outlives the drill. Only a cluster that has noticed it can be seen to recover.
  await waitFor('the first fault is noticed', async () => {
    return (await pair.status('node2')).codes.includes('DEGRADED');
  });
  ended.signal('SIGINT');
  expect([await ended.ended, ended.output()]).toEqual([1, expect.stringContaining('interrupted')]);
  expect(ended.output()).toMatch(/result +not complete/);
  await pair.untilRuns('node1', 'node2');
  expect(pair.starts()).toEqual(['node1']);

  await untilWell(pair);
  const whole = await pair.node('node2').start(argv, 'whole');
  // As systemd does.
  await Promise.race([pair.daemon('node1').ended, whole.ended]);
  await pair.start('node1');
  expect([await whole.ended, whole.output()]).toEqual([0, expect.stringContaining('passed')]);
  const html = readFileSync(`${base}.html`, 'utf8');
  expect(html).toMatch(/<td>all links[^<]* 6s<td>web: stays on node1<td>web: stays on/);
  expect(html).not.toMatch(/<script|:\/\//);
  expect(readFileSync(`${base}.txt`, 'utf8')).toMatch(/node1 dies/);
  // If the daemon started late, the guard would end its service.
  expect(html).toMatch(/node1 dies<td>web: stays on node1<td>web: stays on/);
  expect(pair.daemon('node1').hasEnded()).toBe(false);
  // What keeps a process inside of a node has stopped with it.
  pair.daemon('node1').signal('SIGCONT');
  expect(pair.starts()).toEqual(['node1']);
  expect(pair.doubleOwners()).toEqual([]);
});

/** Before that a drill is refused. */
async function untilWell(pair: Pair): Promise<void> {
  await waitFor('the cluster is well', async () => {
    const nodes = Object.entries((await pair.status('node2')).nodes);
    const ill = nodes.filter(([, {state}]) => state !== 'alive');
    if (ill.length > 0) throw new Error(ill.map(([name, {state}]) => `${name} ${state}`).join());
    const {stdout} = await pair.ha('node2', 'status', '--check');
    if (!/: (?:OK|UNPROTECTED) - /.test(stdout)) throw new Error(stdout);
    return true;
  });
}
