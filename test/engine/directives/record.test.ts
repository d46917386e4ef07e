/** The record of orders: how it merges, and how it travels between engines. */

import {describe, expect, it} from 'vitest';
import {view} from '../../../src/engine/index.ts';
import type {Command} from '../../../src/engine/index.ts';
import {createRecord, mergeRows, rowsSince} from '../../../src/state/directive-record.ts';
import {noNodeFacts, type NodeFacts, type DirectiveRow} from '../../../src/state/saved-state.ts';
import {withFreezeDirectives} from '../../../src/daemon/migration/freeze-orders.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {
  clusterConfig,
  cross,
  Desk,
  freeze,
  node1,
  node2,
  run,
  serviceConfig,
  startedHere,
  web,
} from '../rig.ts';

/** Returns what the engine of node1 is given for freezes that were saved without an order. */
function migrated(saved: Partial<NodeFacts>): NodeFacts {
  const author = {cluster: 'blue', node: node1, incarnation: 1};
  return withFreezeDirectives({
    ...author,
    services: new Map(),
    nodeFacts: {...noNodeFacts, ...saved},
  });
}

const config = clusterConfig({serviceClass: 'data'});
const scope = {kind: 'service', service: web} as const;
const freezeAll = (info = {}): Command => ({
  verb: 'freeze',
  scope,
  freeze: {...freeze, ...info},
  on: '*',
});
const unfreezeAll: Command = {verb: 'unfreeze', scope, on: '*'};

/** web runs on node1. */
function pair(): readonly [Desk, Desk] {
  const desks = [
    new Desk(config, {facts: new Map([[web, startedHere]])}),
    new Desk(config, {node: node2}),
  ] as const;
  desks[0].probe('up');
  desks[1].probe('down');
  run(desks, 3_000);
  for (const desk of desks) desk.take();
  return desks;
}

const ordersOf = (desk: Desk) =>
  view(desk.engine, desk.nowMs).services.flatMap(({orders: directives = []}) => directives);
const replies = (desk: Desk) => desk.take().filter((line) => line.startsWith('reply'));

function permutations<Item>(items: readonly Item[]): Item[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((item, index) =>
    permutations(items.toSpliced(index, 1)).map((rest) => [item, ...rest]),
  );
}

it('rows merge to the same record in any order, and any number of times', () => {
  const order = {version: 1, kind: 'freeze', service: web, info: freeze} as const;
  const rows: readonly DirectiveRow[] = [
    {...order, id: 'a', except: [node1]},
    {...order, id: 'a', except: [node2]},
    {...order, id: 'b'},
    {id: 'b', version: 2},
    {id: 'b', version: 3},
  ];
  const expected = createRecord([
    {...order, id: 'a', except: [node1, node2]},
    {id: 'b', version: 3},
  ]);
  for (const sequence of permutations(rows)) {
    const record = createRecord([]);
    for (const row of sequence) mergeRows(record, [row]);
    expect(mergeRows(record, rows)).toEqual([]);
    expect(record.digest).toBe(expected.digest);
    expect(new Set(rowsSince(record, 0))).toEqual(new Set(rowsSince(expected, 0)));
  }
});

