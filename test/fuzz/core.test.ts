/**
 * What throws in the deciding core ends a daemon. So nothing that the shell may ever tell it does:
 * answers that come twice, never, late or to questions of before a reload, names that nobody has,
 * all of it between frames, stalls and orders.
 */

import fc from 'fast-check';
import {describe, expect, it} from 'vitest';
import type {ClusterConfig, ServiceConfig} from '../../src/config/types.ts';
import type {Command, Scope} from '../../src/state/commands.ts';
import type {Effect} from '../../src/state/effects.ts';
import type {Input} from '../../src/state/inputs.ts';
import {newsKinds, type GuardReport} from '../../src/guard/types.ts';
import {diskId, linkId, nodeName, resourceId, serviceName} from '../../src/base/common/ids.ts';
import {
  clusterConfig,
  Desk,
  freeze,
  link,
  node1,
  node2,
  serviceConfig,
  whyRefused,
} from '../engine/rig.ts';
import {play} from './play.ts';
import {readyWords} from '../../src/base/common/readiness.ts';

const [web, db] = [serviceName('web'), serviceName('db')];
const services = [web, db, serviceName('gone')];
const nodes = [node1, node2, nodeName('node3')];
const place = {file: 'cluster.conf', line: 1};

const service = (name: typeof web, change: Partial<ServiceConfig>): ServiceConfig =>
  serviceConfig({name, ...change});
const watchdog = {
  mode: 'automatic',
  device: '/dev/watchdog',
  timeoutMs: 5_000,
  assume: 'nothing',
  selfFence: 'exit',
  place,
} as const;

/** What a reload changes between: with a disk and without, with a service more or less. */
const configs: readonly ClusterConfig[] = [
  clusterConfig({
    disk: true,
    change: {
      services: [service(web, {serviceClass: 'data'}), service(db, {serviceClass: 'exclusive'})],
      watchdogs: new Map([[node1, watchdog]]),
    },
  }),
  clusterConfig({change: {services: [service(web, {restarts: 2}), service(db, {nodes: [node1]})]}}),
  clusterConfig({change: {services: [service(web, {serviceClass: 'address'})], links: []}}),
  clusterConfig({disk: true, change: {services: [service(db, {orchestrate: 'start'})]}}),
];

/** One thing that happens: which, and what it draws its details from. */
interface Event {
  readonly kind: keyof typeof kinds;
  readonly draw: number;
  readonly afterMs: number;
}

interface Scene {
  readonly desk: Desk;
  readonly peer: Desk;
  /** Effects that want an answer, given or not. */
  readonly asked: Effect[];
  readonly answered: Map<number, number>;
  commands: number;
}

const pick = <Value>(list: readonly Value[], draw: number): Value => list[draw % list.length]!;

function commandOf(draw: number): Command {
  const [name, node] = [pick(services, draw), pick(nodes, draw >> 2)];
  const scopes: readonly Scope[] = [
    {kind: 'service', service: name},
    {kind: 'node'},
    {kind: 'cluster'},
  ];
  const scope = pick(scopes, draw >> 4);
  const all: readonly Command[] = [
    {verb: 'start', service: name},
    {verb: 'start', service: name, force: true},
    {verb: 'stop', service: name},
    {verb: 'restart', service: name},
    {verb: 'switch', service: name, to: draw % 2 === 0 ? null : node},
    {verb: 'takeover', service: name},
    {verb: 'freeze', scope, freeze},
    {verb: 'unfreeze', scope},
    {verb: 'unfreeze', scope: {kind: 'service', service: name}},
    {verb: 'freeze-stop', service: name, freeze},
    {verb: 'freeze-start', service: name, freeze},
    {verb: 'clear', service: name, confirmStopped: draw % 2 === 0},
    {verb: 'declare', service: name, running: draw % 2 === 0},
    {verb: 'drain', freeze},
    {verb: 'undrain'},
    {verb: 'confirm-dead', node},
    {verb: 'fence', node},
    {verb: 'probe', service: name},
    {verb: 'vouch', service: name, node, writes: draw % 2 === 0},
    {verb: 'shutdown', keep: draw % 3 === 0, keepMs: 60_000},
  ];
  return pick(all, draw >> 6);
}

