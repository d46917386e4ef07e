/** The process that tells: a receiver that fails, hangs and comes back, and a restart between. */

import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {afterEach, beforeEach, expect, test} from 'vitest';
import type {Answer} from '../../src/operator/alerts/answer.ts';
import {Watch} from '../../src/operator/alerts/io/watch.ts';
import type {Message} from '../../src/operator/alerts/message.ts';
import {linesOf, reportIn, type Note} from '../../src/operator/alerts/notes.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {healthy, other, own} from '../status/views.ts';
import {alertOf} from './support.ts';

const minuteMs = 60_000;

/** A daemon, a clock and a receiver, which outlive the process that tells. */
class Scene {
  readonly state = mkdtempSync(`${tmpdir()}/ha-watch-`);
  readonly told: string[] = [];
  readonly said: string[] = [];
  notes: readonly Note[] = [];
  /** What the other node has sent. */
  heard: readonly Note[] = [];
  view: DaemonView | null = healthy();
  nowMs = 1_000_000_000;
  receive: (message: Message) => Promise<Answer> = async () => ({ok: true, text: 'fine'});

  watch(way = alertOf().way): Watch {
    const watch = new Watch({
      node: 'node1',
      state: this.state,
      daemon: {
        view: async () => this.view,
        eventsSince: async () => ['an event'],
        leave: async (lines) => void (this.notes = reportIn(lines).notes),
        notesOf: async () => linesOf(this.heard),
      },
      findMoves: async () => ({moves: [], isWhole: true}),
      say: (line) => void this.said.push(line),
      nowMs: () => this.nowMs,
      deliver: async (_, message) => {
        const answer = await this.receive(message);
        const more = message.others.length === 0 ? '' : ` +${message.others.length}`;
        if (answer.ok) this.told.push(`${message.what} ${message.cause.key}${more}`);
        return answer;
      },
    });
    watch.apply([alertOf({way})]);
    return watch;
  }

  /** Looks every 3 s for so long. Each delivery ends before the next look. */
  async play(watch: Watch, forMs: number): Promise<void> {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; this.nowMs += 3_000) {
      await watch.look();
      await watch.settled();
    }
  }
}

const lost = (): DaemonView => {
  const view = healthy();
  const nodes = view.nodes.map((one) => (one.local ? one : {...one, state: 'dead' as const}));
  return {...view, nodes};
};

let scene: Scene;
beforeEach(() => {
  scene = new Scene();
});
afterEach(() => rmSync(scene.state, {recursive: true, force: true}));

test('the daemon may look less often only while no fault lasts', async () => {
  const watch = scene.watch();
  await scene.play(watch, 9_000);
  expect(watch.isCalm).toBe(true);
  scene.view = lost();
  await scene.play(watch, 3_000);
  expect(watch.isCalm).toBe(false);
});

test('an alert waits over a restart until its receiver is back', async () => {
  scene.receive = async () => ({ok: false, text: 'status 500'});
  scene.view = lost();
  await scene.play(scene.watch(), 2 * minuteMs);
  expect(scene.told).toEqual([]);
  expect(scene.said[0]).toMatchSnapshot();
  scene.receive = async () => ({ok: true, text: 'fine'});
  const next = scene.watch();
  await scene.play(next, 5 * minuteMs);
  expect(scene.told).toEqual(['problem NODE_LOST node2']);
  scene.view = healthy();
  await scene.play(next, minuteMs);
  expect(scene.told).toEqual(['problem NODE_LOST node2', 'clear NODE_LOST node2']);
  expect(scene.notes).toMatchObject([{key: 'NODE_LOST node2', said: 'clear'}]);
});

test('the time before a restart does not count for a fault that nobody was told of', async () => {
  scene.view = lost();
  await scene.play(scene.watch(), 3_000);
  scene.nowMs += 10 * minuteMs;
  const next = scene.watch();
  await scene.play(next, 9_000);
  expect(scene.told).toEqual([]);
  await scene.play(next, minuteMs);
  expect(scene.told).toEqual(['problem NODE_LOST node2']);
});

test('a receiver that hangs stops no look, and gets one alert at a time', async () => {
  let asked = 0;
  let answer: (value: Answer) => void = () => undefined;
  scene.receive = () => {
    asked += 1;
    return new Promise((resolve) => (answer = resolve));
  };
  scene.view = lost();
  const watch = scene.watch();
  for (let look = 0; look < 20; look += 1) {
    await watch.look();
    scene.nowMs += 3_000;
  }
  expect(asked).toBe(1);
  answer({ok: true, text: 'late'});
  await watch.settled();
  expect(scene.told).toEqual(['problem NODE_LOST node2']);
});

