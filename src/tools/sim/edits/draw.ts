/**
 * Generates random runs in which an operator edits service files: any key of any type, at any
 * moment, also during a move, in a split, and while a node is off. The runs are short, and each
 * uses only a few kinds of edits, so that one often builds on another.
 */

import {Chance} from '../../../base/common/chance.ts';
import type {Action} from '../actions.ts';
import {edited, firstFiles, type Edit} from '../files.ts';
import type {Schedule, TimedAction} from '../schedule.ts';
import {defaultService, defaultShape, type ClusterShape, type ServiceShape} from '../shape.ts';
import {nodesOf} from '../swarm.ts';
import {changes, drawSample, rollback, type Change, type Desk} from './changes.ts';

/** These runs have seeds of their own: the first of them, and the first one after them. */
const [firstSeed, endSeed] = [4_000_000, 5_000_000];

export const isEditSeed = (seed: number): boolean => seed >= firstSeed && seed < endSeed;

/** By this time the services run. */
const morningMs = 20_000;
/** The short pauses end within a start or a stop, the longest after a takeover. */
const pausesMs = [0, 200, 700, 3_000, 8_000, 20_000];
const eveningMs = 15_000;
const quietMs = 20_000;
/** How often the operator tries another edit if the reader refuses one. */
const triesMax = 8;

/** What happens now, and what may repair it later. A number is a pause, in ms. */
interface Story {
  readonly now: readonly (Action | number)[];
  readonly repair?: readonly Action[];
}

export function drawEdits(seed: number, options: {readonly nodes: number | null}): Schedule {
  const chance = new Chance(seed ^ 0xed17_0000);
  const counter = {last: 0};
  const shape = drawShape(chance.fork(), options.nodes, counter);
  const nodes = nodesOf(shape);
  const desk: Desk = {chance, counter, files: firstFiles(shape)};
  const some = Array.from({length: chance.between(1, 4)}, () => chance.pick(changes));
  const kinds = chance.percent(50) ? [...some, rollback] : some;
  const troubled = chance.pick([0, 20, 30, 40]);
  const actions: TimedAction[] = nodes.map((node) => ({atMs: 0, action: {verb: 'boot', node}}));
  const repairs: (readonly Action[])[] = [];
  const next = (): Story => {
    if (repairs.length > 0 && chance.percent(25)) {
      return {now: repairs.splice(chance.between(0, repairs.length - 1), 1)[0]!};
    }
    if (chance.percent(troubled)) return trouble(desk, chance.pick(nodes));
    if (chance.percent(20)) return command(desk, chance.pick(nodes));
    const story = edit(desk, kinds, nodes);
    if (chance.percent(50)) return story;
    const {now, repair = []} = command(desk, chance.pick(nodes));
    const pauseMs = chance.pick([50, 1_000, 3_000]);
    return {now: [...story.now, pauseMs, ...now], repair: [...(story.repair ?? []), ...repair]};
  };
  let atMs = morningMs;
  for (let left = chance.between(5, 14); left > 0; left -= 1) {
    const {now, repair} = next();
    if (repair !== undefined) repairs.push(repair);
    for (const step of now) {
      if (typeof step === 'number') atMs += step;
      else actions.push({atMs, action: step});
    }
    atMs += chance.pick(pausesMs) + chance.between(0, 500);
  }
  const quietFromMs = atMs + eveningMs;
  actions.push({atMs: quietFromMs, action: {verb: 'repair-all'}});
  return {seed, shape, actions, quietFromMs, endMs: quietFromMs + quietMs};
}

function edit(desk: Desk, kinds: readonly Change[], nodes: readonly string[]): Story {
  const {chance} = desk;
  const edits = acceptedEdits(desk, kinds);
  const node = chance.pick(desk.files.config.nodes);
  const write = edits.map((one): Action => ({verb: 'write', node, edit: one}));
  const rest = nodes
    .filter((one) => one !== node)
    .map((one) => ({verb: 'reload', node: one}) as const);
  const [down, up] = chance.pick([
    ['kill-daemon', 'start-daemon'],
    ['crash', 'boot'],
  ] as const);
  const way = chance.between(1, 10);
  if (way <= 5) return {now: [...write, {verb: 'apply', node}], repair: rest};
  const now: Story['now'] =
    way <= 8
      ? [...write, {verb: 'reload', node}]
      : [{verb: down, node}, ...write, chance.pick([500, 3_000]), {verb: up, node}];
  return chance.percent(50)
    ? {now: [...now, chance.pick([0, 1_000]), ...rest]}
    : {now, repair: rest};
}

