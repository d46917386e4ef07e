/** Two engines, and between them the exchange of checks over a connection that the test plays. */

import {setImmediate as turn} from 'node:timers/promises';
import {describe, expect, test} from 'vitest';
import type {PeerClient} from '../../../src/operator/control/io/peer-client.ts';
import {readChecks} from '../../../src/operator/control/parse-checks.ts';
import {CheckExchange} from '../../../src/daemon/requests/check-exchange.ts';
import {ownChecks, view} from '../../../src/engine/index.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {clusterConfig, Desk, node2, run, web} from '../../engine/rig.ts';
import {behind, missing} from '../../status/ready-views.ts';

function pair() {
  const config = clusterConfig({service: {readyMs: 1_000}});
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  const [one, two] = desks;
  for (const ms of [5_000, 500]) {
    for (const desk of desks) desk.probe('down');
    run(desks, ms);
  }
  one.finish('done');
  run(desks, 500);
  const line = {askCount: 0, state: 'works' as 'works' | 'cut' | 'hangs'};
  const request: PeerClient['request'] = (_, listener) => {
    line.askCount += 1;
    const data = {web: ownChecks(two.engine, two.nowMs, web)};
    if (line.state === 'works') listener({kind: 'end', exit: exitCodes.done, text: '', data});
    if (line.state !== 'cut') return;
    listener({kind: 'end', exit: exitCodes.unreachable, text: '', data: null});
  };
  const exchange = new CheckExchange({
    node: one.engine.node,
    engine: () => one.engine,
    peer: () => ({request}) as PeerClient,
    give: (input, done) => {
      one.give(input);
      done();
      return true;
    },
  });
  const shown = () => view(one.engine, one.nowMs, web).services[0]!.instances[1]!.readiness!;
  const pass = async (ms: number, isOver = (): boolean => false): Promise<void> => {
    for (let passedMs = 0; passedMs < ms && !isOver(); passedMs += 100) {
      run(desks, 100);
      exchange.heed();
      await turn();
      await turn();
    }
  };
  return {two, line, exchange, shown, pass};
}

describe('the checks of another node', () => {
  test('are fetched with a new word, and renewed unless it is ready', async () => {
    const {two, line, shown, pass} = pair();
    await pass(4_100);
    expect(line.askCount).toBe(0);
    two.ready = {word: 'not-ready', detail: 'first'};
    await pass(5_000, () => shown().word !== 'ready');
    expect(shown().why?.detail).toBe('first');
    two.ready = {word: 'not-ready', detail: 'second'};
    await pass(4_000);
    expect(shown().why?.detail).toBe('second');
    expect(line.askCount).toBeLessThanOrEqual(4);
  });

  test('never explain a later fault, and arrive when the connection works again', async () => {
    const {two, line, shown, pass} = pair();
    two.ready = {word: 'not-ready', detail: 'first'};
    await pass(2_000);
    line.state = 'cut';
    two.ready = {word: 'ready', detail: ''};
    await pass(2_000);
    two.ready = {word: 'not-ready', detail: 'second'};
    await pass(2_000);
    expect(shown()).toMatchObject({word: 'not-ready', why: null});
    line.state = 'works';
    await pass(2_500);
    expect(shown().why?.detail).toBe('second');
  });

  test('are asked for once while no answer comes, and keep no reader waiting', async () => {
    const {two, line, exchange, pass} = pair();
    line.state = 'hangs';
    two.ready = {word: 'not-ready', detail: 'first'};
    await pass(7_000);
    expect(line.askCount).toBe(1);
    await exchange.fetchAll(web);
    expect(line.askCount).toBe(2);
  });

  test('are fetched for a reader, also if all have passed', async () => {
    const {exchange, shown} = pair();
    expect(shown().checks).toEqual([]);
    await exchange.fetchAll(web);
    expect(shown().checks).toMatchObject([{about: 'script', word: 'ready'}]);
  });
});

describe('an answer', () => {
  test('keeps what this version knows', () => {
    const later = {...behind, colour: 'red'};
    expect(readChecks({web: [later, missing]}, 'web')).toEqual([behind, missing]);
  });

  test.each([
    null,
    [],
    {db: []},
    {web: 'ready'},
    {web: [null]},
    {web: [missing, {...missing, word: 'fine'}]},
    {web: [{...missing, ageMs: -1}]},
    {web: [{...missing, detail: 7}]},
    {web: Array.from({length: 101}, () => missing)},
  ])('is left out if it is damaged: %#', (answer) => {
    expect(readChecks(answer, 'web')).toBeNull();
  });

  test('has its texts cut, but never a command', () => {
    const long = 'x'.repeat(5_000);
    const [check] = readChecks({web: [{...missing, detail: long, remedy: long}]}, 'web')!;
    expect(check?.detail).toHaveLength(500);
    expect(check?.remedy).toBeUndefined();
  });

  test('does not turn a damaged amount into no loss', () => {
    const copy = {...behind.copy, lacks: {bytes: 'much'}};
    expect(readChecks({web: [{...behind, copy}]}, 'web')?.[0]?.copy?.lacks).toBeNull();
  });
});