test('a daemon that does not answer neither begins nor ends a fault', async () => {
  const watch = scene.watch();
  scene.view = lost();
  await scene.play(watch, minuteMs);
  scene.view = null;
  await scene.play(watch, 10 * minuteMs);
  expect(scene.told).toEqual(['problem NODE_LOST node2']);
});

/** The services `s0` and on, whose start has failed on the other node. */
function failed(count: number): DaemonView {
  const view = healthy();
  const [first] = view.services as [(typeof view.services)[number]];
  const instances = [own('STARTED'), other('START_FAILED')];
  const services = Array.from({length: count}, (_, at) => ({
    ...first,
    name: `s${at}` as typeof first.name,
    instances,
  }));
  return {...view, services};
}

test('many services with one fault are one alert', async () => {
  scene.view = failed(200);
  await scene.play(scene.watch(), minuteMs);
  expect(scene.told).toEqual(['problem START_FAILED s0 +199']);
});

test('an alert about several faults has the ids with which their ends come', async () => {
  const ids: string[][] = [];
  scene.receive = async (message) => {
    ids.push([...message.ids]);
    return {ok: true, text: 'fine'};
  };
  const watch = scene.watch();
  scene.view = failed(4);
  await scene.play(watch, minuteMs);
  expect(scene.told).toEqual(['problem START_FAILED s0 +3']);
  scene.view = failed(2);
  await scene.play(watch, minuteMs);
  expect(scene.told.slice(1)).toEqual(['clear START_FAILED s2', 'clear START_FAILED s3']);
  expect(ids.slice(1).flat()).toEqual(ids[0]!.slice(2));
});

const pagerduty = {kind: 'webhook', webhook: '', form: 'pagerduty', template: null} as const;

/** Notes the events of PagerDuty. While the first one is sent, the other node sends these. */
function whileFirstIsSent(notes: readonly Partial<Note>[]): {watch: Watch; events: string[]} {
  const events: string[] = [];
  const watch = scene.watch(pagerduty);
  scene.receive = async ({what, id, cause}) => {
    events.push(`${what} ${cause.service} ${id}`);
    if (events.length > 1) return {ok: true, text: 'fine'};
    const rest = {alert: 'alert#1', said: 'problem', ageMs: 0} as const;
    scene.heard = notes.map((note) => ({id: '', key: '', ...rest, ...note}));
    await watch.look();
    scene.heard = [];
    return {ok: true, text: 'fine'};
  };
  return {watch, events};
}

test('what another node has sent meanwhile is not sent again, and keeps its id', async () => {
  const {watch, events} = whileFirstIsSent([
    {id: 'id-1', key: 'START_FAILED s1'},
    {id: 'id-2', key: 'START_FAILED s2', alert: 'alert#2'},
  ]);
  scene.view = failed(3);
  await scene.play(watch, minuteMs);
  expect(events).toEqual([expect.stringMatching(/^problem s0 /), 'problem s2 id-2']);
  // The other node does not report the end, so this node does.
  scene.view = healthy();
  await scene.play(watch, 5 * minuteMs);
  expect(events.slice(2).toSorted()).toEqual([
    events[0]!.replace('problem', 'clear'),
    'clear s1 id-1',
    'clear s2 id-2',
  ]);
});

test('an incident that two nodes have opened at once is resolved by its own id', async () => {
  const {watch, events} = whileFirstIsSent([{id: 'id-0', key: 'START_FAILED s0'}]);
  scene.view = failed(1);
  await scene.play(watch, minuteMs);
  scene.view = healthy();
  await scene.play(watch, minuteMs);
  expect(events).toEqual([
    expect.stringMatching(/^problem s0 /),
    events[0]!.replace('problem', 'clear'),
  ]);
});

test('each fault has its own incident of PagerDuty, which its own end resolves', async () => {
  const events: string[] = [];
  scene.receive = async ({what, id}) => {
    events.push(`${what} ${id}`);
    return {ok: true, text: 'fine'};
  };
  const watch = scene.watch(pagerduty);
  const names = ['s0', 's1', 's2', 's3'];
  scene.view = failed(names.length);
  await scene.play(watch, minuteMs);
  expect(scene.told).toEqual(names.map((name) => `problem START_FAILED ${name}`));
  scene.view = failed(1);
  await scene.play(watch, minuteMs);
  const opened = events.slice(0, names.length);
  expect(new Set(opened).size).toBe(names.length);
  const ended = opened.slice(1).map((event) => event.replace('problem', 'clear'));
  expect(events.slice(names.length)).toEqual(ended);
});
