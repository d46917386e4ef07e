/** Who tells what, played with the books of several nodes. */

import {expect, test} from 'vitest';
import {observe, type Entry} from '../../src/operator/alerts/book.ts';
import {causesOf, type Cause} from '../../src/operator/alerts/causes.ts';
import {afterTry, dueNow, type What} from '../../src/operator/alerts/due.ts';
import {heed} from '../../src/operator/alerts/teller.ts';
import {linesOf, notesOf, reportIn} from '../../src/operator/alerts/notes.ts';
import type {AgedCheck} from '../../src/base/common/readiness.ts';
import {behind, checked, missing, passed, unasked} from '../status/ready-views.ts';
import {healthy, own, service} from '../status/views.ts';
import {alertOf, causeOf} from './support.ts';

const alert = alertOf();
const stepMs = 3_000;

/** A node with its book and its own ids. Its receiver works or not. */
class Node {
  readonly name: string;
  readonly #all: Node[];
  book: readonly Entry[] = [];
  works = true;
  lives = true;
  #ids = 0;

  constructor(name: string, all: Node[]) {
    this.name = name;
    this.#all = all;
    all.push(this);
  }

  look(causes: readonly Cause[], nowMs: number): readonly What[] {
    const newId = (): string => `${this.name}-${(this.#ids += 1)}`;
    this.book = observe(this.book, {causes, nowMs, newId, pauseMs: stepMs});
    const living = this.#all.filter(({lives}) => lives);
    for (const other of living.filter((one) => one !== this)) {
      const {notes} = reportIn(linesOf(notesOf(other.book, nowMs)));
      this.book = heed(this.book, {notes, node: other.name, nowMs});
    }
    const turn = {
      node: this.name,
      nowMs,
      rank: living.indexOf(this),
      living: living.map(({name}) => name),
    };
    const told: What[] = [];
    this.book = this.book.map((entry) => {
      const what = dueNow(entry, alert, turn);
      if (what === null) return entry;
      if (this.works) told.push(what);
      const answer = {ok: this.works, text: 'no connection'};
      return afterTry(entry, alert.name, {what, node: this.name, answer, nowMs});
    });
    return told;
  }
}

class Play {
  readonly nodes: Node[] = [];
  readonly told: string[] = [];
  nowMs = 1_000_000;

  constructor(count: number) {
    for (let at = 1; at <= count; at += 1) void new Node(`node${at}`, this.nodes);
  }

  /** All living nodes see these causes for so long. */
  see(causes: readonly Cause[], forMs: number): this {
    const endMs = this.nowMs + forMs;
    for (; this.nowMs < endMs; this.nowMs += stepMs) {
      for (const node of this.nodes.filter(({lives}) => lives)) {
        for (const what of node.look(causes, this.nowMs)) this.told.push(`${node.name} ${what}`);
      }
    }
    return this;
  }
}

const minuteMs = 60_000;
const down = [causeOf()];

test('three nodes see a fault, and the first one tells it and its end', () => {
  const play = new Play(3).see(down, 10 * minuteMs).see([], 10 * minuteMs);
  expect(play.told).toEqual(['node1 problem', 'node1 clear']);
});

test('the name of an alert may be a word such as my-mail', () => {
  const said = 'clear' as const;
  const note = {id: 'id-1', key: 'DOWN web', alert: 'alert#my-mail', said, ageMs: 5};
  expect(reportIn(linesOf([note])).notes).toEqual([note]);
});

test('a short fault is not told', () => {
  expect(new Play(2).see(down, 15_000).see([], 5 * minuteMs).told).toEqual([]);
});

test('of a fault that comes and goes, only the time in which it is there counts', () => {
  const play = new Play(2).see(down, 12_000).see([], 12_000).see(down, 12_000).see([], 12_000);
  expect(play.told).toEqual([]);
  expect(play.see(down, 12_000).told).toEqual(['node1 problem']);
});

test('short faults that nobody was told of neither add up nor delay an all-clear', () => {
  const play = new Play(2);
  for (let round = 0; round < 10; round += 1) play.see(down, 15_000).see([], 30_000);
  expect(play.told).toEqual([]);
  expect(play.see(down, minuteMs).see([], 18_000).told).toEqual(['node1 problem', 'node1 clear']);
});

test('the node that stands in tells nothing of a fault that is gone before its turn', () => {
  const play = new Play(2);
  play.nodes[0]!.works = false;
  expect(play.see(down, minuteMs).see([], 5 * minuteMs).told).toEqual([]);
});

test('the time that a takeover may take is added', () => {
  const play = new Play(2).see([causeOf({graceMs: minuteMs})], minuteMs).see([], 5 * minuteMs);
  expect(play.told).toEqual([]);
});