const states = ['up', 'down', 'unknown'] as const;
const seen = (draw: number) => {
  const state = pick(states, draw);
  const resources = [{rid: resourceId('script'), state, verifiable: true, detail: 'as told'}];
  return {state, partial: draw % 5 === 0, verifiable: draw % 7 !== 0, resources};
};

function answerOf(effect: Effect, draw: number): Input | null {
  switch (effect.type) {
    case 'run-plan': {
      const kind = pick(['done', 'done', 'failed', 'unknown'] as const, draw);
      const outcome = {kind, clean: draw % 3 !== 0, detail: 'as told', durationMs: 1};
      return {type: 'plan-result', plan: effect.plan.id, service: effect.plan.service, outcome};
    }
    case 'probe':
      return {type: 'probe-result', service: effect.service, probe: seen(draw)};
    case 'check-ready': {
      const check = {about: 'script', word: pick(readyWords, draw), detail: 'as told'};
      return {type: 'ready-result', service: effect.service, checks: draw % 9 === 0 ? [] : [check]};
    }
    case 'fence':
    case 'fence-word': {
      if (effect.type === 'fence' && effect.rechecks !== undefined && draw % 3 > 0) {
        return {type: 'fence-ready', node: effect.node, attempt: effect.attempt, level: 1};
      }
      const report = {off: draw % 2 === 0, level: null, detail: 'as told', durationMs: 1};
      return {type: 'fence-result', node: effect.node, attempt: effect.attempt, report};
    }
    case 'look-power': {
      const state = pick(['on', 'off', 'unknown'] as const, draw);
      return {type: 'power', node: effect.node, attempt: effect.attempt, state};
    }
    case 'drain':
      return {type: 'drained'};
    case 'arm-watchdog':
      return draw % 2 === 0
        ? {type: 'watchdog', report: {state: 'failed', detail: 'as told'}}
        : {
            type: 'watchdog',
            report: {
              state: 'armed',
              timeoutMs: 5_000,
              identity: 'x',
              mayRelease: draw % 3 === 0,
              proof: 'P3',
              detail: 'as told',
            },
          };
    case 'feed-watchdog':
      return {type: 'watchdog', report: {state: 'fed', atMs: draw}};
    case 'release-watchdog':
      return {type: 'watchdog', report: {state: 'released'}};
    default:
      return null;
  }
}

