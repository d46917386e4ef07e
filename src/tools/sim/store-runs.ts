/**
 * Generates random runs in which the disk, the bucket or the witness misbehaves, mostly around a
 * partition. Two faults are left out, because no node can detect them (docs/safety.md): replication
 * whose lag could not be observed before the partition, and a restore with the same identifier that
 * is as new as everything the nodes have seen.
 */

import {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import type {StoreMode} from './store-faults.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {defaultService, defaultShape, type ClusterShape, type ServiceShape} from './shape.ts';
import {calmOf, nodesOf} from './swarm.ts';

/** These runs have seeds of their own: the first of them, and the first one after them. */
const [firstSeed, endSeed] = [7_000_000, 8_000_000];

export const isStoreSeed = (seed: number): boolean => seed >= firstSeed && seed < endSeed;

/** A number is a pause, in ms. */
type Steps = readonly (Action | number)[];

interface Setting {
  readonly chance: Chance;
  readonly shape: ClusterShape;
  readonly nodes: readonly string[];
  /** The medium that misbehaves: the name of a disk or bucket, or `etcd`. */
  readonly medium: string;
}

/** By this time the service runs on node1, and its replicas are complete. */
const morningMs = 25_000;
/** By this time another node has taken over from a node that is cut off. */
const takeoverMs = 25_000;
/** Before the lease ends, during the suspension, and after a takeover. */
const pausesMs = [200, 2_000, 5_000, 8_000, 12_000, 20_000];
const settleMs = 25_000;
const owner = 'node1';

export function drawStoreRun(seed: number, options: {readonly nodes: number | null}): Schedule {
  const chance = new Chance(seed ^ 0x3ed1_0000);
  const story = stories[seed % stories.length]!;
  const shape = drawShape(chance.fork(), options.nodes, story === lateWrite ? 70 : 20);
  const nodes = nodesOf(shape);
  const media = [...(shape.disks > 0 ? ['hb#2'] : []), ...(shape.etcd ? ['etcd'] : [])];
  const setting = {chance, shape, nodes, medium: chance.pick(media)};
  const faults = timed(0, story(setting));
  const calm = calmOf(faults.atMs, nodes, null);
  const after = timed(calm.at(-1)!.atMs + 5_000, aftercare(setting, faults.actions));
  const actions = [...faults.actions, ...calm, ...after.actions];
  return {seed, shape, actions, quietFromMs: faults.atMs, endMs: after.atMs + settleMs};
}

function timed(fromMs: number, steps: Steps): {actions: TimedAction[]; atMs: number} {
  const actions: TimedAction[] = [];
  let atMs = fromMs;
  for (const step of steps) {
    if (typeof step === 'number') atMs += step;
    else actions.push({atMs, action: step});
  }
  return {actions, atMs};
}

/**
 * What the manual tells the operator to do after the repair. A node distrusts a medium for five
 * minutes after a stale read, and a store without preconditions for a minute after a timeout. Most
 * runs restart the daemons to save that time.
 */
function aftercare({chance, shape, nodes, medium}: Setting, faults: readonly TimedAction[]): Steps {
  // A repeated write that replaces a newer one looks like a stale read.
  const isConditional = medium === 'etcd' || shape.bucket === 'conditional';
  const modes = isConditional ? ['stale'] : ['stale', 'duplicate'];
  const wasStale = faults.some(
    ({action}) => action.verb === 'medium' && modes.includes(action.mode),
  );
  if (!wasStale) return shape.bucket === 'unconditional' ? [30_000] : [];
  return chance.percent(20) ? [300_000] : nodes.flatMap((node) => [...restartDaemon(node), 3_000]);
}

function drawShape(chance: Chance, count: number | null, fencedPercent: number): ClusterShape {
  const nodes = count ?? (chance.percent(25) ? 3 : 2);
  const media = chance.pick<Partial<ClusterShape>>([
    ...repeat(3, {disks: 1}),
    ...repeat(3, {disks: 1, bucket: 'conditional'} as const),
    {disks: 1, bucket: 'unconditional'},
    ...repeat(3, {etcd: true} as const),
    {disks: 1, etcd: true},
  ]);
  const proof = chance.percent(fencedPercent)
    ? {fence: chance.pick(['off', 'reboot'] as const)}
    : chance.pick([{}, {}, {}, {watchdogMs: 5_000}]);
  const lease = chance.percent(50) && {
    lease: 'short' as const,
    deadMs: chance.pick([2_750, 5_000]),
  };
  const service: ServiceShape = {
    ...defaultService,
    serviceClass: Object.keys(proof).length > 0 && chance.percent(75) ? 'data' : 'exclusive',
    monitorMs: chance.pick([2_000, 10_000]),
    ...chance.pick<Partial<ServiceShape>>([
      {},
      {resources: 2, addresses: [1]},
      {name: 'db', copies: 'postgresql'},
    ]),
  };
  const common = {nodes, links: 1, disks: 0, dampingMs: 0, services: [service]};
  return {...defaultShape, ...common, ...media, ...proof, ...lease};
}

const repeat = <Item>(count: number, item: Item): Item[] => Array.from({length: count}, () => item);

const pause = ({chance}: Setting): number => chance.pick(pausesMs) + chance.between(0, 1_000);

const morning = ({chance, nodes}: Setting): Steps => [
  ...nodes.map((node): Action => ({verb: 'boot', node})),
  morningMs + chance.between(0, 5_000),
];

const links = (verb: 'cut' | 'heal', node: string): Steps => [
  {verb, link: '*', from: node, to: '*'},
  {verb, link: '*', from: '*', to: node},
];

const paths = (node: string, mode: 'ok' | 'hang'): Steps => [
  {verb: 'disk', node, disk: '*', mode},
  {verb: 'etcd', node, mode},
];

const isolate = (node: string): Steps => [...links('cut', node), ...paths(node, 'hang')];

const restartDaemon = (node: string): Steps => [
  {verb: 'kill-daemon', node},
  200,
  {verb: 'start-daemon', node},
];

const reboot = (node: string): Steps => [{verb: 'crash', node}, 500, {verb: 'boot', node}];

function fault({medium}: Setting, node: string, mode: StoreMode, ms = 0): Action {
  return {verb: 'medium', medium, node, mode, ms};
}

/** A fault in the way that the medium treats the requests of one node, or of all. */
function requestFault(setting: Setting, node: string): Action {
  const {chance} = setting;
  const timeMs = chance.pick([300, 1_500, 4_000, 10_000, 30_000]);
  const [mode, ms] = chance.pick<readonly [StoreMode, number]>([
    ['discard', 0],
    ['gateway', 0],
    ['redirect', 0],
    ['stale', timeMs],
    ['delay', timeMs],
    ['duplicate', timeMs],
    ['throttle', chance.pick([1_000, 1_000, 5_000])],
  ]);
  return fault(setting, node, mode, ms);
}

/** The node gets a replica that lags. */
function lag(setting: Setting, node: string): Action {
  return fault(setting, node, 'lag', setting.chance.pick([200, 200, 1_500, 8_000]));
}

/** Something else that happens during a partition, or nothing. */
function complication(setting: Setting): Steps {
  const {chance, nodes} = setting;
  const node = chance.pick(nodes);
  return chance.pick<Steps>([
    [],
    [],
    restartDaemon(node),
    reboot(node),
    [{verb: 'crash', node}],
    [{verb: 'daemon-reload', node}],
  ]);
}

/** Only the medium fails. The nodes reach each other, so the service must keep running. */
function storeAlone(setting: Setting): Steps {
  const {chance, nodes, medium} = setting;
  const one = (): Steps => {
    const node = chance.pick([...nodes, '*']);
    const identifier = chance.pick(['same', 'other'] as const);
    const action = chance.pick<Action>([
      ...repeat(4, requestFault(setting, node)),
      fault(setting, chance.pick(nodes), 'lag', chance.pick([200, 2_000, 8_000])),
      fault(setting, chance.pick(nodes), 'split'),
      {verb: 'replace', medium, identifier, ageMs: chance.pick([null, 15_000])},
    ]);
    const end = chance.percent(50) ? [fault(setting, '*', 'ok'), pause(setting)] : [];
    return [action, pause(setting), pause(setting), ...end];
  };
  return [...morning(setting), ...Array.from({length: chance.between(1, 3)}, one).flat()];
}

/** The medium fails or is replaced shortly before or after a node's links fail. */
function partition(setting: Setting): Steps {
  const {chance, nodes} = setting;
  const cut = chance.percent(80) ? owner : chance.pick(nodes);
  const gapMs = chance.pick([0, 0, chance.between(0, 3_000), pause(setting)]);
  const begin = chance.percent(80)
    ? requestFault(setting, chance.pick([cut, cut, cut, '*', chance.pick(nodes)]))
    : restore(setting, gapMs);
  return [
    ...morning(setting),
    ...(begin.verb === 'replace' ? afterBackup(setting) : []),
    ...(chance.percent(70)
      ? [begin, gapMs, ...links('cut', cut)]
      : [...links('cut', cut), gapMs, begin]),
    pause(setting),
    ...(chance.percent(25) ? paths(cut, 'hang') : []),
    ...complication(setting),
    takeoverMs,
    ...chance.pick<Steps>([[], [fault(setting, '*', 'ok'), ...paths(cut, 'ok'), pause(setting)]]),
  ];
}

/** The medium is replicated between two sites, and the line between the sites fails. */
function twoSites(setting: Setting): Steps {
  const {chance, nodes} = setting;
  const remote = chance.pick([owner, owner, chance.pick(nodes)]);
  const beginning = chance.percent(50)
    ? [lag(setting, remote), ...morning(setting)]
    : [...morning(setting), lag(setting, remote), morningMs];
  // Neither a restart nor a replication that has caught up makes the medium trustworthy again.
  const meanwhile = chance.pick<Steps>([
    [],
    [fault(setting, remote, 'lag', 0), pause(setting)],
    [fault(setting, remote, 'lag', 0), ...nodes.flatMap(restartDaemon), pause(setting)],
    [...reboot(nodes.at(-1)!), morningMs],
  ]);
  return [
    ...beginning,
    ...meanwhile,
    fault(setting, remote, 'split'),
    ...links('cut', remote),
    pause(setting),
    ...complication(setting),
    takeoverMs,
  ];
}

/**
 * Replaces the medium after a node has been cut off for `cutMs`. A backup with the same identifier
 * is older than the daemon restart that `afterBackup` causes, which every node has seen.
 */
function restore({chance, medium}: Setting, cutMs: number): Action {
  const identifier = chance.pick(['same', 'other'] as const);
  const ageMs = chance.pick([null, cutMs + (identifier === 'same' ? seenMs + 1_000 : 0)]);
  return {verb: 'replace', medium, identifier, ageMs};
}

const seenMs = 15_000;
const afterBackup = ({nodes}: Setting): Steps => [...restartDaemon(nodes.at(-1)!), seenMs];

/** The owner is cut off and suspends its service. The evidence of the takeover is then lost. */
function restoreInSuspension(setting: Setting): Steps {
  const {chance, nodes} = setting;
  const others = nodes.slice(1);
  const cutMs = chance.pick([takeoverMs, takeoverMs, pause(setting)]);
  const crashes = others.map((node): Action => ({verb: 'crash', node}));
  const oldState = others.flatMap((node): Steps => [
    {verb: 'state-back', node, ageMs: cutMs + 2_000},
    {verb: 'boot', node},
  ]);
  const reloads = nodes.map((node): Action => ({verb: 'daemon-reload', node}));
  const lostMedium = [
    ...chance.pick([[], [], crashes]),
    restore(setting, cutMs),
    ...paths(owner, 'ok'),
    pause(setting),
    ...chance.pick([[], reloads, reloads, nodes.flatMap(restartDaemon)]),
  ];
  const lostState = [...crashes, ...oldState, pause(setting), ...links('heal', owner)];
  return [
    ...morning(setting),
    ...afterBackup(setting),
    ...isolate(owner),
    cutMs,
    ...(chance.percent(80) ? lostMedium : lostState),
    takeoverMs,
  ];
}

/** The last node is cut off, and the others are then lost together with the medium. */
function lostRoom(setting: Setting): Steps {
  const {chance, nodes} = setting;
  const [lost, left] = [nodes.slice(0, -1), nodes.at(-1)!];
  const confirm = lost.map((node): Action => ({
    verb: 'ha',
    node: left,
    command: `confirm-dead ${node}`,
  }));
  return [
    ...morning(setting),
    ...afterBackup(setting),
    ...isolate(left),
    takeoverMs,
    ...lost.map((node): Action => ({verb: 'crash', node})),
    restore(setting, takeoverMs),
    ...links('heal', left),
    ...paths(left, 'ok'),
    pause(setting),
    ...chance.pick<Steps>([[], [{verb: 'daemon-reload', node: left}], restartDaemon(left)]),
    pause(setting),
    ...(chance.percent(70) ? confirm : []),
    takeoverMs,
  ];
}

/** The daemon and the guard of the owner are killed during a partition, and start again at once. */
function restartInPartition(setting: Setting): Steps {
  const {chance} = setting;
  const media = chance.pick([paths(owner, 'hang'), [fault(setting, owner, 'gateway')]]);
  return [
    ...morning(setting),
    ...links('cut', owner),
    ...media,
    chance.pick([0, chance.between(0, 1_000), chance.between(0, 8_000)]),
    {verb: 'guard', node: owner, fault: 'kill'},
    {verb: 'kill-daemon', node: owner},
    chance.pick([0, 100, 500]),
    {verb: 'start-daemon', node: owner},
    takeoverMs,
  ];
}

/** A write of the owner is still on its way when the owner loses power, and arrives later. */
function lateWrite(setting: Setting): Steps {
  const {chance} = setting;
  const lateMs = chance.pick([8_000, 15_000, 22_000, 30_000]);
  const confirm = {verb: 'ha', node: 'node2', command: `confirm-dead ${owner}`} as const;
  return [
    ...morning(setting),
    fault(setting, owner, chance.pick(['delay', 'delay', 'duplicate']), lateMs),
    chance.between(1_000, 6_000),
    {verb: chance.pick(['crash', 'crash', 'panic']), node: owner},
    fault(setting, owner, 'ok'),
    6_000,
    ...chance.pick<Steps>([[], [], [confirm], restartDaemon('node2')]),
    lateMs + 10_000,
  ];
}

const stories: readonly ((setting: Setting) => Steps)[] = [
  storeAlone,
  partition,
  twoSites,
  restoreInSuspension,
  lateWrite,
  partition,
  restartInPartition,
  restoreInSuspension,
  lostRoom,
];
