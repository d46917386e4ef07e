/**
 * The rules for a standby of an agent whose server is queried, on states that the test supplies.
 */

import {beforeEach, expect, test} from 'vitest';
import {nodeName, type NodeName} from '../../src/base/common/ids.ts';
import type {Room} from '../../src/base/common/overwrite.ts';
import type {Roles} from '../../src/replica/roles.ts';
import {Board} from '../../src/drivers/app/ocf/board.ts';
import type {Agent} from '../../src/drivers/app/ocf/promotable/agent.ts';
import type {Candidate} from '../../src/drivers/app/ocf/promotable/candidate.ts';
import {promotionBar} from '../../src/drivers/app/ocf/promotable/promotion-bar.ts';
import {Replication} from '../../src/drivers/app/ocf/promotable/replication.ts';
import {clearForOverwrite} from '../../src/drivers/app/ocf/promotable/resynchronisation.ts';
import {mariadb} from '../../src/drivers/app/ocf/promotable/servers/mariadb.ts';
import {contains, type Position} from '../../src/drivers/app/ocf/promotable/servers/position.ts';
import {RedisHistory} from '../../src/drivers/app/ocf/promotable/servers/redis-history.ts';
import type {
  Server,
  ServerState,
  Storage,
} from '../../src/drivers/app/ocf/promotable/servers/server.ts';
import {checkStandby} from '../../src/drivers/app/ocf/promotable/standby-check.ts';
import {Supervisor} from '../../src/drivers/app/ocf/promotable/supervisor.ts';
import type {OcfResource} from '../../src/drivers/app/ocf/type.ts';
import {actOf} from '../../src/drivers/kit.ts';
import {accept, twoLinks} from '../config/support.ts';

const text = '[DEFAULT]\nnodes = node1 node2\n[ocf#1]\ntype = redis\npromotable = yes\n';
const service = accept({'cluster.conf': twoLinks, 'web.conf': text}).services[0]!;
const [node1, node2] = [nodeName('node1'), nodeName('node2')];

let board: Board;
let states: Map<NodeName, ServerState>;
let roles: Partial<Roles>;

/** node1 is the last primary, and has noted the position 10. */
beforeEach(() => {
  [board, states] = [new Board(), new Map()];
  roles = {record: {epoch: 1, version: 1, writer: node1, copies: [node2], acks: 1}};
  on(node1).noteWritten(act(), {confirmed: {x: 10}, end: {x: 10}});
});

function at(number: number, more: Partial<ServerState> = {}): ServerState {
  const end: Position = number === 0 ? {} : {x: number};
  const positions = {applied: end, received: end, end, confirmed: end};
  return {isPrimary: false, link: 'up', error: '', ...positions, ...more};
}

function on(node: NodeName, more: Partial<Server> = {}): Replication {
  const cluster = () => ({primary: null, living: [...states.keys()], ...roles});
  const state = async () => states.get(node)!;
  const server = {unit: 'bytes', state, blockWrites: async () => undefined, ...more} as const;
  return new Replication(server, {board, cluster} as unknown as Agent, node);
}

function act() {
  const {signal} = new AbortController();
  const context = {
    service,
    epoch: 1,
    deadlineMs: 200,
    signal,
    log: () => undefined,
    roles: roles as Roles,
  };
  const host = {node: node2, dataOn: async (node: NodeName) => states.get(node)};
  return actOf(host, service.resources[0] as OcfResource, context);
}

async function isBarred(node: NodeName, more: Partial<Server> = {}): Promise<boolean> {
  return (await promotionBar(on(node, more), act(), states.get(node)!)) !== null;
}

const check = async (isForMove = false) =>
  (await checkStandby(on(node2), act(), {primary: node1, isForMove, isCurrent: () => true}))
    .readiness;

test.each([
  ['has all known writes', at(10), null, false],
  ['lacks a known write', at(9), null, true],
  ['is still applying', at(9, {received: {x: 10}, applyLagMs: 0}), null, true],
  ['cannot apply what it has received', at(10, {received: {x: 11}}), null, true],
  ['lacks a write that the returned primary has', at(9), at(10), true],
  ['lacks a write, but has more than the returned primary', at(9), at(0), false],
])('after a failure, a standby that %s', async (_, own, former, expected) => {
  states.set(node2, own);
  if (former !== null) states.set(node1, former);
  expect(await isBarred(node2)).toBe(expected);
});

test.each([
  ['is empty, beside a standby with data', at(0), at(10), true],
  ['has older data than its standby', at(5), at(9), true],
  ['has its noted position, but its standby is further', at(10), at(12), true],
  ['has gone back, but is still the furthest', at(9), at(5), false],
  ['has gone back while a listed standby is off', at(9), null, true],
  ['is intact while its standby is off', at(10), null, false],
])('a last primary that %s', async (_, own, standby, expected) => {
  states.set(node1, own);
  if (standby !== null) states.set(node2, standby);
  expect(await isBarred(node1)).toBe(expected);
});

