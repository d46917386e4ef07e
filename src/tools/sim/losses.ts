/**
 * Generates random runs in which the node that runs a service is lost, and stays lost for longer
 * than any takeover may take. The faults of the other runs mostly end sooner, or leave no node that
 * is entitled to take over, so they give rule L23 little to judge.
 *
 * Each run has one kind of proof, and often a lasting fault that must not prevent the takeover.
 * After the first loss is repaired, the node that has taken over is lost in its turn.
 */

import {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {defaultService, defaultShape, type ClusterShape, type ServiceShape} from './shape.ts';
import {nodesOf} from './swarm.ts';

/** By this time the service runs, and the nodes have verified their media. */
const settledMs = 32_000;
/** Longer than the worst case of any of these clusters. */
const lostMs = 65_000;
const quietMs = 30_000;

interface Setup {
  readonly cluster: Partial<ClusterShape>;
  readonly serviceClass: ServiceShape['serviceClass'];
}

/** A cluster without any proof comes first. Its takeover needs a confirmation or a shutdown. */
const setups: readonly Setup[] = [
  {cluster: {}, serviceClass: 'data'},
  {cluster: {}, serviceClass: 'none'},
  {cluster: {ping: true}, serviceClass: 'address'},
  {cluster: {disks: 1}, serviceClass: 'exclusive'},
  {cluster: {disks: 3}, serviceClass: 'exclusive'},
  {cluster: {disks: 1, lease: 'short'}, serviceClass: 'exclusive'},
  {cluster: {disks: 1, bucket: 'conditional'}, serviceClass: 'exclusive'},
  {cluster: {etcd: true}, serviceClass: 'exclusive'},
  {cluster: {nodes: 3, quorum: 'stop'}, serviceClass: 'exclusive'},
  {cluster: {disks: 1, watchdogMs: 5_000}, serviceClass: 'data'},
  {cluster: {etcd: true, watchdogMs: 5_000}, serviceClass: 'data'},
  {cluster: {fence: 'off'}, serviceClass: 'data'},
  {cluster: {disks: 1, fence: 'off'}, serviceClass: 'data'},
  {cluster: {disks: 1, fence: 'reboot'}, serviceClass: 'exclusive'},
];

/** What happens to the owner. A number is a pause, in ms. */
type Loss = (owner: string, heir: string) => readonly (Action | number)[];

const cutOff = (node: string): readonly Action[] => [
  {verb: 'cut', link: '*', from: node, to: '*'},
  {verb: 'cut', link: '*', from: '*', to: node},
  {verb: 'disk', node, disk: '*', mode: 'hang'},
  {verb: 'etcd', node, mode: 'hang'},
];

const reconnect = (node: string): readonly Action[] => [
  {verb: 'heal', link: '*', from: node, to: '*'},
  {verb: 'heal', link: '*', from: '*', to: node},
  {verb: 'disk', node, disk: '*', mode: 'ok'},
  {verb: 'etcd', node, mode: 'ok'},
];

const crash: Loss = (node) => [{verb: 'crash', node}];
const panic: Loss = (node) => [{verb: 'panic', node}];
const shutdown: Loss = (node) => [{verb: 'ha', node, command: 'shutdown'}];
const confirmed: Loss = (node, heir) => [
  {verb: 'crash', node},
  8_000,
  {verb: 'ha-all', node: heir, command: `confirm-dead ${node}`},
];

const losses: readonly Loss[] = [
  crash,
  crash,
  panic,
  panic,
  cutOff,
  (node) => [{verb: 'kill-daemon', node}],
  (node) => [{verb: 'pause', node}],
  shutdown,
  // Nobody can take over during this fault, so the suspended service must resume after it.
  (node, heir) => [
    ...cutOff(node),
    ...cutOff(heir),
    20_000,
    ...reconnect(node),
    ...reconnect(heir),
  ],
  // After a blackout, only the other node returns.
  (node, heir) => [
    {verb: 'crash', node},
    {verb: 'crash', node: heir},
    {verb: 'boot', node: heir},
    50_000,
  ],
];

/** Lasting faults that leave the heir entitled, unless its only proof depends on them. */
function drawNuisance(chance: Chance, shape: ClusterShape, heir: string): readonly Action[] {
  return chance.pick<readonly Action[]>([
    [],
    [],
    [{verb: 'unplug', node: heir, link: 'hb#2'}],
    [{verb: 'cut', link: 'hb#1', from: '*', to: '*'}],
    [{verb: 'disk', node: heir, disk: `hb#${shape.links + 2}`, mode: 'hang'}],
    [{verb: 'bmc', node: '*', mode: shape.disks > 0 ? 'hang' : 'ok'}],
    [{verb: 'etcd-members', state: 'new-leader'}],
    [
      {verb: 'kill-daemon', node: heir},
      {verb: 'start-daemon', node: heir},
    ],
    [{verb: 'date', node: heir, stepMs: -3_600_000}],
  ]);
}

export function drawLosses(seed: number, options: {readonly nodes: number | null}): Schedule {
  const chance = new Chance(seed ^ 0x1055_0000);
  // Consecutive seeds go through all set-ups, so that a short range of seeds tries every proof.
  const setup = setups[seed % setups.length]!;
  const shape = drawShape(chance.fork(), setup, options.nodes);
  const actions: TimedAction[] = nodesOf(shape).map((node) => ({
    atMs: 0,
    action: {verb: 'boot', node},
  }));
  let atMs = 0;
  const tell = (steps: ReturnType<Loss>): void => {
    for (const step of steps) {
      if (typeof step === 'number') atMs += step;
      else actions.push({atMs, action: step});
    }
  };
  const rounds = [
    ['node1', 'node2'],
    ['node2', 'node1'],
  ] as const;
  for (const [round, [owner, heir]] of rounds.entries()) {
    const loss = setup === setups[0] ? [confirmed, shutdown][round]! : chance.pick(losses);
    tell([settledMs, ...drawNuisance(chance, shape, heir), chance.between(0, 8_000)]);
    tell([...loss(owner, heir), lostMs, {verb: 'repair-all'}]);
  }
  return {seed, shape, actions, quietFromMs: atMs, endMs: atMs + quietMs};
}

function drawShape(chance: Chance, setup: Setup, count: number | null): ClusterShape {
  const {cluster, serviceClass} = setup;
  const nodes = count ?? cluster.nodes ?? (chance.percent(15) ? 3 : 2);
  const hasReplicas = ['exclusive', 'data'].includes(serviceClass) && chance.percent(30);
  const service: ServiceShape = {
    ...defaultService,
    serviceClass,
    ...(hasReplicas ? {copies: chance.pick(['postgresql', 'postgresql', 'script'] as const)} : {}),
    ...(!hasReplicas && chance.percent(50) ? {resources: 2, addresses: [1]} : {}),
  };
  return {...defaultShape, disks: 0, ...cluster, nodes, services: [service]};
}