const kinds = {
  tick: (): Input => ({type: 'tick'}),
  answer: ({asked}: Scene, draw: number) => {
    const effect = asked.at(-1 - (draw % Math.min(asked.length, 9)));
    return effect === undefined ? null : answerOf(effect, draw >> 3);
  },
  command: (scene: Scene, draw: number): Input => {
    scene.commands += 1;
    return {type: 'command', id: scene.commands, command: commandOf(draw), actor: 'root'};
  },
  hear: ({desk, peer}: Scene, draw: number) => {
    peer.runUntil(Math.max(peer.nowMs, desk.nowMs));
    const said = peer.effects
      .splice(0)
      .findLast(({type}) => type === 'send' || type === 'write-slot');
    if (said?.type === 'send') {
      const {link: on, bytes} = said;
      return {type: 'packet', link: on, bytes, from: '::1'};
    }
    if (said?.type !== 'write-slot') return null;
    const {disk, bytes} = said;
    return {type: 'slot', disk, node: pick([node2, node2, nodes[2]!], draw), bytes};
  },
  beLost: (_scene: Scene, draw: number): Input => {
    const fault = draw % 2 === 0 ? null : 'no carrier';
    const [id, disk] = [pick([link, linkId('hb#9')], draw >> 1), diskId('hb#2')];
    if (draw % 3 === 0) return {type: 'link-state', link: id, fault};
    const action = pick(['read', 'write'] as const, draw >> 3);
    return {type: 'disk-state', disk, action, issuedMs: draw, fault};
  },
  fail: (_scene: Scene, draw: number): Input => ({
    type: 'storage-state',
    failed: draw % 2 === 0,
    detail: 'no space',
  }),
  leftover: (_scene: Scene, draw: number): Input => ({
    type: 'leftover',
    service: pick(services, draw),
    state: pick(['gone', 'ended', 'lingers'] as const, draw >> 2),
    detail: 'as told',
  }),
  guard: (_scene: Scene, draw: number): Input => {
    const name = pick(services, draw);
    const found = [
      {
        service: name,
        endMs: draw >> 4,
        isDoomed: draw % 5 === 0,
        ...(draw % 10 === 0 && {isSuspended: true as const}),
      },
    ];
    const news = {service: name, kind: pick(newsKinds, draw >> 2), remains: [], lateMs: 0};
    const reports: readonly GuardReport[] = [
      {kind: 'holding', pid: draw, resetFault: null, found: []},
      {kind: 'holding', pid: draw, resetFault: 'not root', found},
      {kind: 'failed', detail: 'as told'},
      {
        kind: 'kill-targets',
        service: name,
        loose: draw % 2 === 0 ? [] : ['script'],
        removed: draw % 3 === 0 ? ['script'] : [],
        canSuspend: draw % 4 === 0,
      },
      {kind: 'news', news},
      {kind: 'news', news, date: '2026-01-01T00:00:00Z'},
    ];
    return {type: 'guard', report: pick(reports, draw >> 6)};
  },
  reload: ({desk}: Scene, draw: number) => {
    const config = pick(configs, draw);
    return whyRefused(desk.engine, config) === null ? {type: 'reload', config} : null;
  },
} satisfies Record<string, (scene: Scene, draw: number) => Input | null>;

const event: fc.Arbitrary<Event> = fc.record({
  kind: fc.oneof(
    {arbitrary: fc.constantFrom<Event['kind']>('tick', 'answer', 'hear'), weight: 8},
    {arbitrary: fc.constantFrom<Event['kind']>('command', 'command', 'guard'), weight: 5},
    fc.constantFrom<Event['kind']>('beLost', 'fail', 'leftover', 'reload'),
  ),
  draw: fc.nat(1 << 20),
  afterMs: fc.constantFrom(0, 1, 50, 400, 1_000, 4_000, 70_000),
});

function happen(scene: Scene, {kind, draw, afterMs}: Event): void {
  const {desk, asked, answered} = scene;
  // A daemon on time, but for those that stand still.
  if (draw % 8 === 0) desk.nowMs += afterMs;
  else desk.runUntil(desk.nowMs + afterMs);
  const input = kinds[kind](scene, draw);
  if (input !== null) desk.give(input);
  for (const effect of desk.effects.splice(0)) {
    if (answerOf(effect, 0) !== null) asked.push(effect);
    if (effect.type === 'reply') answered.set(effect.id, (answered.get(effect.id) ?? 0) + 1);
  }
}

describe('the deciding core', () => {
  it('does not wake for the deadline of a watchdog that is no longer configured', () => {
    const desk = new Desk(configs[1]!);
    desk.engine.watchdog.leaseEndsMs = desk.nowMs + 100;
    desk.runUntil(desk.nowMs + 200);
    expect(desk.engine.dueMs).toBeGreaterThan(desk.nowMs);
  });

  it('takes whatever the shell may tell it, and answers no order twice', () => {
    const events = fc.array(event, {minLength: 10, maxLength: 120});
    play(fc.tuple(fc.nat(configs.length - 1), events), ([first, list]) => {
      const config = configs[first]!;
      const [desk, peer] = [new Desk(config), new Desk(config, {node: node2})];
      const here: Scene = {desk, peer, asked: [], answered: new Map(), commands: 0};
      for (const one of list) happen(here, one);
      expect([...here.answered].filter(([, times]) => times > 1)).toEqual([]);
    });
  });
});
