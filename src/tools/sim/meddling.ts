/**
 * Generates random runs in which an operator meets a fault halfway: rebuilds after a disaster,
 * gives any order in any state, restarts servers by hand, or moves a resource just before its node
 * is cut off. No fault of a machine alone leads to these seams.
 */

import {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import {parseEdit, type Edit} from './files.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {defaultService, defaultShape, type ClusterShape, type ServiceShape} from './shape.ts';
import {calmOf, nodesOf, quietMs} from './swarm.ts';

/** These runs have seeds of their own: the first of them, and the first one after them. */
const [firstSeed, endSeed] = [6_000_000, 7_000_000];

export const isMeddlingSeed = (seed: number): boolean => seed >= firstSeed && seed < endSeed;

/** A number is a pause, in ms. */
type Steps = readonly (Action | number)[];
type Run = Omit<Schedule, 'seed'>;

/** By this time the services run on node1, and their copies are complete. */
const morningMs = 25_000;
/** Before the lease ends, in the suspension, and after a takeover. */
const pausesMs = [200, 2_000, 5_000, 8_000, 12_000, 20_000];
const shortQuietMs = 20_000;
/** By this time after the repair, the nodes that it has powered on have read the witness. */
const bootedMs = 10_000;

export function drawMeddling(seed: number, options: {readonly nodes: number | null}): Schedule {
  const chance = new Chance(seed ^ 0x3edd_0000);
  const nodes = options.nodes ?? (chance.percent(25) ? 3 : 2);
  const proof = chance.pick<Partial<ClusterShape>>([
    {disks: 1},
    {etcd: true},
    nodes > 2 ? {quorum: 'stop'} : {disks: 1, etcd: true},
  ]);
  const shape = {...defaultShape, nodes, links: 1, disks: 0, dampingMs: 0, ...proof};
  return {seed, ...[disaster, orders, disaster, move][seed % 4]!(chance, shape)};
}

const pause = (chance: Chance): number => chance.pick(pausesMs) + chance.between(0, 1_000);

function isolate(node: string, isCut: boolean, {hasMedia = false} = {}): readonly Action[] {
  const verb = isCut ? 'cut' : 'heal';
  const mode = isCut && !hasMedia ? 'hang' : 'ok';
  return [
    {verb, link: '*', from: node, to: '*'},
    {verb, link: '*', from: '*', to: node},
    {verb: 'disk', node, disk: '*', mode},
    {verb: 'etcd', node, mode},
  ];
}

function timed(shape: ClusterShape, steps: Steps): {actions: TimedAction[]; atMs: number} {
  const actions = nodesOf(shape).map((node): TimedAction => ({
    atMs: 0,
    action: {verb: 'boot', node},
  }));
  let atMs = morningMs;
  for (const step of steps) {
    if (typeof step === 'number') atMs += step;
    else actions.push({atMs, action: step});
  }
  return {actions, atMs};
}

function losesWitness(step: Steps[number]): boolean {
  if (typeof step === 'number') return false;
  return step.verb === 'etcd-members' || (step.verb === 'rollback' && step.disk === 'etcd');
}

function repaired(shape: ClusterShape, steps: Steps): Run {
  // The manual tells the operator to reload each node after the witness has lost data.
  const reloads = nodesOf(shape).map((node): Action => ({verb: 'daemon-reload', node}));
  const aftercare = shape.etcd === true && steps.some(losesWitness) ? [bootedMs, ...reloads] : [];
  const {actions, atMs} = timed(shape, [...steps, {verb: 'repair-all'}, ...aftercare]);
  return {shape, actions, quietFromMs: atMs, endMs: atMs + shortQuietMs};
}

/** The last node is cut off, node1 goes on alone, and is then lost with the disk or the witness. */
function disaster(chance: Chance, base: ClusterShape): Run {
  const copies = chance.pick(['postgresql', 'postgresql', 'script'] as const);
  const shape = {...base, services: [{...defaultService, name: 'db', copies, monitorMs: 2_000}]};
  const all = nodesOf(shape);
  const [lost, left] = [all.slice(0, -1), all.at(-1)!];
  const edit = (change: Edit): Action => ({verb: 'edit', node: left, edit: change});
  const confirm = lost.map((node): Action => ({
    verb: 'ha',
    node: left,
    command: `confirm-dead ${node}`,
  }));
  const ageMs = chance.pick([15_000, 40_000, 90_000]);
  const reload = {verb: 'reload', node: left} as const;
  const media = chance.pick<Steps>([
    [{verb: 'etcd-members', state: 'empty'}, edit({key: 'disks'})],
    [
      {verb: 'rollback', disk: 'etcd', ageMs},
      {verb: 'rollback', disk: '*', ageMs},
    ],
    [...confirm, edit({key: 'no-media'})],
  ]);
  const anew = (node: string): Steps => [
    {verb: 'reinstall', node},
    {verb: 'boot', node},
  ];
  const chores: readonly Steps[] = [
    [...media, ...isolate(left, false), 3_000, edit({key: 'timeout', service: 'db'})],
    isolate(left, false).slice(0, 2),
    confirm,
    [...confirm, 1_000, edit({key: 'members', to: left})],
    anew(chance.pick(lost)),
    [
      {verb: 'restore', node: chance.pick(lost), ageMs},
      ...lost.map((node) => ({verb: 'boot', node}) as const),
    ],
    [{verb: 'kill-daemon', node: left}, 500, {verb: 'start-daemon', node: left}],
    [reload],
    [{verb: 'ha', node: left, command: 'start db'}],
  ];
  const weighted = [0, 0, 0, 1, 1, 2, 2, 3, 3, 4, 5, 6, 7, 8].map((index) => chores[index]!);
  return repaired(shape, [
    ...isolate(left, true, {hasMedia: chance.percent(15)}),
    chance.pick([3_000, 20_000, 30_000]),
    ...lost.map((node): Action => ({verb: 'crash', node})),
    ...Array.from({length: chance.between(2, 5)}, () => [
      pause(chance),
      ...chance.pick(weighted),
    ]).flat(),
    20_000,
    edit({key: 'members', to: all.join('+')}),
  ]);
}

const commands = [
  'clear web',
  'clear web --confirm-stopped',
  'force-start web',
  'force-stop web',
  'start web',
  'start web --force',
  'stop web',
  'restart web',
  'restart web --rid app#2',
  'switch web',
  'takeover web',
  'probe web',
  'freeze web',
  'unfreeze web',
  'freeze-stop web',
  'freeze-start web',
  'freeze --node',
  'drain',
];

/** Nodes are cut off and come back, and meanwhile anything is typed or restarted. */
function orders(chance: Chance, base: ClusterShape): Run {
  const web: ServiceShape = {
    ...defaultService,
    resources: 2,
    monitorMs: chance.pick([2_000, 10_000]),
    orchestrate: chance.pick(['ha', 'ha', 'start']),
    ...chance.pick([{}, {addresses: [1]}]),
  };
  const shape = {...base, services: [web]};
  const nodes = nodesOf(shape);
  const deed = (): Steps => {
    const node = chance.percent(70) ? 'node1' : chance.pick(nodes);
    const restart = {verb: 'restart', node, service: web.name} as const;
    const order = {verb: 'ha', node, command: chance.pick(commands)} as const;
    const other = nodes.at(-1)!;
    return chance.pick<Steps>([
      [order],
      [order],
      [order],
      [order],
      [restart],
      [{verb: 'kill-daemon', node}, restart, pause(chance), {verb: 'start-daemon', node}],
      [
        {verb: 'crash', node: other},
        {verb: 'reinstall', node: other},
        {verb: 'boot', node: other},
      ],
    ]);
  };
  const round = (): Steps => {
    const cut = chance.pick([['node1'], ['node1'], nodes, []]);
    const deeds = Array.from({length: chance.between(1, 4)}, () => [...deed(), pause(chance)]);
    return [
      ...cut.flatMap((node) => isolate(node, true)),
      pause(chance),
      ...deeds.flat(),
      ...cut.flatMap((node) => isolate(node, false)),
      pause(chance),
    ];
  };
  const {actions, atMs} = timed(shape, Array.from({length: chance.between(1, 3)}, round).flat());
  const calm = calmOf(atMs, nodes, [web.name]);
  return {shape, actions: [...actions, ...calm], quietFromMs: atMs, endMs: atMs + quietMs};
}

/** A resource of web goes to db, which runs on another node. Then the node of web is cut off. */
function move(chance: Chance, base: ClusterShape): Run {
  const type = chance.pick(['app', 'app', 'ip']);
  const nodes = nodesOf(base).map((_, index) => index + 1);
  const web = {...defaultService, orchestrate: chance.pick(['start', 'ha'] as const)};
  const services = [
    {...web, has: ['ip:1', `${type}:2`]},
    {...defaultService, name: 'db', nodes: nodes.toReversed(), has: ['ip:3'], monitorMs: 2_000},
  ];
  const section = type === 'ip' ? 'ip#2' : 'app#1';
  const lines = chance.pick([
    [`move web ${section} db ${type}#2`],
    [`move web ${section} db ${type}#2`, `add web ${section} ${type}:4`],
    [`add web ${section} ${type}:4`],
    ['remove web', `add db ${type}#2 ${type}:2`],
  ]);
  const write = (line: string): Action => ({
    verb: 'write',
    node: 'node1',
    edit: parseEdit(line.split(' '))!,
  });
  const apply = {verb: 'apply', node: 'node1'} as const;
  return repaired({...base, services}, [
    ...lines.map(write),
    apply,
    pause(chance),
    ...isolate('node1', true),
    pause(chance) + pause(chance),
    ...isolate('node1', false),
    pause(chance),
    ...(chance.percent(30) ? [write('rollback'), apply] : []),
    15_000,
  ]);
}
