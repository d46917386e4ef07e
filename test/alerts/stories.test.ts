/** What a receiver gets from the alert processes of a simulated pair, with their real files. */

import {mkdirSync, mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {expect, onTestFinished, test} from 'vitest';
import type {Answer} from '../../src/operator/alerts/answer.ts';
import {bookPath, readBook, writeBook} from '../../src/operator/alerts/io/book-file.ts';
import {movesIn} from '../../src/operator/alerts/find-moves.ts';
import {Watch} from '../../src/operator/alerts/io/watch.ts';
import {textOf, titleOf, type Message} from '../../src/operator/alerts/message.ts';
import {untold} from '../../src/operator/alerts/book.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import type {AlarmView} from '../../src/state/view.ts';
import {incidentsOf} from '../../src/operator/status/history/incidents.ts';
import {convertAlerts} from '../../src/daemon/migration/alerts.ts';
import {Stage} from '../sim/stage.ts';
import {alertOf, causeOf} from './support.ts';

const nodes = ['node1', 'node2'];
const lookMs = 5_000;
const alert = alertOf({timeoutMs: 2_000, remindMs: 600_000});
const fine: Answer = {ok: true, text: 'fine'};

class Story {
  readonly folder = mkdtempSync(`${tmpdir()}/ha-story-`);
  readonly stage: Stage;
  readonly messages: Message[] = [];
  readonly #watches = new Map<string, Watch>();
  readonly #notes = new Map<string, readonly string[]>();
  /** Alarms that only the daemon of this node has. */
  alarmed = 'node1';
  alarms: readonly AlarmView[] = [];
  /** Time that has passed only for the alerts. */
  aheadMs = 0;
  answer = (): Answer => fine;

  constructor(...more: readonly string[]) {
    onTestFinished(() => rmSync(this.folder, {recursive: true}));
    for (const node of nodes) mkdirSync(`${this.folder}/${node}`);
    const services = ['web', ...more].map((words) => {
      const [name, ...keys] = words.split(' ');
      return `service ${name} restarts=0 start=8s memory=1h ${keys.join(' ')}`;
    });
    const lines = ['cluster links=2 disks=1', ...services, 'boot node1', 'boot node2', 'run 90s'];
    this.stage = new Stage(lines.join('\n'));
  }

  /** Does the actions, lets time pass, and returns what was sent meanwhile. */
  async play(minutes: number, ...actions: readonly string[]): Promise<readonly string[]> {
    const before = this.messages.length;
    for (const action of actions) {
      this.stage.do(action);
      for (const node of nodes.filter((one) => this.stage.view(one) === null)) {
        this.#watches.delete(node);
        this.#notes.delete(node);
      }
    }
    for (let ms = 0; ms < minutes * 60_000; ms += lookMs) {
      this.stage.run(lookMs);
      for (const node of nodes.filter((one) => this.stage.view(one) !== null)) {
        await this.watch(node).look();
        await this.watch(node).settled();
      }
    }
    const sent = this.messages.slice(before);
    return sent.map(({what, cause}) => `${what} ${cause.key.replace(/ \d+$/, '')}`).sort();
  }

  watch(node: string): Watch {
    const known = this.#watches.get(node);
    if (known !== undefined) return known;
    const {stage} = this;
    const watch = new Watch({
      node,
      state: `${this.folder}/${node}`,
      daemon: {
        view: async () => {
          const view = stage.view(node) as DaemonView;
          return {...view, alarms: [...view.alarms, ...(node === this.alarmed ? this.alarms : [])]};
        },
        eventsSince: async () => [],
        leave: async (lines) => void this.#notes.set(node, lines),
        notesOf: async (peer) => this.#notes.get(peer) ?? null,
      },
      findMoves: async (peers) =>
        movesIn([node, ...peers].map((name) => stage.events.filter((one) => one.node === name))),
      say: () => undefined,
      nowMs: () => stage.wallMs + this.aheadMs,
      steadyMs: () => stage.wallMs,
      deliver: async (_, message) => {
        this.messages.push(message);
        return this.answer();
      },
    });
    watch.apply([alert]);
    this.#watches.set(node, watch);
    return watch;
  }

  idsOf(kind: string): readonly string[] {
    return [...new Set(this.messages.filter(({cause}) => cause.kind === kind).map(({id}) => id))];
  }
}

const restart = (node: string) => [`kill-daemon ${node}`, `start-daemon ${node}`];
const noWatchdog: AlarmView = {
  code: 'WATCHDOG_FAILED',
  severity: 'warning',
  text: 'no\ndevice',
  remedies: [],
  ageMs: 0,
};

test('a takeover is told once, in the sentence of the history', async () => {
  const story = new Story('db');
  expect(await story.play(2, 'crash node1')).toEqual([
    'event MOVED web',
    'problem NODE_LOST node1',
  ]);
  const move = story.messages.find(({what}) => what === 'event')!;
  const [incident] = incidentsOf(story.stage.events.filter(({node}) => node === 'node2'));
  expect(`${move.cause.sentence}.`).toBe(incident!.sentence);
  expect(move).toMatchObject({others: ['db'], nodeId: 2});
  expect(
    `${titleOf(move)}\n${textOf(move)}`.replaceAll(move.cause.sentence, 'IT'),
  ).toMatchSnapshot();
  expect(await story.play(2, 'boot node1')).toEqual(['clear NODE_LOST node1']);
  expect(await story.play(2, ...restart('node2'))).toEqual([]);
});

test('an outage that no node could report is told once afterwards', async () => {
  const story = new Story();
  await story.play(1, 'crash node1', 'crash node2');
  expect(await story.play(1, 'boot node1', 'boot node2')).toEqual(['event OUTAGE web']);
});

test('a service that no takeover will start is told without waiting for one', async () => {
  const story = new Story('db class=data');
  const told = await story.play(0.75, 'crash node1');
  expect(told.filter((line) => /^problem (?:DOWN|NOT_KNOWN) db$/.test(line))).toHaveLength(1);
});

test('a switch is not told, but the move after a failed resource is', async () => {
  const story = new Story();
  expect(await story.play(1, 'ha node1 switch web --to node2')).toEqual([]);
  const told = await story.play(2, 'script node2 web start fail', 'die node2 web');
  expect(told.filter((line) => line.includes('MOVED'))).toEqual(['event MOVED web']);
});

test.each([
  ['of the active node', [], 'node1'],
  ['of the passive node', [], 'node2'],
  ['after a drain', ['ha node1 drain'], 'node1'],
])('a planned reboot %s is not told', async (_, first, node) => {
  const story = new Story('db resources=2 promotable=yes', 'farm class=none flex=1+2+2');
  await story.play(1, ...first);
  await story.play(1, `ha ${node} shutdown`);
  expect(story.stage.view(node)).toBeNull();
  await story.play(3, `crash ${node}`);
  await story.play(1, `boot ${node}`);
  await story.play(2, `ha ${node} undrain`);
  expect(story.messages.map(({cause}) => cause.key)).toEqual([]);
});

test('a node that stays away or drained is told in the end', async () => {
  const story = new Story();
  await story.play(1, 'ha node1 drain');
  expect(await story.play(13, 'ha node1 shutdown')).toEqual([]);
  expect(await story.play(4)).toEqual(['problem NODE_DRAINED node1', 'problem NODE_LOST node1']);
});

test('an outage during a planned reboot is told at once', async () => {
  const story = new Story();
  await story.play(1, 'ha node2 shutdown');
  const told = await story.play(1, 'script node1 web start fail', 'die node1 web');
  expect(told).toContain('problem DOWN web');
});

test('an outage is one alert through all its reasons, tries and restarts', async () => {
  const story = new Story();
  await story.play(1, 'ha node2 drain', 'script node2 web start fail');
  expect(await story.play(2, 'crash node1')).toContain('problem DOWN web');
  expect(await story.play(3, 'ha node2 undrain')).toEqual(['problem START_FAILED web']);
  expect(await story.play(2, ...restart('node2'))).toEqual([]);
  const told = await story.play(2, 'script node2 web start ok', 'ha node2 clear web');
  expect(told).toContain('clear DOWN web');
  expect(story.idsOf('DOWN')).toHaveLength(1);
});

test.each([
  ['START_FAILED', ['script node2 web start fail', 'ha node1 switch web --to node2']],
  ['FROZEN', ['ha node2 freeze-stop web']],
])('an outage is told although %s is open for the service', async (kind, actions) => {
  const story = new Story();
  expect(await story.play(16, ...actions)).toContain(`problem ${kind} web`);
  expect(await story.play(2, 'crash node1')).toContain('problem DOWN web');
});

test('outages that follow each other closely are each told', async () => {
  const story = new Story();
  await story.play(0.5, 'ha node2 drain');
  for (let outage = 0; outage < 4; outage += 1) {
    const told = await story.play(1, 'script node1 web start fail', 'die node1 web');
    expect(told).toContain('problem DOWN web');
    await story.play(0.75, 'script node1 web start ok', 'ha node1 clear web');
  }
});

test('a service that a new daemon has not probed yet is not told as down', async () => {
  const story = new Story();
  const told = await story.play(0.75, 'probe-answers node1 web unknown', ...restart('node1'));
  expect(told.filter((line) => /DOWN|NOT_KNOWN/.test(line))).toEqual([]);
  expect(await story.play(1)).toEqual(['problem NOT_KNOWN web']);
});

test('of a fault that has ended before its alert got through, only the end is told', async () => {
  const story = new Story();
  story.answer = () => ({ok: false, text: '503'});
  expect(await story.play(0.5, 'cut hb#1 *>*')).toEqual(['problem LINK hb#1']);
  story.answer = () => fine;
  expect(await story.play(2, 'heal hb#1 *>*')).toEqual(['clear LINK hb#1']);
});

test('an all-clear names what its alert has named, whichever node sends it', async () => {
  for (const last of [[], ['crash node1']]) {
    const story = new Story();
    story.alarms = [{...noWatchdog, code: 'CONFIG_PENDING'}];
    await story.play(1);
    story.alarms = [{...noWatchdog, code: 'CONFIG_PENDING', text: 'other', severity: 'critical'}];
    await story.play(0.5);
    story.alarms = [];
    await story.play(4, ...last);
    await story.play(3, 'repair-all');
    const [problem, clear] = story.messages.filter(({cause}) => cause.kind === 'CONFIG_PENDING');
    expect(titleOf(clear!)).toBe(titleOf(problem!).replace('] ', '] Resolved: '));
    expect(clear!.cause.severity).toBe('warning');
  }
});

test('the time in which a link works again, but is held down, does not count', async () => {
  const story = new Story();
  const flap = async (): Promise<readonly string[]> => [
    ...(await story.play(0.15, 'cut hb#1 *>*')),
    ...(await story.play(0.15, 'heal hb#1 *>*')),
  ];
  expect([...(await flap()), ...(await flap()), ...(await flap())]).toEqual([]);
  const told = [...(await flap()), ...(await flap()), ...(await flap())];
  expect(told).toEqual(['problem LINK hb#1']);
});

test('a fault that only the second node sees is told without waiting for the first', async () => {
  const story = new Story();
  story.alarmed = 'node2';
  story.alarms = [noWatchdog];
  expect(await story.play(0.5)).toEqual(['problem WATCHDOG_FAILED node2']);
});

test('a step of the clock does not make a short fault a long one', async () => {
  const story = new Story();
  story.alarms = [noWatchdog];
  await story.play(0.1);
  story.aheadMs = 3_600_000;
  expect(await story.play(0.1)).toEqual([]);
  expect(await story.play(0.1)).toEqual(['problem WATCHDOG_FAILED node1']);
});

test('a new daemon that has seen a fault end does not hold back its all-clear', async () => {
  const story = new Story();
  await story.play(0.5, ...restart('node2'), 'cut hb#1 *>*');
  expect(await story.play(0.4, 'heal hb#1 *>*')).toEqual(['clear LINK hb#1']);
});

test.each([
  ['a switch', 'ha node1 switch db'],
  ['a restart', 'ha node1 restart db'],
  ['a drain', 'ha node1 drain'],
  ['a shutdown', 'ha node1 shutdown'],
  ['a daemon that leaves its services running', 'ha node1 shutdown --keep'],
  ['a stop', 'ha-all node1 stop web'],
  ['a freeze', 'ha node2 freeze --node'],
])('%s is not told and counts as planned, beside a slow parent', async (_, order) => {
  const slow = 'resources=2 promotable=yes start=40s startlimit=60s';
  const story = new Story(`db ${slow}`, 'api parents=db');
  await story.play(1);
  const {events} = story.stage;
  const before = events.length;
  expect(await story.play(3, order)).toEqual([]);
  expect(events.length).toBeGreaterThan(before);
  expect(incidentsOf(events).filter(({isPlanned}) => !isPlanned)).toEqual([]);
});

test('a freeze by the daemon itself is told at once, and a forgotten one in the end', async () => {
  const story = new Story();
  expect(await story.play(15, 'ha node1 freeze web')).toEqual([]);
  expect(await story.play(1)).toEqual(['problem FROZEN web']);
  const damaged = new Story();
  const told = await damaged.play(2, 'kill-daemon node2', 'state-tear node2', 'start-daemon node2');
  expect(told.filter((line) => line.includes('FROZEN'))).not.toEqual([]);
});

test('the survivor ends the alert of a dead node, which never repeats that', async () => {
  const story = new Story();
  const told = await story.play(2, 'probe-answers node1 web unknown');
  expect(told).toEqual(['problem RESOURCE_UNKNOWN web']);
  expect(await story.play(2, 'crash node1')).toContain('clear RESOURCE_UNKNOWN web');
  expect(story.idsOf('RESOURCE_UNKNOWN')).toHaveLength(1);
  story.aheadMs = 7_200_000;
  await story.play(0.2);
  expect(await story.play(3, 'repair-all')).toEqual(['clear NODE_LOST node1']);
});

test('a fault that a new daemon finds late is neither ended nor repeated', async () => {
  const story = new Story();
  story.alarms = [noWatchdog];
  expect(await story.play(2)).toEqual(['problem WATCHDOG_FAILED node1']);
  story.alarms = [];
  expect(await story.play(0.9, ...restart('node1'))).toEqual([]);
  story.alarms = [noWatchdog];
  expect(await story.play(2)).toEqual([]);
});

test('the faults of a dead node stay open, and end even if it has lost its list', async () => {
  const story = new Story();
  story.alarms = [noWatchdog];
  await story.play(1, 'cut hb#1 *>*');
  expect(await story.play(3, 'crash node1')).toEqual([
    'event MOVED web',
    'problem NODE_LOST node1',
  ]);
  rmSync(bookPath(`${story.folder}/node1`));
  story.alarms = [];
  expect(await story.play(3, 'repair-all')).toEqual([
    'clear LINK hb#1',
    'clear NODE_LOST node1',
    'clear WATCHDOG_FAILED node1',
  ]);
});

test('notes that are some seconds old do not put the reminder off', async () => {
  expect(await new Story().play(12, 'cut hb#1 *>*')).toEqual([
    'problem LINK hb#1',
    'reminder LINK hb#1',
  ]);
});

test('after Retry-After no node sends anything, not even after a restart', async () => {
  const story = new Story();
  story.answer = () => ({ok: false, text: '429', retryAfterMs: 1_000_000});
  expect(await story.play(1, 'cut hb#1 *>*')).toHaveLength(1);
  story.answer = () => fine;
  story.alarms = [noWatchdog];
  expect(await story.play(15, ...restart('node1'))).toEqual([]);
  expect(await story.play(3)).toEqual(['problem LINK hb#1', 'problem WATCHDOG_FAILED node1']);
});

test('each node offers a refused alert once, and again when the section has changed', async () => {
  const story = new Story();
  story.answer = () => ({ok: false, text: '400', isPermanent: true});
  await story.play(5, 'cut hb#1 *>*');
  expect(story.messages.map(({teller}) => teller)).toEqual(nodes);
  story.answer = () => ({ok: true, text: '550', refused: ['gone@example.com']});
  story.watch('node1').apply([alert]);
  expect(await story.play(2)).toEqual(['problem LINK hb#1']);
  const tellings = {'alert#1': expect.objectContaining({said: 'problem', tries: 0, fault: '550'})};
  expect(await readBook(`${story.folder}/node1`)).toMatchObject({value: [{tellings}]});
});

test('open alerts of release 0.2 go on under new keys, and end with their ids', async () => {
  const story = new Story();
  const {wallMs: atMs} = story.stage;
  const tellings = {'alert#1': {...untold, said: 'problem' as const, by: 'node1', atMs}};
  const rest = {sinceMs: atMs, goneMs: null, overMs: null, returns: 0, tellings};
  await writeBook(`${story.folder}/node1`, [
    {...rest, id: 'a', cause: causeOf({key: 'FROZEN node2 web', kind: 'FROZEN node2'})},
  ]);
  await convertAlerts(`${story.folder}/node1`);
  expect(await story.play(2, 'ha node2 freeze-stop web')).toEqual([]);
  await story.play(2, 'ha node2 unfreeze web');
  expect(story.messages.map(({what, id}) => `${what} ${id}`)).toEqual(['clear a']);
});
