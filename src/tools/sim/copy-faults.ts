/**
 * Generates random runs of one service with copies. A copy is only lost by a second fault, so the
 * faults overlap, end in another order than they began, and follow each other around the timers of
 * the cluster and the moments at which a writer changes.
 */

import {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import type {Edit} from './files.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {defaultService, defaultShape, type ClusterShape} from './shape.ts';
import {nodesOf} from './swarm.ts';
import {copyKinds, type CopyKind} from './copies/kinds.ts';
import {moments} from './copies/copy.ts';

/** These runs have seeds of their own: the first of them, and the first one after them. */
const [firstSeed, endSeed] = [5_000_000, 6_000_000];

/** From this seed on, the data and the state directories of PostgreSQL's nodes are restored. */
const firstRestoreSeed = 5_800_000;

/**
 * From this seed on, whole machines of a cluster with a lease alone are paused. It has a PostgreSQL
 * pair, then three or four PostgreSQL nodes, and finally a DRBD volume.
 */
const firstPauseSeed = 5_900_000;
const firstStandbysSeed = 5_960_000;
const firstVolumeSeed = 5_980_000;

export const isCopySeed = (seed: number): boolean => seed >= firstSeed && seed < endSeed;

/** By this time the service runs, and its copies are complete. */
const morningMs = 25_000;
/** A step of the replication, a beat, a dead time, a lease, a takeover, and a boot after that. */
const timersMs = [200, 1_000, 5_000, 5_000, 10_000, 10_000, 18_000, 25_000];
/** The earliest that a takeover comes. */
const takeoverMs = 7_000;
const quietMs = 20_000;

/** What happens now, and what repairs it. A number is a pause, in ms. */
interface Story {
  readonly now: readonly (Action | number)[];
  readonly repair?: readonly (Action | number)[];
}

interface Desk {
  readonly chance: Chance;
  readonly nodes: readonly string[];
  /** The name of the service in the newest files. */
  service: string;
}

type Plot = (desk: Desk, node: string) => Story;

const pause = ({chance}: Desk): number =>
  Math.round((chance.pick(timersMs) * chance.between(50, 150)) / 100);

const shuffled = ({chance, nodes}: Desk): readonly string[] =>
  nodes
    .map((node) => ({node, rank: chance.fraction()}))
    .toSorted((one, other) => one.rank - other.rank)
    .map(({node}) => node);

const links = (verb: 'cut' | 'heal', node: string): readonly Action[] => [
  {verb, link: '*', from: node, to: '*'},
  {verb, link: '*', from: '*', to: node},
];

const media = (node: string, mode: 'ok' | 'hang'): readonly Action[] => [
  {verb: 'disk', node, disk: '*', mode},
  {verb: 'etcd', node, mode},
];

const twoVerbs =
  (begin: 'crash' | 'pause' | 'kill-daemon', end: 'boot' | 'resume' | 'start-daemon'): Plot =>
  (_desk, node) => ({now: [{verb: begin, node}], repair: [{verb: end, node}]});

const crash = twoVerbs('crash', 'boot');

const shutdown: Plot = (_desk, node) => ({
  now: [{verb: 'ha', node, command: 'shutdown'}, 4_000, {verb: 'crash', node}],
  repair: [{verb: 'boot', node}],
});

const isolation: Plot = (_desk, node) => ({
  now: [...links('cut', node), ...media(node, 'hang')],
  repair: [...links('heal', node), ...media(node, 'ok')],
});

const outage: Plot = (desk, node) =>
  desk.chance.pick([crash, crash, shutdown, shutdown, isolation, isolation, isolation, amnesia])(
    desk,
    node,
  );

/** One node goes, then another one, and the first one comes back. */
const leapfrog: Plot = (desk) => {
  const [first, second] = shuffled(desk).map((node) => outage(desk, node));
  const now = [...first!.now, takeoverMs, pause(desk), ...second!.now, pause(desk)];
  return {now: [...now, ...first!.repair!, takeoverMs, pause(desk)], repair: second!.repair!};
};

/** All nodes go one after the other, and boot in any order. */
const blackout: Plot = (desk) => {
  const way = desk.chance.pick([crash, shutdown]);
  const gap = desk.chance.percent(30) ? () => 0 : () => pause(desk);
  const [last, ...boots] = shuffled(desk).map((node): Action => ({verb: 'boot', node}));
  const downs = shuffled(desk).flatMap((node) => [...way(desk, node).now, gap()]);
  return {now: [...downs, ...boots.flatMap((boot) => [boot, pause(desk)])], repair: [last!]};
};

const trap: Plot = (desk, node) => {
  const {chance} = desk;
  const victim = chance.percent(70) ? '*' : chance.pick(desk.nodes);
  const ms = chance.pick([0, 3, 50, 300, 1_500]);
  const set = {verb: 'crash-after', node: victim, moment: chance.pick(moments), ms} as const;
  const {now, repair = []} = chance.pick([outage, outage, supply, order])(desk, node);
  return {
    now: [set, ...now, pause(desk), pause(desk), ...repair],
    repair: shuffled(desk).flatMap((one) => [{verb: 'boot', node: one} as const, pause(desk)]),
  };
};

const supply: Plot = ({chance}, node) => ({
  now: [{verb: 'copy', node, mode: chance.pick(['slow', 'cut', 'cut'])}],
  repair: [{verb: 'copy', node, mode: 'ok'}],
});

const order: Plot = ({chance, service}, node) => {
  const words = chance.pick(['switch %', 'switch %', 'restart %', 'start %', 'start % --force']);
  return {now: [{verb: 'ha', node, command: words.replace('%', service)}]};
};

const amnesia: Plot = (desk, node) => {
  const ageMs = desk.chance.pick([10_000, 30_000, 60_000]);
  const loss = desk.chance.pick<Action>([
    {verb: 'reinstall', node},
    {verb: 'state-back', node, ageMs},
  ]);
  return {now: [{verb: 'crash', node}, loss], repair: [{verb: 'boot', node}]};
};

function edit(desk: Desk, node: string, change: Edit): Story {
  const rest = desk.nodes.map((one): Action => ({verb: 'reload', node: one}));
  return {now: [{verb: 'edit', node, edit: change}, desk.chance.pick([0, 0, 3_000]), ...rest]};
}

const rename: Plot = (desk, node) => {
  const {service} = desk;
  desk.service = `${service}x`;
  return edit(desk, node, {key: 'rename', service, to: desk.service});
};

const renumber: Plot = (desk, node) => {
  const to = shuffled(desk).slice(desk.chance.between(0, 1)).join('+');
  return edit(desk, node, {key: 'nodes', service: desk.service, to});
};

const plots: readonly Plot[] = [
  ...[leapfrog, blackout, trap, supply, order].flatMap((plot) => [plot, plot]),
  crash,
  shutdown,
  isolation,
  trap,
  amnesia,
  rename,
  renumber,
  twoVerbs('pause', 'resume'),
  twoVerbs('kill-daemon', 'start-daemon'),
  (_desk, node) => ({now: links('cut', node), repair: links('heal', node)}),
  (_desk, node) => ({now: links('cut', node).slice(1), repair: links('heal', node)}),
  (_desk, node) => ({now: media(node, 'hang'), repair: media(node, 'ok')}),
  ({service}, node) => ({now: [{verb: 'die', node, service}]}),
  ({chance}, node) => ({
    now: [{verb: 'storage', node, mode: chance.pick(['slow', 'full'])}],
    repair: [{verb: 'storage', node, mode: 'ok'}],
  }),
];

/** Restores the data of a node that has no power, its state directory, or both. */
function restoreOf({chance}: Desk, node: string): readonly Action[] {
  const ageMs = chance.pick([1_000, 3_000, 10_000, 30_000, 60_000, 100_000]);
  const verbs = chance.pick([['data-back'], ['state-back'], ['data-back', 'state-back']] as const);
  return verbs.map((verb) => ({verb, node, ageMs}));
}

/** One node goes down, and is restored before it boots again. */
const restoredNode: Plot = (desk, node) => ({
  now: desk.chance.pick([crash, shutdown])(desk, node).now,
  repair: [...restoreOf(desk, node), {verb: 'boot', node}],
});

/** All nodes go down, and one of them boots first. It or other nodes were restored meanwhile. */
const restoredCluster: Plot = (desk, node) => {
  const {chance} = desk;
  const way = chance.pick([crash, shutdown]);
  const gap = chance.percent(50) ? () => 0 : () => takeoverMs + pause(desk);
  const downs = shuffled(desk).flatMap((one) => [...way(desk, one).now, gap()]);
  const restored = desk.nodes.filter((one) => one === node || chance.percent(20));
  const [first, ...others] = shuffled(desk).map((one): Action => ({verb: 'boot', node: one}));
  const restores = restored.flatMap((one) => restoreOf(desk, one));
  return {now: [...downs, ...restores, first!, takeoverMs, pause(desk)], repair: others};
};

/** The clock of a paused virtual machine may stand still, so that it never notices the pause. */
const stoppedPpm = -999_000;

/**
 * Pauses a whole machine. Just before that, the primary may lose its standby, so that the pause
 * falls between the steps by which it goes on alone. The guard may be late after the pause.
 */
const pausedMachine: Plot = (desk, node) => {
  const {chance} = desk;
  const others = desk.nodes.filter((one) => one !== node);
  const other = others.length === 1 ? others[0]! : chance.pick(others);
  const none: Story = {now: []};
  const cut: Story = {now: links('cut', node), repair: links('heal', node)};
  const before = chance.pick([none, none, cut, cut, supply(desk, node), crash(desk, other)]);
  const leadMs = chance.pick([chance.between(0, 2_500), pause(desk)]);
  const during = chance.pick([none, none, cut, supply(desk, node), slowStorage(other)]);
  const lengthMs = chance.pick([chance.between(2_000, 20_000), takeoverMs + pause(desk)]);
  const clock = (ppm: number): Action[] => [{verb: 'clock', node, ppm}];
  const [stop, go] = chance.percent(50) ? [clock(stoppedPpm), clock(0)] : [[], []];
  const guard = (fault: 'pause' | 'resume'): Action => ({verb: 'guard', node, fault});
  const wake: Action = {verb: 'wake', node};
  const waking = chance.percent(50) ? [guard('pause'), wake, 1_500, guard('resume')] : [wake];
  const paused = [{verb: 'suspend', node} as const, ...stop, ...during.now, lengthMs, ...go];
  return {
    now: [...before.now, leadMs, ...paused, ...waking],
    repair: [...(before.repair ?? []), ...(during.repair ?? [])],
  };
};

const slowStorage = (node: string): Story => ({
  now: [{verb: 'storage', node, mode: 'slow'}],
  repair: [{verb: 'storage', node, mode: 'ok'}],
});

export function drawCopies(seed: number, options: {readonly nodes: number | null}): Schedule {
  const chance = new Chance(seed ^ 0xc091_0000);
  const hasPauses = seed >= firstPauseSeed && isCopySeed(seed);
  const hasRestores = seed >= firstRestoreSeed && seed < firstPauseSeed;
  const shape = hasPauses
    ? drawLeased(chance.fork(), seed)
    : drawShape(chance.fork(), options.nodes, hasRestores ? 'postgresql' : null);
  const nodes = nodesOf(shape);
  const desk: Desk = {chance, nodes, service: shape.services[0]!.name};
  const kinds = Array.from({length: chance.between(2, 5)}, () => chance.pick(plots));
  if (hasPauses) kinds.push(...kinds.map(() => pausedMachine), pausedMachine);
  if (hasRestores) kinds.push(restoredNode, restoredCluster, restoredCluster);
  const actions: TimedAction[] = nodes.map((node) => ({atMs: 0, action: {verb: 'boot', node}}));
  const repairs: Story['now'][] = [];
  let atMs = morningMs;
  const tell = (steps: Story['now']): void => {
    for (const step of steps) {
      if (typeof step === 'number') atMs += step;
      else actions.push({atMs, action: step});
    }
  };
  for (let left = chance.between(3, 8); left > 0; left -= 1) {
    if (chance.percent(35 * repairs.length)) {
      tell(repairs.splice(chance.between(0, repairs.length - 1), 1)[0]!);
    } else {
      const {now, repair} = chance.pick(kinds)(desk, chance.pick(nodes));
      tell(now);
      if (repair !== undefined) repairs.push(repair);
    }
    atMs += chance.percent(10) ? 45_000 : pause(desk);
  }
  // The newest copy may be on a node that the operator has taken out.
  if (kinds.includes(renumber)) {
    tell(edit(desk, nodes[0]!, {key: 'nodes', service: desk.service, to: nodes.join('+')}).now);
  }
  tell([{verb: 'repair-all'}]);
  return {seed, shape, actions, quietFromMs: atMs, endMs: atMs + quietMs};
}

function drawShape(chance: Chance, count: number | null, only: CopyKind | null): ClusterShape {
  const nodes = count ?? (chance.percent(25) ? 3 : 2);
  const proof = chance.pick<Partial<ClusterShape>>([
    {fence: 'off'},
    {fence: 'reboot'},
    {disks: 1},
    {disks: 1, watchdogMs: 5_000},
    {etcd: true},
    {etcd: true},
    nodes > 2 ? {quorum: 'stop'} : {disks: 1, fence: 'reboot'},
  ]);
  // A mirror goes on alone only with the proof of class `data`.
  const isFit = (kind: CopyKind): boolean => kind !== 'mirror' || (nodes === 2 && 'fence' in proof);
  const service = {
    ...defaultService,
    name: 'db',
    copies: only ?? chance.pick<CopyKind>([...copyKinds.filter(isFit), 'postgresql', 'postgresql']),
    serviceClass: proof.fence === undefined ? 'exclusive' : 'data',
    monitorMs: chance.pick([2_000, 10_000]),
  } as const;
  const dampingMs = chance.pick([0, 0, 30_000]);
  return {...defaultShape, nodes, links: 1, disks: 0, dampingMs, ...proof, services: [service]};
}

function drawLeased(chance: Chance, seed: number): ClusterShape {
  const medium = chance.pick<Partial<ClusterShape>>([
    {disks: 1},
    {disks: 1, bucket: 'conditional'},
    {etcd: true},
  ]);
  const service = {
    ...defaultService,
    name: 'db',
    copies: seed >= firstVolumeSeed ? 'mirror' : 'postgresql',
    serviceClass: 'exclusive',
    monitorMs: chance.pick([1_000, 2_000]),
  } as const;
  const hasStandbys = seed >= firstStandbysSeed && seed < firstVolumeSeed;
  const nodes = hasStandbys ? chance.pick([3, 3, 3, 4]) : 2;
  return {...defaultShape, nodes, links: 1, disks: 0, dampingMs: 0, ...medium, services: [service]};
}