describe('an order', () => {
  it('is answered when the other node has it, with its author and a long reason', () => {
    const [one, two] = pair();
    const why = 'ü'.repeat(500);
    two.command(freezeAll({by: 'ann', why}));
    expect(replies(two)).toEqual([]);
    run([one, two], 500);
    expect(replies(two)).toEqual([expect.stringMatching(/^reply 0/)]);
    expect([one.state(), two.state()]).toEqual(['FROZEN_START', 'FROZEN_STOP']);
    expect(ordersOf(one)).toMatchObject([{kind: 'freeze', by: 'ann', why, node: null}]);
  });

  it('outlives an unfreeze that has not seen it', () => {
    const [one, two] = pair();
    one.command(freezeAll({by: 'ann'}));
    run([one, two], 500);
    two.command(freezeAll({by: 'bob'}));
    for (const command of [unfreezeAll, freezeAll(), unfreezeAll]) one.command(command);
    run([one, two], 500);
    for (const desk of [one, two]) expect(ordersOf(desk)).toMatchObject([{by: 'bob'}]);
  });

  it('that was lifted leaves a later freeze of the daemon alone', () => {
    const [one, two] = pair();
    one.command(freezeAll());
    run([one, two], 500);
    one.command({verb: 'freeze', scope, freeze});
    run([one, two], 500);
    one.command(unfreezeAll);
    run([one, two], 500);
    for (let round = 0; round < 3; round += 1) two.probe('down');
    expect(two.state()).toBe('STOPPED');
    two.command({verb: 'stop', service: web});
    run([one, two], 500);
    expect(two.state()).toBe('FROZEN_STOP');
    expect(ordersOf(one)).toMatchObject([{node: node2}]);
  });

  it('is lifted by a node that was just installed', () => {
    const one = new Desk(config, {nodeFacts: migrated({clusterFrozen: freeze})});
    const two = new Desk(config, {node: node2});
    two.command({verb: 'unfreeze', scope: {kind: 'cluster'}, on: '*'});
    run([one, two], 1_000);
    expect(view(one.engine, one.nowMs).clusterFrozen).toBeNull();
  });

  it('to stop waits until the passive node has it', () => {
    const [one, two] = pair();
    one.command({verb: 'freeze-stop', service: web, freeze, on: '*'});
    one.runUntil(one.nowMs + 500);
    two.runUntil(one.nowMs);
    expect(one.state()).toBe('STARTED');
    run([one, two], 300);
    expect([one.state(), two.state()]).toEqual(['STOPPING', 'FROZEN_STOP']);
  });

  it('expires on a node with another clock, also if its author is gone', () => {
    const one = new Desk(config, {nowMs: 9e6});
    const two = new Desk(config, {node: node2});
    one.command(freezeAll({untilMs: one.nowMs + 20_000, until: '1999-01-01T00:00:00Z'}));
    for (let round = 0; round < 40; round += 1) {
      for (const desk of [one, two]) desk.runUntil(desk.nowMs + 50);
      cross(one, two);
    }
    two.runUntil(19_000);
    expect(ordersOf(two)).toHaveLength(1);
    two.runUntil(22_000);
    expect(ordersOf(two)).toEqual([]);
  });

  it('is made of each freeze that release 0.2 has saved', () => {
    const facts = new Map([[web, {...startedHere, frozen: 'start', freeze} as const]]);
    const one = new Desk(config, {
      facts,
      nodeFacts: migrated({clusterFrozen: freeze, drained: freeze}),
    });
    const two = new Desk(config, {node: node2});
    run([one, two], 2_000);
    expect(ordersOf(two)).toMatchObject([{kind: 'freeze', node: node1}]);
    const {clusterFrozen, orders: directives} = view(two.engine, two.nowMs);
    expect(clusterFrozen).toEqual(freeze);
    expect(directives).toMatchObject([
      {kind: 'drain', node: node1},
      {kind: 'freeze', node: null},
    ]);
  });
});

it('a new node learns 1,000 stops before it starts any service', () => {
  const names = Array.from({length: 1_000}, (_, index) => serviceName(`s${index}`));
  const services = names.map((name) => serviceConfig({name, nodes: [node2, node1]}));
  const large = clusterConfig({change: {services}});
  const orders = names.map(
    (service) => ({id: service, version: 1, kind: 'stop', service, info: freeze}) as const,
  );
  const desks = [new Desk(large, {nodeFacts: {orders}}), new Desk(large, {node: node2})] as const;
  const probe = {state: 'down', partial: false, verifiable: true, resources: []} as const;

  const [one, two] = desks;
  const probed = [...names.slice(0, 10), ...names.slice(-10)];
  for (const desk of desks) {
    for (const service of probed) desk.give({type: 'probe-result', service, probe});
  }
  run(desks, 1_500);
  expect(two.engine.services.filter(({freeze: set}) => set === null)).toEqual([]);
  expect(new Set(probed.map((name) => two.engine.byName.get(name)!.state))).toEqual(
    new Set(['FROZEN_STOP']),
  );
  expect(two.engine.standing.record.digest).toBe(one.engine.standing.record.digest);
});
