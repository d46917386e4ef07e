/** The history of journals whose clocks differ, are stepped, or have parts missing. */

import {expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {PeerClocks} from '../../../src/daemon/peers/clocks.ts';
import {movesIn} from '../../../src/operator/alerts/find-moves.ts';
import type {EventRecord} from '../../../src/operator/status/events.ts';
import {incidentsOf} from '../../../src/operator/status/history/incidents.ts';
import {onOneClock} from '../../../src/operator/status/history/one-clock.ts';
import {bootMs, play} from './played.ts';

/** A daemon with its own two clocks, which writes its journal. Times are true seconds. */
class Daemon {
  readonly journal: EventRecord[] = [];
  readonly node: string;
  readonly clocks: PeerClocks;
  aheadS: number;
  startedS: number;
  readonly #incarnation: number;
  #nowS: number;

  constructor(node: string, startedS: number, aheadS = 0) {
    this.node = node;
    this.aheadS = aheadS;
    this.#nowS = this.startedS = this.#incarnation = startedS;
    this.clocks = new PeerClocks({
      node: nodeName(node),
      readClocks: () => this.read(this.#nowS),
      noteClock: ({reason}, data) => this.write(this.#nowS, 'clock', reason, data),
      journalSeq: () => this.journal.length,
    });
  }

  read(atS: number) {
    this.#nowS = atS;
    const [nowMs, wallMs] = [(atS - this.startedS) * 1_000, bootMs + (atS + this.aheadS) * 1_000];
    return {incarnation: this.#incarnation, nowMs, wallMs};
  }

  write(atS: number, kind: string, reason = '', data = {}): void {
    const {incarnation, nowMs: atMs, wallMs} = this.read(atS);
    const stamp = {at: new Date(wallMs).toISOString(), atMs, incarnation};
    const service = kind === 'transition' ? 'web' : null;
    this.journal.push({
      ...stamp,
      node: this.node,
      kind,
      service,
      cause: {reason, detail: ''},
      data,
    });
  }

  compare(atS: number, peer: Daemon, tookMs = 0): boolean {
    const {nowMs} = this.read(atS);
    return this.clocks.compare(nodeName(peer.node), peer.read(atS), nowMs - tookMs);
  }

  fails(atS: number): void {
    this.write(atS, 'transition', 'resource-failed', {from: 'STARTED', to: 'STOPPING'});
  }

  runs(atS: number): void {
    this.write(atS, 'transition', 'start-done', {from: 'STARTING', to: 'STARTED'});
  }
}

const downtimes = (reader: string, ...daemons: readonly Daemon[]) =>
  incidentsOf(
    onOneClock(
      daemons.flatMap(({journal}) => journal),
      reader,
    ),
  ).flatMap(({outages}) => outages.map(({awayMs}) => awayMs));

test.each([90, -90, 86_400])('an offset of %i s is no outage, on either node', (aheadS) => {
  const [one, two] = [new Daemon('node1', 0), new Daemon('node2', 7, aheadS)];
  one.compare(8, two);
  one.fails(100);
  two.runs(103);
  expect(downtimes('node1', one, two)).toEqual([3_000]);
  expect(downtimes('node2', one, two)).toEqual([3_000]);
  const [ofOne, ofTwo] = [movesIn([one.journal, two.journal]), movesIn([two.journal, one.journal])];
  expect(ofOne.moves.map(({endMs}) => endMs - bootMs)).toEqual([103_000]);
  expect(ofTwo.moves.map(({endMs}) => endMs - bootMs)).toEqual([(103 + aheadS) * 1_000]);
  expect(ofOne.moves[0]!.cause.key).toBe(ofTwo.moves[0]!.cause.key);
});

test.each([3_600, -3_600])('a step of %i s during an outage does not change it', (stepS) => {
  const [one, two] = [new Daemon('node1', 0), new Daemon('node2', 7)];
  one.compare(8, two);
  one.fails(100);
  two.aheadS = stepS;
  two.runs(103);
  two.fails(200);
  one.aheadS = 50;
  one.runs(204);
  expect(downtimes('node1', one, two)).toEqual([3_000, 4_000]);
  expect(downtimes('node2', one, two)).toEqual([3_000, 4_000]);
});

test('a monotonic clock that stood still is corrected by the next comparison', () => {
  const [one, two] = [new Daemon('node1', 0), new Daemon('node2', 7)];
  one.compare(8, two);
  one.fails(100);
  two.runs(103);
  two.startedS += 60;
  one.compare(300, two);
  two.fails(400);
  one.runs(404);
  expect(downtimes('node1', one, two)).toEqual([3_000, 4_000]);
});

test.each([
  ['boots with a wrong clock', -1e9, 0],
  ['gets a wrong clock later', 0, 3_600],
])('a restart is bridged if the node %s', (_, firstS, laterS) => {
  const [before, after] = [new Daemon('node1', 0), new Daemon('node1', 120, firstS)];
  before.fails(100);
  after.runs(125);
  after.aheadS = laterS;
  expect(after.read(130) && after.clocks.checkForStep()).toBe(true);
  expect(downtimes('node1', before, after)).toEqual([25_000]);
});

test('a large offset is an alarm until the clock is set, and only changes are recorded', () => {
  const [one, two] = [new Daemon('node1', 0), new Daemon('node2', 7, 90)];
  const codes = () => one.clocks.alarms(new Set([nodeName('node2')])).map(({code}) => code);
  expect([one.compare(8, two, 2_000), codes()]).toEqual([false, []]);
  expect([one.compare(9, two), codes()]).toEqual([true, ['CLOCKS_DIFFER']]);
  one.compare(69, two);
  two.aheadS = 2;
  one.compare(129, two);
  expect([codes(), one.journal.length]).toEqual([[], 2]);
});

const head = 'cluster disks=1;service web class=exclusive;boot node1;boot node2;run 20s';
const story = (lines: string): readonly EventRecord[] =>
  play(`${head};${lines}`.replaceAll(';', '\n')).records;

test.each([
  ['a switchover', 'ha node2 switch web --to node1'],
  ['a shutdown', 'ha node2 shutdown'],
])('the time on a node without a journal is unknown after %s', (_, back) => {
  const records = story(`crash node1;run 60s;boot node1;run 60s;${back};run 30s`);
  const own = records.filter(({node}) => node === 'node1');
  const found = incidentsOf(own).flatMap(({outages}) => outages);
  expect(found.map(({state}) => state)).toEqual(['untimed']);
});

test('an outage whose beginning no node has recorded is an event', () => {
  const records = story('crash node1;crash node2;run 60s;boot node1;boot node2;run 60s');
  const {moves} = movesIn([records]);
  expect(moves.map(({cause}) => [cause.kind, cause.graceMs < 0])).toEqual([['OUTAGE', true]]);
});

const told = (atS: number, kind: string, reason: string, data = {}): EventRecord => ({
  at: new Date(bootMs + atS * 1_000).toISOString(),
  node: 'node1',
  kind,
  service: kind === 'stall' ? null : 'web',
  cause: {reason, detail: ''},
  data,
});
const started = told(0, 'transition', 'start-done', {from: 'STARTING', to: 'STARTED'});
const lengths = (...records: readonly EventRecord[]) =>
  incidentsOf([started, ...records]).flatMap(({outages}) => outages.map(({awayMs}) => awayMs));

test('a stall is an outage only if the guard was paused too', () => {
  const stall = told(50, 'stall', 'stalled', {lateMs: 30_000});
  expect(lengths(stall)).toEqual([]);
  expect(lengths(stall, told(50, 'daemon', 'guard-suspended'))).toEqual([30_000]);
});

test('an outage ends when the interface returns, although its alarm lasts longer', () => {
  const alarm = (atS: number, data: object): EventRecord =>
    told(atS, 'alarm', 'clients-cut-off', {code: 'CLIENTS_CUT_OFF', ...data});
  const raised = alarm(10, {raised: true});
  expect(lengths(raised, alarm(18, {raised: false, endedAgoMs: 3_000}))).toEqual([5_000]);
  expect(lengths(raised, alarm(12, {raised: false, endedAgoMs: 3_000}))).toEqual([]);
});