test('another node tells if the first one can not', () => {
  const play = new Play(3);
  play.nodes[0]!.works = false;
  play.see(down, 10 * minuteMs).see([], 10 * minuteMs);
  expect(play.told).toEqual(['node2 problem', 'node2 clear']);
});

test('another node tells the end if the first one has died meanwhile', () => {
  const play = new Play(2).see(down, 2 * minuteMs);
  play.nodes[0]!.lives = false;
  play.see(down, 2 * minuteMs).see([], 5 * minuteMs);
  expect(play.told).toEqual(['node1 problem', 'node2 clear']);
  // The first node returns with its old book.
  play.nodes[0]!.lives = true;
  expect(play.see([], 10 * minuteMs).told).toEqual(['node1 problem', 'node2 clear']);
});

test('a fault returns before anybody could tell its end: its alert stays open', () => {
  const play = new Play(2).see(down, 2 * minuteMs);
  for (const node of play.nodes) node.works = false;
  play.see([], minuteMs).see(down, minuteMs);
  for (const node of play.nodes) node.works = true;
  play.see(down, 30 * minuteMs);
  expect(play.told).toEqual(['node1 problem']);
  expect(play.see([], 5 * minuteMs).told).toEqual(['node1 problem', 'node1 clear']);
});

test('a lasting fault is told again', () => {
  const play = new Play(2).see(down, 150 * minuteMs);
  expect(play.told).toEqual(['node1 problem', 'node1 reminder', 'node1 reminder']);
});

test('no receiver answers for hours: only the end is told, when one answers again', () => {
  const play = new Play(1);
  const [node] = play.nodes as [Node];
  node.works = false;
  play.see(down, 30 * minuteMs);
  expect(node.book[0]!.tellings['alert#1']).toMatchObject({
    said: 'nothing',
    fault: 'no connection',
  });
  // The pauses grow: 10 s, 20 s, and so on up to 15 minutes.
  expect(node.book[0]!.tellings['alert#1']!.tries).toBeLessThan(10);
  play.see([], 120 * minuteMs);
  node.works = true;
  expect(play.see([], 30 * minuteMs).told).toEqual(['node1 clear']);
});

test('a fault that comes and goes is told ever more seldom', () => {
  const play = new Play(2);
  for (let round = 0; round < 60; round += 1) play.see(down, minuteMs).see([], minuteMs);
  expect(play.told.length).toBeLessThan(10);
  expect(play.told[0]).toBe('node1 problem');
});

test('after a step of the clock by a year, alerts are still told', () => {
  const play = new Play(1).see(down, minuteMs);
  play.nowMs -= 365 * 24 * 60 * minuteMs;
  play.see([], 5 * minuteMs).see([causeOf({key: 'DOWN db'})], minuteMs);
  expect(play.told).toEqual(['node1 problem', 'node1 clear', 'node1 problem']);
});

test.each([
  [{severity: 'critical'}, {severity: 'warning'}, false],
  [{severity: 'warning'}, {severity: 'note'}, false],
  [{services: ['db']}, {}, false],
  [{services: ['web']}, {}, true],
  [{services: ['db']}, {service: null, node: 'node2'}, true],
  [{nodes: ['node1']}, {service: null, node: 'node2'}, false],
  [{nodes: ['node2']}, {service: null, node: 'node2'}, true],
] as const)('the filter %j and the cause %j: %s', (filter, cause, isTold) => {
  const [entry] = observe([], {causes: [causeOf(cause)], nowMs: 0, newId: () => 'id'});
  const chosen = alertOf(filter as object);
  const due = dueNow(entry!, chosen, {node: 'node1', nowMs: minuteMs, rank: 0, living: []});
  expect(due).toBe(isTold ? 'problem' : null);
});

function withCheck(check: AgedCheck): readonly Cause[] {
  const db = service('db', {instances: [own('STARTED'), checked([check])]});
  return causesOf(healthy({services: [db]}))!;
}

test('a lasting unreadiness is told once with its reason, and so is its end', () => {
  const play = new Play(2).see(withCheck(missing), minuteMs);
  expect(play.told).toEqual(['node1 problem']);
  expect(play.nodes[0]!.book[0]!.cause).toMatchObject({
    kind: 'NOT_READY',
    service: 'db',
    node: 'node2',
    sentence: expect.stringContaining(missing.detail),
  });
  play.see(withCheck(unasked), 5 * minuteMs).see(withCheck(behind), 5 * minuteMs);
  expect(play.see(withCheck(passed), minuteMs).told).toEqual(['node1 problem', 'node1 clear']);
});

test.each([unasked, behind])('$word is told only if it lasts', (check) => {
  const short = new Play(2).see(withCheck(check), 2 * minuteMs).see([], 5 * minuteMs);
  expect(short.told).toEqual([]);
  expect(new Play(2).see(withCheck(check), 3 * minuteMs).told).toEqual(['node1 problem']);
});
