/** While a fault unfolds, the everyday screens say only what is known, and in plain words. */

import {expect, test} from 'vitest';
import {incidentsOf} from '../../src/operator/status/history/incidents.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {headline} from '../../src/operator/status/headline.ts';
import {servingOf} from '../../src/operator/status/serving.ts';
import {naming} from '../naming.ts';
import {Stage} from '../sim/stage.ts';
import {internalCodes} from './internal-codes.ts';
import {Console} from './console.ts';

const pairs = {
  address: 'cluster disks=0\nservice web class=address',
  disk: 'cluster disks=1\nservice web class=exclusive',
  replicated: 'cluster disks=0 fence=off\nservice web class=data resources=2 promotable=yes',
};
const ofOneWay = /one direction|one-way|acknowledged this node|only one of \d links/;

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
  // A fence device that says "off" at once would leave no screen before the takeover.
  stage.do('bmc node1 hang');
  stage.do('crash node1');
  const before = await watch(stage, 4);
  stage.do('bmc node1 ok');
  const screens = `${before} ${await watch(stage, 16)}`;
  expect(screens).toContain('no heartbeat from node1');
  expect(screens).toContain('web runs on node2');
  expect(screens).not.toMatch(ofOneWay);
  expect(screens).not.toMatch(/hb#\d to node1/);
  expect(internalCodes(screens)).toEqual([]);
  const events = (await (await Console.open(stage, 'node2')).ha(['events'])).stdout;
  expect(events).toContain('takeover from node1');
  expect(internalCodes(events)).toEqual([]);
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
  expect(internalCodes((await desk.ha(['stop', 'web'])).stdout)).toEqual([]);
  const screens = await watch(stage, 1);
  expect(screens).toContain('web is stopped by an operator');
  expect(internalCodes(screens)).toEqual([]);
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
  expect(sentence.includes('powered it off')).toBe(isSaid);
  expect(sentence.includes('lost power')).toBe(!isSaid);
});

test('a freeze is said in plain words, whichever command meets it', async () => {
  const desk = await Console.open(started(pairs.disk), 'node1');
  const said: string[] = [];
  const lines = ['freeze-start web', 'switch web', 'drain', 'unfreeze web', 'freeze-stop web'];
  for (const line of [...lines, 'explain web', 'events']) {
    const {stdout, stderr} = await desk.ha(line.split(' '));
    said.push(stdout + stderr);
  }
  expect(said[2]).toContain('it is STARTED (frozen)');
  expect(said[4]).toContain('web is STOPPED (frozen)');
  expect(internalCodes(said.join(''))).toEqual([]);
});

test('on the last node a drain names a command that ends the service', async () => {
  const stage = started(pairs.disk);
  const desk = await Console.open(stage, 'node1');
  stage.do('ha node2 shutdown');
  stage.run(10_000);
  const {exit, stderr} = await desk.ha(['drain']);
  expect({exit, stderr}).toEqual({exit: 1, stderr: naming('node2 has left', 'ha stop web')});
  expect((await desk.ha(['stop', 'web'])).exit).toBe(0);
  expect((await desk.ha(['status', '-c'])).stdout).toContain('node1=FROZEN_STOP');
});

test('the journal names no level of a lone fence device', async () => {
  const stage = started(pairs.replicated);
  stage.do('crash node1');
  stage.run(10_000);
  const {stdout} = await (await Console.open(stage, 'node2')).ha(['events']);
  expect(stdout).toContain('power: status');
});

const cutOff = ['cut * *>*', 'disk node1 * eio'];
const slowProbe = ['probe-answers node1 web hang', 'start-daemon node1', 15];
/** A number is a pause in seconds. */
const events: Readonly<Record<string, readonly (string | number)[]>> = {
  'an upgrade': ['ha node1 shutdown --keep', 8, ...slowProbe, 'probe-answers node1 web ok'],
  'a killed daemon': ['kill-daemon node1', 30, 'start-daemon node1'],
  'a power cut': ['crash node1', 30, 'boot node1'],
  'a boot without a network': ['crash node2', 'cut * *>*', 'boot node2', 30, 'repair-all'],
  'a node that is cut off': [...cutOff, 30, 'repair-all'],
  'a pause': ['pause node1', 12, 'resume node1'],
  'a crash of the application': ['die node1 web'],
  'a stop that fails': ['script node1 web stop fail', 'ha node1 switch web', 30],
  'a start that fails': ['ha node2 drain', 'script node1 web start fail', 'die node1 web', 30],
  'a switch': ['ha node1 switch web'],
  'a restart': ['ha node1 restart web'],
};

