/** What a person reads about fencing: after a failed stop, and when the device fails. */

import {expect, test} from 'vitest';
import {withoutRepeatedTries} from '../../src/operator/status/fencing.ts';
import {firstClauses} from '../../src/operator/status/readiness.ts';
import {Console} from '../screens/console.ts';
import {Stage} from '../sim/stage.ts';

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
  expect(await read('switch web')).toContain('node2 will switch node1 off');
  stage.run(60_000);
  expect(stage.broken).toEqual([]);
});

test('status and explain name the node that is fenced, and what prevents it', async () => {
  const deeds = [stuck, 'ha node1 switch web', 'run 30s'];
  const {read} = await pair('fence=off stopfailed=latch', 'node2', ...deeds);
  for (const line of ['status', 'explain web']) {
    expect(await read(line)).toMatch(/switch node1 off.*stop_failed = latch/);
  }
  await read('freeze web');
  expect(await read('status')).not.toContain('switch node1 off');
});

test('without a fence device no fencing is announced', async () => {
  const {read} = await pair('', 'node1', stuck);
  expect(await read('switch web')).not.toContain('switch node1 off');
  expect(await read('status')).not.toContain('switch node1 off');
});

test('a failed fencing offers the confirmation, and no fencing after it', async () => {
  const {stage, read} = await pair('fence=off', 'node2', 'bmc node1 hang', 'crash node1', 'run 5m');
  expect(await read('status')).toMatch(/only if node1 has no power.*-> ha confirm-dead node1/);
  await read('confirm-dead node1 --i-have-checked');
  stage.run(5_000);
  const after = await read('status');
  expect(after).toContain('FENCE_FAILED');
  expect(after).not.toContain('ha fence');
});

test('tries that ended alike are shown once, and others are kept', () => {
  const tried = (level: number, ms: number) => `level ${level}: exit code 1 after ${ms}ms, "no"`;
  const said = (...tries: string[]) => `node1 could not be fenced: ${tries.join('; ')}`;
  expect(withoutRepeatedTries(said(tried(1, 7), tried(1, 2)))).toBe(said(tried(1, 2)));
  const different = said('level 1: still on', tried(1, 2), tried(2, 2));
  expect(withoutRepeatedTries(different)).toBe(different);
});

test('a long reason is not cut inside brackets', () => {
  const long = `broken (${'app#1 ended (exit code 1); '.repeat(9)}undone), so far`;
  expect(firstClauses(long)).toBe('broken');
});
