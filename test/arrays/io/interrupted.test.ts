/**
 * Whoever brings a group somewhere is interrupted at every command, in every way, from every state
 * that the arrays can be in: the next run reaches the same end, or stops with a sentence that says
 * what to type; and that is typed. `UPDATE=1` writes interrupted.txt.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {copyReasons} from '../../../src/drivers/array/rules/copy-types.ts';
import type {StepOutcome} from '../../../src/failover/types.ts';
import {Run, states, type Order, type Start} from './interruptions.ts';

const orders: readonly Order[] = [
  {said: 'start', verb: 'start'},
  {said: 'start, `auto_takeover`', verb: 'start', autoTakeover: true},
  {said: 'start --force', verb: 'start', force: true},
  {said: 'sync swap', verb: 'swap'},
];

const ways = {
  'killed': 'the daemon is killed after it',
  'cut-before': 'the connection breaks before it',
  'cut-after': 'the connection breaks after it',
  'restart': 'the arrays restart after it',
} as const;
const kinds = Object.keys(ways) as (keyof typeof ways)[];

interface Row {
  readonly order: string;
  readonly from: string;
  readonly command: string;
  /** By the order of `ways`. */
  readonly cells: readonly string[];
}

/** The last word of the sentence is its reason. */
const reasonOf = ({detail}: StepOutcome): string => /\(([a-z-]+)\)$/.exec(detail)?.[1] ?? detail;

/** Rows with what was said on the way. */
type Sentences = Set<string>;

interface Scene {
  readonly order: Order;
  readonly from: Start;
  readonly taskMs: number;
}

async function interrupt(
  {order, from, taskMs}: Scene,
  at: {readonly count: number; readonly kind: keyof typeof ways; readonly end: string},
  sentences: Sentences,
): Promise<string> {
  const run = new Run(from, taskMs);
  run.arrays.accident = {at: at.count, kind: at.kind};
  const first = await run.give(order);
  run.arrays.restart();
  const about = `${order.said}, ${from.name}, ${at.count}, ${at.kind}`;
  const goesOn = first.kind === 'done' && at.kind !== 'killed';
  // Whoever is called anew at once may find a task under way, and is called again.
  if (taskMs > 0 && !goesOn) await run.give(order);
  run.arrays.nowMs += 60_000;
  const next = goesOn ? first : await run.give(order);
  const {sides} = run.arrays;
  const isOrdered = order.force === true || order.autoTakeover === true;
  if (!isOrdered) expect(sides.match(/Primary/g), about).toHaveLength(1);
  if (next.kind === 'done') {
    // Done is said nowhere but where it is so.
    expect(sides, `${about}: ${next.detail}`).toBe(at.end);
    return goesOn ? 'this run ends it' : 'the next one ends it';
  }
  const reason = reasonOf(next);
  expect(copyReasons, `${about}: ${next.detail}`).toHaveProperty(reason);
  const text = next.detail.replace(/ \([a-z-]+\)$/, '').replace(/after \d.* ago\)/, 'after DATE');
  sentences.add(`| \`${reason}\` | ${text} |\n`);
  // A start that fails is none, whatever the arrays show.
  if (order.verb === 'swap' && sides === at.end) return 'the next one finds it at its end';
  await typeAll(run, next.detail, {about, end: at.end});
  return `stops: \`${reason}\``;
}

/** Each way that the sentence names leads on; one of them to where the order wanted to be. */
async function typeAll(
  run: Run,
  sentence: string,
  {about, end}: {readonly about: string; readonly end: string},
): Promise<void> {
  const ends: string[] = [];
  const parts = sentence.split(/\. |: |; | \(|\)/);
  for (const lines of parts.filter((one) => /^(?:ha|setrcopygroup) /.test(one))) {
    const copy = run.copy();
    for (const line of lines.split(', then ')) {
      expect(await copy.type(line), `${about}: ${sentence}\n${line}`).toBe('done');
    }
    ends.push(copy.arrays.sides);
  }
  expect(ends, `${about}: ${sentence}`).toContain(end);
}

async function play(scene: Scene, sentences: Sentences): Promise<readonly Row[]> {
  const {order, from, taskMs} = scene;
  const whole = new Run(from, taskMs);
  const {kind, detail} = await whole.give(order);
  const {sent, sides: end} = whole.arrays;
  if (sent.length > 0) expect(kind, `${order.said}, ${from.name}: ${detail}`).toBe('done');
  const rows: Row[] = [];
  for (const [index, line] of sent.entries()) {
    const cells: string[] = [];
    for (const one of kinds) {
      cells.push(await interrupt(scene, {count: index + 1, kind: one, end}, sentences));
    }
    const command = line
      .split(': ')[1]!
      .split(' -')[0]!
      .replace(/ MYRCG.*/, '');
    rows.push({order: order.said, from: from.name, command, cells});
  }
  return rows;
}

/** One row for what differs in `part` alone, with all that stands there. */
function merge(rows: readonly Row[], part: 'order' | 'from'): readonly Row[] {
  const alike = Map.groupBy(rows, (row) => JSON.stringify({...row, [part]: ''}));
  return [...alike.values()].map((group) => {
    const all = new Set(group.map((row) => row[part]));
    return {...group[0]!, [part]: [...all].join('; ')};
  });
}

function tableOf(rows: readonly Row[]): string {
  return merge(merge(rows, 'from'), 'order')
    .map(({order, from, command, cells}) => [order, from, `\`${command}\``, ...cells])
    .map((cells) => `| ${cells.join(' | ')} |\n`)
    .join('');
}

const page = new URL('interrupted.txt', import.meta.url);

/** The rows below this head are these. */
function expectTable(head: string, table: string): void {
  const text = readFileSync(page, 'utf8');
  const [before = '', rest = ''] = text.split(head);
  const [old = ''] = rest.split('\n\n');
  if (process.env['UPDATE'] === '1') {
    writeFileSync(page, `${before}${head}${table}${rest.slice(old.length + 1)}`);
  } else expect(`${old}\n`).toBe(table);
}

async function playAll(taskMs: number, sentences: Sentences): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const order of orders) {
    for (const from of states) rows.push(...(await play({order, from, taskMs}, sentences)));
  }
  return rows;
}

describe('an interrupted run', () => {
  test('is taken up, or stops with a sentence: as interrupted.txt says', async () => {
    const sentences: Sentences = new Set();
    const rows = await playAll(0, sentences);
    const head = ['order', 'at first, here', 'interrupted at', ...Object.values(ways)];
    expectTable(`| ${head.join(' | ')} |\n${'|---'.repeat(head.length)}|\n`, tableOf(rows));
    expectTable('| reason | sentence |\n|---|---|\n', [...sentences].toSorted().join(''));
  }, 60_000);

  test('whose task goes on behind it comes to the same', async () => {
    expect((await playAll(5_000, new Set())).length).toBeGreaterThan(0);
  }, 60_000);
});
