/** While a fault unfolds, the everyday screens say only what is known, and in plain words. */

import {expect, test} from 'vitest';
import {incidentsOf} from '../../src/operator/status/history/incidents.ts';
import {Stage} from '../sim/stage.ts';
import {Console} from './console.ts';

const pairs = {
  address: 'cluster disks=0\nservice web class=address',
  disk: 'cluster disks=1\nservice web class=exclusive',
  replicated: 'cluster disks=0 fence=off\nservice web class=data resources=2 promotable=yes',
};
const ofOneWay = /one direction|one-way|acknowledged this node|only one of \d links/;
const jargon = /\b[PDI]\d+\b|epoch|\bgrade|verdict|incarnation|FROZEN_ST/;

const started = (pair: string): Stage => new Stage(`${pair}\nboot node1\nboot node2\nrun 60s`);

/** The screens of node2, twice a second. */
async function watch(stage: Stage, seconds: number): Promise<string> {
  const desk = await Console.open(stage, 'node2');
  const screens: string[] = [];
  for (let count = 0; count < 2 * seconds; count += 1) {
    stage.run(500);
    for (const words of [['status'], ['explain', 'web']]) {
      screens.push((await desk.ha(words)).stdout);
    }
  }
  for (const verb of ['status', 'history']) screens.push((await desk.ha([verb, 'web'])).stdout);
  return screens.join('\n').replaceAll(/\s+/g, ' ');
}

test.each(Object.entries(pairs))('no link is blamed for a power cut: %s', async (_, pair) => {
  const stage = started(pair);
  stage.do('crash node1');
  const screens = await watch(stage, 20);
  expect(screens).toContain('no heartbeat from node1');
  expect(screens).toContain('web runs on node2');
  expect(screens).not.toMatch(ofOneWay);
  expect(screens).not.toMatch(/hb#\d to node1/);
  expect(screens).not.toMatch(jargon);
});

test('a link that fails in one direction is named, and its node is not', async () => {
  const stage = started(pairs.disk);
  stage.do('cut hb#1 node2>node1');
  const screens = await watch(stage, 10);
  expect(screens).toMatch(ofOneWay);
  expect(screens).not.toContain('no heartbeat from');
});

test('a link that is cut is not said to work in one direction', async () => {
  const stage = started(pairs.disk);
  stage.do('cut hb#1 *>*');
  const screens = await watch(stage, 6);
  expect(screens).toContain('hb#1 to node1 is down');
  expect(screens).not.toMatch(ofOneWay);
});

test('a standby reads as one, and a stop by order as a stop', async () => {
  const stage = started(pairs.replicated);
  const desk = await Console.open(stage, 'node2');
  expect((await desk.ha(['status'])).stdout).toMatch(/^web +STARTED, primary +STANDBY$/m);
  expect((await desk.ha(['stop', 'web'])).stdout).not.toMatch(jargon);
  const screens = await watch(stage, 1);
  expect(screens).toContain('web is stopped by order');
  expect(screens).not.toMatch(jargon);
  expect((await desk.ha(['status', '-c'])).stdout).toContain('node1=FROZEN_STOP');
  for (const verb of ['status', 'explain']) {
    expect((await desk.ha([verb, 'web', '--all'])).stdout).toContain('epoch');
  }
});

test.each([
  ['crash node1', false],
  ['pause node1', true],
])('only a node that had power is said to be switched off: %s', (fault, isSaid) => {
  const stage = started(pairs.replicated);
  stage.do(fault);
  stage.run(60_000);
  const {sentence} = incidentsOf(stage.events)[0]!;
  expect(sentence.includes('switched it off')).toBe(isSaid);
  expect(sentence.includes('lost its power')).toBe(!isSaid);
});