/** What the first lines say against the clients, each with its longest run in seconds. */
function contradictions(stage: Stage, steps: readonly (string | number)[]): Map<string, number> {
  const longest = new Map<string, number>();
  let runs = new Map<string, number>();
  const look = (): void => {
    stage.run(1_000);
    const isServed = stage.serves('web');
    const wrong = ['node1', 'node2'].flatMap((node) => {
      const view = stage.view(node) as DaemonView | null;
      if (view === null || !stage.isAwake(node)) return [];
      const {level} = headline(view, null);
      const {word} = servingOf(view, view.services[0]!);
      if (isServed) return level === 'DOWN' ? `${node} says DOWN` : [];
      return level === 'OK' || word === 'yes' ? `${node} says that it serves` : [];
    });
    runs = new Map(wrong.map((one) => [one, (runs.get(one) ?? 0) + 1]));
    for (const [one, count] of runs) longest.set(one, Math.max(count, longest.get(one) ?? 0));
  };
  for (const step of [...steps, 20]) {
    if (typeof step === 'string') stage.do(step);
    else for (let count = 0; count < step; count += 1) look();
  }
  return longest;
}

test.each(Object.keys(pairs).flatMap((pair) => Object.keys(events).map((event) => [event, pair])))(
  'the first line agrees with the clients during %s: %s',
  (event, pair) => {
    const found = contradictions(started(pairs[pair as keyof typeof pairs]), events[event]!);
    // An outage is found only by the next check or heartbeat. Nothing excuses a false DOWN.
    const tooLong = [...found].filter(([one, seconds]) => seconds > (/DOWN/.test(one) ? 1 : 10));
    expect(tooLong).toEqual([]);
  },
);

const firstLines = (stage: Stage, ...nodes: readonly string[]): readonly string[] =>
  nodes.map((node) => {
    const view = stage.view(node) as DaemonView;
    return `${headline(view, null).level} ${servingOf(view, view.services[0]!).word}`;
  });

test('a service is DOWN from the moment that its silent node is proved out', () => {
  const stage = started(pairs.disk);
  stage.do('ha node2 drain');
  stage.do('crash node1');
  const seen = new Set<string>();
  for (let count = 0; count < 120; count += 1) {
    stage.run(500);
    seen.add(firstLines(stage, 'node2')[0]!);
  }
  expect([...seen].slice(-2)).toEqual(['ALARM unknown', 'DOWN no']);
});

test('neither node says OK while a needed resource is stopped, or its check is unclear', () => {
  for (const fault of ['ha node1 stop web --rid script#2', 'probe-answers node1 web unknown']) {
    const stage = started(`${pairs.disk} resources=2`);
    stage.do(fault);
    stage.run(12_000);
    expect(firstLines(stage, 'node1', 'node2')).toEqual(['DEGRADED unknown', 'DEGRADED unknown']);
  }
});

test('the passive node does not say OK during a slow repair', () => {
  const stage = started(`${pairs.disk} resources=2 weak=2 restarts=1 start=8s`);
  stage.do('die node1 web');
  const isRepaired = () => stage.engine('node1').services[0]!.plan?.repair === true;
  for (let ms = 0; ms < 30_000 && !isRepaired(); ms += 250) stage.run(250);
  stage.run(3_000);
  expect(isRepaired()).toBe(true);
  expect(firstLines(stage, 'node2')).toEqual(['DEGRADED unknown']);
});

test.each(['ha node1 restart web', 'ha node1 switch web'])('%s reads as a change', (order) => {
  const stage = started(`${pairs.replicated} start=4s\nservice api parents=web`);
  stage.do(order);
  const levels = Array.from({length: 100}, () => {
    stage.run(250);
    return firstLines(stage, 'node1', 'node2').map((line) => line.replace(/ \w+$/, ''));
  });
  expect(new Set(levels.flat())).toEqual(new Set(['CHANGING', 'OK']));
});