function acceptedEdits(desk: Desk, kinds: readonly Change[]): readonly Edit[] {
  const change = desk.chance.pick(kinds);
  for (let left = triesMax; left > 0; left -= 1) {
    let {files} = desk;
    const edits = change(desk).map((line): Edit => ({key: 'text', words: line.split(' ')}));
    if (!edits.every((one) => files !== (files = edited(files, one)))) continue;
    desk.files = files;
    return edits;
  }
  return [];
}

function command({chance, files}: Desk, node: string): Story {
  const names = [files, files, files.earlier ?? files].flatMap(({config}) => config.services);
  if (names.length === 0) return {now: []};
  const {name} = chance.pick(names);
  const verb = chance.pick(['switch', 'switch', 'switch', 'restart', 'restart', 'stop', 'freeze']);
  const now = [{verb: 'ha', node, command: `${verb} ${name}`}] as const;
  if (verb === 'switch' || verb === 'restart') return {now};
  const undo = `${verb === 'stop' ? 'start' : 'unfreeze'} ${name}`;
  return {
    now: [{...now[0], verb: 'ha-all'}],
    repair: [{verb: verb === 'stop' ? 'ha' : 'ha-all', node, command: undo}],
  };
}

function trouble({chance, files}: Desk, node: string): Story {
  const links = (verb: 'cut' | 'heal'): readonly Action[] => [
    {verb, link: '*', from: node, to: '*'},
    {verb, link: '*', from: '*', to: node},
  ];
  const all = (works: boolean): readonly Action[] => [
    ...links(works ? 'heal' : 'cut'),
    {verb: 'disk', node, disk: '*', mode: works ? 'ok' : 'eio'},
    {verb: 'etcd', node, mode: works ? 'ok' : 'hang'},
  ];
  const [crash, boot] = [{verb: 'crash', node} as const, {verb: 'boot', node} as const];
  const confirm = files.config.nodes
    .filter((one) => one !== node)
    .map((one): Action => ({verb: 'ha', node: one, command: `confirm-dead ${node}`}));
  return chance.pick<Story>([
    {now: links('cut'), repair: links('heal')},
    {now: all(false), repair: all(true)},
    {now: [crash], repair: [boot]},
    {now: [crash, 12_000, ...confirm], repair: [boot]},
    {now: [crash, 20_000, ...all(false), boot, 12_000], repair: all(true)},
    {now: [{verb: 'ha', node, command: 'shutdown'}, 5_000, crash], repair: [boot]},
    {now: [{verb: 'kill-daemon', node}], repair: [{verb: 'start-daemon', node}]},
    {now: [{verb: 'kill-daemon', node}, 500, {verb: 'start-daemon', node}]},
  ]);
}

function drawShape(chance: Chance, count: number | null, counter: Desk['counter']): ClusterShape {
  const nodes = count ?? (chance.percent(20) ? 3 : 2);
  const proof = chance.pick<Partial<ClusterShape>>([
    {disks: 1},
    {disks: 1},
    {disks: 1, watchdogMs: 5_000},
    {disks: 1, fence: 'reboot'},
    {etcd: true},
    {fence: 'reboot'},
    nodes > 2 ? {quorum: 'stop'} : {fence: 'off'},
  ]);
  const service = (name: string, first: readonly number[]): ServiceShape => ({
    ...defaultService,
    name,
    nodes: nodes === 2 ? first : [],
    serviceClass: chance.pick(['exclusive', 'exclusive', 'data']),
    stopMs: chance.pick([300, 1_000]),
    monitorMs: chance.pick([2_000, 10_000]),
    has: Array.from({length: chance.between(1, 3)}, (_, index) =>
      drawSample({chance, counter}, index === 0),
    ),
  });
  const services = [service('web', []), ...(chance.percent(75) ? [service('db', [2, 1])] : [])];
  const shape = {...defaultShape, nodes, links: 1, disks: 0, ...proof, services};
  try {
    firstFiles(shape);
    return shape;
  } catch {
    // The reader refuses these sections side by side.
    return drawShape(chance, count, counter);
  }
}