test('restored MariaDB data is recognised by the position that the engine has saved', async () => {
  const durable = {durable: mariadb.durable!};
  board = new Board();
  roles = {
    record: {...roles.record!, copies: [], acks: 0},
    confirmed: {database: 0, era: 0, offset: 10, epoch: 1},
  };
  states.set(node1, at(9));
  expect(await isBarred(node1, durable)).toBe(true);
  states.set(node1, at(10));
  expect(await isBarred(node1, durable)).toBe(false);
});

test.each([
  ['while the primary serves', at(10, {isPrimary: true}), true],
  ['because the primary has died', null, false],
])('a standby whose link went down %s', async (_, primary, expected) => {
  states.set(node2, at(10, {link: 'down'}));
  if (primary !== null) states.set(node1, primary);
  expect((await check()).word).toBe('not-ready');
  states.delete(node1);
  expect(await isBarred(node2)).toBe(expected);
});

test('a standby that was seen to be behind is barred only until the writes have arrived', async () => {
  states.set(node1, at(20, {isPrimary: true})).set(node2, at(15));
  expect(await check()).toMatchObject({word: 'behind', copy: {lacks: {bytes: 5}}});
  states.delete(node1);
  expect(await isBarred(node2)).toBe(true);
  states.set(node2, at(20));
  expect(await isBarred(node2)).toBe(false);
});

test('a switchover needs the writes to be applied, and a stopped replication stays noted', async () => {
  states
    .set(node1, at(20, {isPrimary: true}))
    .set(node2, at(15, {received: {x: 20}, applyLagMs: 0}));
  expect([(await check()).word, (await check(true)).word]).toEqual(['ready', 'behind']);
  states.set(node2, at(20, {applyLagMs: 60_000}));
  expect((await check()).word).toBe('behind');
  states.set(node2, at(20, {link: 'stopped'}));
  expect([(await check()).bars, on(node2).adrift]).toEqual([true, expect.any(String)]);
  states.set(node2, at(20));
  expect([(await check()).word, on(node2).adrift]).toEqual(['ready', null]);
});

test.each<[string, number, Room, [boolean, number]]>([
  ['is contained is overwritten', 10, {neededBytes: 2, freeBytes: 1}, [true, 0]],
  ['is ahead is kept first', 11, {neededBytes: 1, freeBytes: 1}, [true, 1]],
  ['is ahead stays as it is without room', 11, {neededBytes: 2, freeBytes: 1}, [false, 0]],
])('data that %s', async (_, number, room, expected) => {
  let count = 0;
  const keep = async () => ((count += 1), null);
  const storage = {room: async () => room, keep} as unknown as Storage;
  states.set(node1, at(number)).set(node2, at(10, {isPrimary: true, writesTo: {y: 0}}));
  const obstacle = await clearForOverwrite(on(node1, {storage}), act(), node2);
  expect([obstacle === null, count]).toEqual(expected);
});

test.each([
  ['is unchanged', [1, 100], true, true],
  ['has grown', [1, 101], true, false],
  ['was rewritten', [2, 0], true, false],
  ['was restored', [1, 99], false, false],
] as const)(
  'an append-only file that %s since its position was noted',
  (_, mark, hasAll, hasNoMore) => {
    let saved: string | null = null;
    const history = new RedisHistory({get: () => saved, set: (line) => void (saved = line)});
    const noted = {x: 10};
    history.remember(
      {run: 'a', at: 'x:10', isLinked: false, applied: noted, end: noted},
      [1, 100],
      false,
    );
    history.load(mark, null, true);
    const {applied, end} = history.amend({
      run: 'b',
      at: 'y:0',
      isLinked: false,
      applied: {y: 0},
      end: {y: 0},
    });
    expect([contains(applied, noted), contains(noted, end)]).toEqual([hasAll, hasNoMore]);
  },
);

test('a starting Redis is not queried, because it is a primary for a moment', async () => {
  const storage = {beforeStart: async () => ({})} as unknown as Storage;
  const state = async () => states.get(node1) ?? {fault: 'it is not running'};
  const candidate = {term: '1', primary: () => null} as unknown as Candidate;
  const supervisor = new Supervisor(on(node1, {storage, state}), candidate);
  const after = await supervisor.before(act(), 'start');
  states.set(node1, at(1, {isPrimary: true}));
  expect(await supervisor.state(act())).toHaveProperty('fault');
  states.set(node1, at(0));
  if (typeof after !== 'string') await after(true);
  expect(await supervisor.state(act())).toEqual(at(0));
});
