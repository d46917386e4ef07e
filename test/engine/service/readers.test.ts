/** `web` runs beside a standby of `db`. */

import {describe, expect, it} from 'vitest';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import type {ReadyWord} from '../../../src/base/common/readiness.ts';
import {plainPlacement} from '../../../src/config/options/placement.ts';
import type {Effect} from '../../../src/engine/index.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {resource} from '../resources/bench.ts';
import {clusterConfig, Desk, serviceConfig} from '../rig.ts';

const db = serviceName('db');
const parts = [
  resource('pg', {part: 'instance', standby: true}),
  resource('pg.primary', {part: 'primary'}),
];

class Scene {
  readonly desks: readonly Desk[];
  /** What runs, as `pg node1`. */
  readonly up = new Set<string>();
  /** What the check of an instance says, unless it is ready. */
  readonly words = new Map<string, ReadyWord>();
  /** Nodes on which the instance does not come up. */
  readonly broken = new Set<string>();
  readonly #moves: string[] = [];

  constructor(count: number, rule: 'hardStandby' | 'softStandby') {
    const nodes = ['node1', 'node2', 'node3'].slice(0, count).map(nodeName);
    const common = {nodes, monitorMs: 1_000, readyMs: 2_000, serviceClass: 'exclusive'} as const;
    const placement = {...plainPlacement, [rule]: [db]};
    const services = [
      serviceConfig({...common, name: db, resources: parts}),
      serviceConfig({...common, resources: [resource('ip')], placement}),
    ];
    const config = clusterConfig({change: {nodes, services}});
    this.desks = nodes.map((node) => Object.assign(new Desk(config, {node}), {ready: null}));
    this.live();
  }

  on(rid: string): readonly string[] {
    return this.desks.map(({engine}) => engine.node).filter((one) => this.up.has(`${rid} ${one}`));
  }

  /** Returns the starts and stops of `web`. */
  live(ms = 30_000): readonly string[] {
    for (let past = 0; past < ms; past += 100) {
      for (const desk of this.desks) desk.runUntil(desk.nowMs + 100);
      for (const desk of this.desks) for (const one of desk.effects.splice(0)) this.#do(desk, one);
    }
    return this.#moves.splice(0);
  }

  #do(desk: Desk, effect: Effect): void {
    const {node, byName} = desk.engine;
    if (effect.type === 'send') {
      const others = this.desks.filter((one) => one !== desk);
      for (const other of others) other.give({...effect, type: 'packet', from: '::1'});
    } else if (effect.type === 'probe') {
      const {resources} = byName.get(effect.service)!.config;
      const seen = resources.map(({rid}) => {
        const isUp = this.up.has(`${rid} ${node}`) && !(rid === 'pg' && this.broken.has(node));
        return {rid, state: isUp ? 'up' : 'down', verifiable: true, detail: ''} as const;
      });
      desk.give({...effect, type: 'probe-result', probe: mergeProbes(seen, resources)});
    } else if (effect.type === 'check-ready') {
      const checks = byName.get(effect.service)!.config.resources.map(({rid: about}) => {
        const own = this.broken.has(node) ? 'not-ready' : this.words.get(node);
        const word = (about === 'pg' ? own : undefined) ?? 'ready';
        return {about, word, detail: ''};
      });
      desk.give({type: 'ready-result', service: effect.service, checks});
    } else if (effect.type === 'run-plan') {
      const {id: plan, service, steps} = effect.plan;
      for (const {action, rid} of steps) {
        if (rid === 'ip') this.#moves.push(`${action} ${node}`);
        this.up[action === 'start' ? 'add' : 'delete'](`${rid} ${node}`);
      }
      const outcome = {kind: 'done', clean: true, detail: '', durationMs: 1} as const;
      desk.give({type: 'plan-result', plan, service, outcome});
    }
  }
}

describe.each(['hardStandby', 'softStandby'] as const)('with %s the service', (rule) => {
  it('runs beside the standby, and changes places with the primary', () => {
    const scene = new Scene(2, rule);
    expect([scene.on('pg.primary'), scene.on('ip')]).toEqual([['node1'], ['node2']]);
    scene.desks[0]!.command({verb: 'switch', service: db, to: null});
    expect(scene.live()).toEqual(['stop node2', 'start node1']);
    expect(scene.on('pg.primary')).toEqual(['node2']);
  });

  it('leaves an instance that has died for another standby', () => {
    const scene = new Scene(3, rule);
    scene.broken.add('node2');
    expect(scene.live()).toEqual(['stop node2', 'start node3']);
    scene.broken.clear();
    expect(scene.live()).toEqual([]);
  });

  it('stays through a lag and a short fault, but not through a long one', () => {
    const scene = new Scene(3, rule);
    scene.words.set('node2', 'unknown');
    expect(scene.live(scene.desks[0]!.engine.config.timing.deadMs + 2_000)).toEqual([]);
    scene.words.set('node2', 'behind');
    expect(scene.live()).toEqual([]);
    scene.words.set('node2', 'not-ready');
    expect(scene.live()).toEqual(['stop node2', 'start node3']);
  });
});

it.each([
  ['hardStandby', ['stop node2'], ['start node2']],
  ['softStandby', ['stop node2', 'start node1'], ['stop node1', 'start node2']],
] as const)('with %s and no standby left, it does %j, and then %j', (rule, without, again) => {
  const scene = new Scene(2, rule);
  scene.broken.add('node2');
  expect(scene.live()).toEqual(without);
  scene.words.set('node2', 'behind');
  scene.broken.clear();
  expect(scene.live()).toEqual([]);
  scene.words.clear();
  expect(scene.live()).toEqual(again);
});
