/** What a person reads about fencing: after a failed stop, and when the device fails. */

import {expect, test} from 'vitest';
import {withoutRepeatedTries} from '../../src/operator/status/fencing.ts';
import {firstClauses} from '../../src/operator/status/readiness.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import {alarmOf} from '../../src/base/common/problem-codes.ts';
import type {StatusJson} from '../../src/operator/status/json.ts';
import {problemsOf} from '../../src/operator/status/problems.ts';
import {naming} from '../naming.ts';
import {Console} from '../screens/console.ts';
import {Stage} from '../sim/stage.ts';
import {healthy, node, peerNode} from './views.ts';

async function pair(cluster: string, seat: string, ...deeds: string[]) {
  const start = ['service web class=exclusive', 'boot node1', 'boot node2', 'run 20s'];
  const stage = new Stage([`cluster disks=0 ${cluster}`, ...start, ...deeds].join('\n'));
  const desk = await Console.open(stage, seat);
  const read = async (line: string): Promise<string> => {
    const {stdout, stderr} = await desk.ha(line.split(' '));
    return (stdout + stderr).replaceAll(/\s+/g, ' ');
  };
  return {stage, read};
}

const stuck = 'script node1 web stop fail';

test.each(['node1', 'node2'])('a failed switch on %s announces the fencing', async (seat) => {
  const {stage, read} = await pair('fence=off', seat, stuck);
  expect(await read('switch web')).toContain('node2 will power node1 off');
  stage.run(60_000);
  expect(stage.broken).toEqual([]);
});

test.each(['stopfailed=latch', 'takeover=manual'])('%s announces no fencing', async (key) => {
  const {stage, read} = await pair(`fence=off ${key}`, 'node2', stuck);
  expect(await read('switch web')).not.toContain('power node1 off');
  stage.run(30_000);
  for (const line of ['status', 'explain web']) {
    expect(await read(line)).toContain('STOP_FAILED');
    expect(await read(line)).not.toMatch(/node1 off|fenced/);
  }
});

test('status and explain tell of a fencing that fails after a failed stop', async () => {
  const deeds = [stuck, 'bmc node1 refuse', 'ha node1 switch web', 'run 10s'];
  const {read} = await pair('fence=off', 'node2', ...deeds);
  for (const line of ['status', 'explain web']) {
    expect(await read(line)).toContain('node2 tries to power node1 off');
  }
  await read('freeze web');
  expect(await read('status')).not.toContain('power node1 off');
});

test('takeover = manual is named as the reason why nothing is taken over', async () => {
  const status = await (await pair('fence=off takeover=manual', 'node2')).read('status');
  expect(status).toMatch(/UNPROTECTED.*takeover = manual/);
});

test('the error of a power check is shown while the fencing is still to come', async () => {
  const {stage, read} = await pair('fence=off', 'node2', 'bmc node1 refuse', 'crash node1');
  stage.run(8_000);
  const json = JSON.parse(await read('status --json')) as StatusJson;
  const fence = {state: 'none', errors: [naming('fence#node1')], leftMs: expect.any(Number)};
  expect(json.nodes['node1']).toMatchObject({fence});
  expect(json.summary).toMatch(/node1's fence .*not working/);
  expect(await read('status')).toMatch(/-> ha confirm-dead node1.*\[fence#node1\].*password/);
});

test('a fenced node is called off, and the alarms about it end with that', async () => {
  const deeds = ['bmc node1 refuse', 'crash node1', 'run 2m', 'bmc node1 ok'];
  const {stage, read} = await pair('fence=off', 'node2', ...deeds);
  let status = await read('status');
  expect(status).toContain('FENCE_FAILED');
  for (let turn = 0; turn < 200 && status.includes('node1 is unreachable'); turn += 1) {
    stage.run(300);
    status = await read('status');
  }
  expect(status).toContain('node1 is powered off');
  expect(status).not.toMatch(/FENCE_FAILED|not working|is unreachable/);
});

test.each([
  ['failed', ['ha confirm-dead node2 --i-have-checked']],
  ['pending', []],
] as const)('commits that wait for a node whose fencing is %s offer %j', (state, commands) => {
  const fence = {state, levels: 1, detail: '', lied: false, ageMs: 0};
  const view = healthy({
    nodes: [node(), peerNode({state: 'silent', fence})],
    alarms: [
      {...alarmOf('COMMITS_WAITING', 'they wait', []), service: serviceName('web'), ageMs: 0},
    ],
  });
  expect(problemsOf(view).find(({code}) => code === 'COMMITS_WAITING')).toMatchObject({commands});
});

test('without a fence device no fencing is announced', async () => {
  const {read} = await pair('', 'node1', stuck);
  expect(await read('switch web')).not.toContain('power node1 off');
  expect(await read('status')).not.toContain('power node1 off');
});

test('a failed fencing offers the confirmation, and no fencing after it', async () => {
  const {stage, read} = await pair('fence=off', 'node2', 'bmc node1 hang', 'crash node1', 'run 5m');
  expect(await read('status')).toMatch(/only if node1 is powered off.*-> ha confirm-dead node1/);
  await read('confirm-dead node1 --i-have-checked');
  stage.run(5_000);
  const after = await read('status');
  expect(after).toContain('FENCE_FAILED');
  expect(after).not.toContain('ha fence');
});

test('tries that ended alike are shown once, and others are kept', () => {
  const tried = (level: number, ms: number) => `level ${level}: exit code 1 after ${ms}ms, "no"`;
  const said = (...tries: string[]) => `node1 could not be fenced: ${tries.join('; ')}`;
  expect(withoutRepeatedTries(said(tried(1, 7), tried(1, 2)))).toBe(
    said('exit code 1 after 2ms, "no"'),
  );
  const different = said('level 1: still on', tried(1, 2), tried(2, 2));
  expect(withoutRepeatedTries(different)).toBe(different);
});

test('a long reason is not cut inside brackets', () => {
  const long = `broken (${'app#1 ended (exit code 1); '.repeat(9)}undone), so far`;
  expect(firstClauses(long)).toBe('broken');
});
