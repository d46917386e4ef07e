/**
 * Rare random faults. This file uses a separate random generator, so that editing it does not
 * change the runs that have no rare faults.
 */

import type {Chance} from '../../base/common/chance.ts';
import {during, serviceOf, someTime, type Draw, type FaultKind} from './faults.ts';
import {skewKinds} from './skew.ts';
import type {TimedAction} from './schedule.ts';
import type {ClusterShape} from './shape.ts';

const yearMs = 86_400_000 * 365;

/** F04: the whole machine is suspended, including its watchdog. */
const suspend: FaultKind = (draw) => {
  const {watchdogMs = 0, virtual} = draw.shape;
  // Do not suspend a physical machine that has a watchdog. This fault freezes the watchdog too, but
  // a real hardware watchdog would keep running.
  if (watchdogMs > 0 && virtual !== true) return [];
  const node = draw.chance.pick(draw.nodes);
  return during(draw, someTime(draw), [
    {verb: 'suspend', node},
    {verb: 'wake', node},
  ]);
};

/**
 * F05: a node's clock runs faster or slower, within the drift that inequality I5 in
 * docs/reference/rules.md allows. The node's wall clock also jumps.
 */
const clock: FaultKind = (draw) => {
  const {chance, atMs} = draw;
  const node = chance.pick(draw.nodes);
  const ppm = chance.between(-500, 500);
  const stepMs = chance.pick([-1, 1]) * chance.pick([1_000, 3_600_000, yearMs]);
  return [
    {atMs, action: {verb: 'clock', node, ppm}},
    {atMs, action: {verb: 'date', node, stepMs}},
  ];
};

/** F09: a link that fails and recovers again and again. */
const flap: FaultKind = (draw) => {
  const {chance, shape, atMs, deadMs} = draw;
  const link = chance.percent(50) ? '*' : `hb#${chance.between(1, shape.links)}`;
  const periodMs = Math.round(deadMs * chance.pick([0.02, 0.2, 0.9, 1.1, 2, 4]));
  const times = Math.min(20, Math.ceil((12 * deadMs) / periodMs));
  return Array.from({length: times}, (_, index) =>
    during({...draw, atMs: atMs + index * periodMs}, periodMs / 2, [
      {verb: 'cut', link, from: '*', to: '*'},
      {verb: 'heal', link, from: '*', to: '*'},
    ]),
  ).flat();
};

/**
 * F11, F40: the state directory of a node is damaged or replaced by an older copy. In half of the
 * cases, the node's date is also set back by a year.
 */
const state: FaultKind = (draw) => {
  const {chance, atMs} = draw;
  const node = chance.pick(draw.nodes);
  const backMs = chance.percent(50) ? chance.between(1_000, 120_000) : null;
  const downMs = 1_000 + chance.between(0, 20_000);
  const isBehind = downMs % 2 === 0;
  return [
    {atMs, action: {verb: 'crash', node}},
    ...(isBehind ? [{atMs, action: {verb: 'date', node, stepMs: -yearMs}} as const] : []),
    {
      atMs: atMs + 500,
      action:
        backMs === null ? {verb: 'state-tear', node} : {verb: 'state-back', node, ageMs: backMs},
    },
    {atMs: atMs + downMs, action: {verb: 'boot', node}},
  ];
};

/**
 * Fault F18 gives one node a different configuration from the other nodes. These are the kinds of
 * difference that a random run chooses from. The service class is left out, because the check of
 * rule S1 (a service is not active on two nodes at once) depends on the class, and needs it to be
 * the same on all nodes.
 */
const skewsDrawn = skewKinds.filter((kind) => kind !== 'class');

const skew: FaultKind = (draw) => {
  const node = draw.chance.pick(draw.nodes);
  return during(draw, someTime(draw) * 2, [
    {verb: 'skew', node, kind: draw.chance.pick(skewsDrawn)},
    {verb: 'unskew', node},
  ]);
};

/** F28: a node is upgraded, and perhaps downgraded again. */
const version: FaultKind = (draw) => {
  const node = draw.chance.pick(draw.nodes);
  return during(draw, someTime(draw) * 4, [
    {verb: 'speaks', node, version: draw.chance.pick(['newer', 'newer', 'unreadable'] as const)},
    {verb: 'speaks', node, version: 'same'},
  ]);
};

/**
 * A node loses the disk reservation of a running service, as if another node had taken it or an
 * operator had cleared it by mistake.
 */
const reservation: FaultKind = (draw) => {
  const {name: service, probe} = serviceOf(draw);
  if (!probe) return [];
  const node = draw.chance.pick(draw.nodes);
  return during(draw, someTime(draw), [
    {verb: 'probe-answers', node, service, mode: 'lost'},
    {verb: 'probe-answers', node, service, mode: 'ok'},
  ]);
};

/** F16: somebody starts a service by hand, so that it runs twice. */
const appear: FaultKind = (draw) => {
  const service = draw.shape.services.find((one) => one.probe && one.monitorMs > 0);
  if (service === undefined) return [];
  const node = draw.chance.pick(draw.nodes);
  const {atMs} = draw;
  return [
    {atMs, action: {verb: 'kill-daemon', node}},
    {atMs: atMs + 100, action: {verb: 'appear', node, service: service.name}},
    {atMs: atMs + 200 + someTime(draw), action: {verb: 'start-daemon', node}},
  ];
};

/**
 * An operator moves a frozen service manually, and then unfreezes it on one node after the other.
 */
const moveByHand: FaultKind = (draw) => {
  const {chance, atMs} = draw;
  // Pick a service that is probed regularly, because the fault below starts it manually on the node
  // `to`. If that node is off at the time of the freeze, only a regular probe lets its daemon
  // notice that the service runs there.
  const service = draw.shape.services.find((one) => one.probe && one.monitorMs > 0);
  if (service === undefined) return [];
  const {name, nodes} = service;
  const what = chance.pick([name, '--node', '--all']);
  const to = chance.pick(nodes.length === 0 ? draw.nodes : nodes.map((one) => `node${one}`));
  const ha = (node: string, command: string, whenMs: number): TimedAction => ({
    atMs: whenMs,
    action: {verb: 'ha', node, command},
  });
  const movedMs = atMs + 1_000 + chance.between(0, 60_000);
  const others = draw.nodes.filter((node) => node !== to);
  return [
    ...draw.nodes.map((node) => ha(node, `freeze ${what}`, atMs)),
    ...others.map((node) => ({atMs: movedMs, action: {verb: 'die', node, service: name} as const})),
    {atMs: movedMs, action: {verb: 'appear', node: to, service: name}},
    ...draw.nodes.map((node) => {
      const gapMs = chance.pick([0, 5, 30, 1_000, 90_000]);
      return ha(node, `unfreeze ${what}`, movedMs + 1 + chance.between(0, gapMs));
    }),
  ];
};

const kinds = [suspend, clock, flap, state, skew, version, reservation, appear, moveByHand];

/** Picks one or two kinds of rare fault, and generates one to four faults of these kinds. */
export function drawRare(
  chance: Chance,
  shape: ClusterShape,
  give: (chance: Chance) => Draw,
): ReturnType<FaultKind> {
  const chosen = [chance.pick(kinds), chance.pick(kinds)];
  const count = chance.between(1, 4);
  return Array.from({length: count}, () => {
    const draw = {...give(chance.fork()), shape};
    return chance.pick(chosen)(draw);
  }).flat();
}
