/** Three engines with a promotable resource: who is promoted, and what the drivers are told. */

import {expect, it} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import type {Roles} from '../../../src/replica/roles.ts';
import type {Effect} from '../../../src/engine/index.ts';
import {rehearse} from '../../../src/engine/rehearse.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {clusterConfig, Desk, serviceConfig, web} from '../rig.ts';
import {part, resource} from './bench.ts';

const nodes = ['node1', 'node2', 'node3'].map(nodeName);
const resources = [
  resource('db', {part: 'instance', standby: true}),
  resource('db.primary', {part: 'primary'}),
];
// Without a monitor, only an event leads to a probe.
const config = clusterConfig({
  change: {
    nodes,
    services: [serviceConfig({nodes, resources, monitorMs: 0, serviceClass: 'exclusive'})],
  },
});

function deskOf(options: ConstructorParameters<typeof Desk>[1]): Desk {
  return Object.assign(new Desk(config, options), {ready: null});
}

class Trio {
  readonly desks = nodes.map((node) => deskOf({node}));
  /** What runs, as `db node1`. */
  readonly up = new Set<string>();
  readonly steps: string[] = [];
  readonly told = new Map<string, Roles | undefined>();
  readonly off = new Set<string>();
  /** Nodes whose readiness checks do not end. */
  readonly slow = new Set<string>();
  /** So many starts fail. */
  cutStarts = 0;
  /** A negative one bars. */
  scores: readonly number[];

  constructor(...scores: readonly number[]) {
    this.scores = scores;
  }

  primaries(): readonly string[] {
    return nodes.filter((node) => this.up.has(`db.primary ${node}`));
  }

  live(ms = 8_000): this {
    for (let past = 0; past < ms; past += 50) {
      const living = this.desks.filter(({engine}) => !this.off.has(engine.node));
      for (const desk of living) desk.runUntil(desk.nowMs + 50);
      for (const desk of living) for (const one of desk.effects.splice(0)) this.#perform(desk, one);
    }
    return this;
  }

  #perform(desk: Desk, effect: Effect): void {
    const {node} = desk.engine;
    if (effect.type === 'send') {
      const others = this.desks.filter((one) => one !== desk && !this.off.has(one.engine.node));
      for (const other of others) other.give({...effect, type: 'packet', from: '::1'});
    } else if (effect.type === 'probe') {
      this.told.set(node, effect.roles);
      const seen = resources.map(
        ({rid}) =>
          ({
            rid,
            state: this.up.has(`${rid} ${node}`) ? 'up' : 'down',
            verifiable: true,
            detail: '',
          }) as const,
      );
      desk.give({type: 'probe-result', service: web, probe: mergeProbes(seen, resources)});
    } else if (effect.type === 'check-ready') {
      if (this.slow.has(node)) return void desk.effects.push(effect);
      const score = this.scores[nodes.indexOf(node)]!;
      const own =
        score < 0 ? ({word: 'not-ready', bars: true} as const) : ({word: 'ready', score} as const);
      const checks = [
        {about: 'db', detail: '', ...own},
        {about: 'db.primary', detail: '', word: 'ready'},
      ] as const;
      desk.give({type: 'ready-result', service: web, checks});
    } else if (effect.type === 'run-plan' && effect.plan.kind === 'start' && this.cutStarts > 0) {
      this.cutStarts -= 1;
      const outcome = {kind: 'failed', clean: true, detail: '', durationMs: 1} as const;
      desk.give({type: 'plan-result', plan: effect.plan.id, service: web, outcome});
    } else if (effect.type === 'run-plan') {
      for (const {action, rid} of effect.plan.steps) {
        const what = `${rid} ${node}`;
        if (this.up.has(what) === (action === 'stop')) this.steps.push(`${action} ${what}`);
        this.up[action === 'start' ? 'add' : 'delete'](what);
      }
      const outcome = {kind: 'done', clean: true, detail: '', durationMs: 1} as const;
      desk.give({type: 'plan-result', plan: effect.plan.id, service: web, outcome});
    }
  }
}

function running(...scores: readonly number[]): Trio {
  const trio = new Trio(...scores).live();
  trio.steps.length = 0;
  return trio;
}

it('starts every instance, and promotes the one with the highest score', () => {
  const trio = new Trio(2 ** 40, 2 ** 40 + 1, 7).live();
  expect(trio.steps.slice(0, 3).toSorted()).toEqual(nodes.map((node) => `start db ${node}`));
  expect(trio.steps.slice(3)).toEqual(['start db.primary node2']);
  expect(nodes.map((node) => trio.told.get(node)?.primary)).toEqual(['node2', 'node2', 'node2']);
});

it('waits for a slow node, but not for ever', () => {
  const [answers, hangs] = [new Trio(1, 2, 3), new Trio(1, 2, 3)];
  for (const trio of [answers, hangs]) {
    trio.slow.add('node3');
    expect(trio.live().primaries()).toEqual([]);
  }
  answers.slow.clear();
  expect(answers.live(1_000).primaries()).toEqual(['node3']);
  expect(hangs.live(12_000).primaries()).toEqual(['node2']);
});

it('promotes no barred instance until it has a score, or by force', () => {
  const [waited, forced] = [running(-1, -1, -1), running(-1, -1, -1)];
  expect([waited.primaries(), waited.desks[0]!.waiting()]).toEqual([[], 'not-promotable']);
  waited.scores = [-1, -1, 0];
  expect(waited.live(3_000).primaries()).toEqual(['node3']);
  forced.desks[1]!.command({verb: 'start', service: web, force: true});
  expect(forced.live(1_000).primaries()).toEqual(['node2']);
});

it('takes over on a proof, by the scores from after the loss', () => {
  const trio = running(9, 5, 1);
  trio.off.add('node1');
  expect(trio.live().steps).toEqual([]);
  expect(trio.told.get('node2')).toMatchObject({primary: null, living: nodes.slice(1), out: []});
  trio.scores = [9, 5, 6];
  trio.desks[1]!.command({verb: 'confirm-dead', node: nodes[0]!});
  expect(trio.live().steps).toEqual(['start db.primary node3']);
  expect(trio.told.get('node2')).toMatchObject({primary: 'node3', out: ['node1']});
});

it('switches to the best standby, and comes back if that is barred then', () => {
  const trio = running(9, 1, 5);
  trio.desks[0]!.command({verb: 'switch', service: web, to: null});
  expect(trio.live().steps).toEqual(['stop db.primary node1', 'start db.primary node3']);
  trio.desks[2]!.command({verb: 'switch', service: web, to: nodes[1]!});
  for (let round = 0; round < 100 && trio.primaries().length > 0; round += 1) trio.live(50);
  trio.scores = [1, -1, 5];
  expect(trio.live().steps.slice(2)).toEqual(['stop db.primary node3', 'start db.primary node3']);
});

it('demotes a standby that was promoted by hand, or at its boot', () => {
  const trio = running(9, 1, 1);
  trio.up.add('db.primary node2').add('db.primary node3');
  trio.desks[1]!.command({verb: 'probe', service: web});
  const {nowMs, engine} = trio.desks[2]!;
  trio.desks[2] = deskOf({node: engine.node, nowMs, incarnation: engine.incarnation + 1});
  const states = new Set<string>();
  for (let round = 0; round < 160; round += 1) {
    for (const desk of trio.live(50).desks.slice(1)) states.add(desk.state());
  }
  expect(trio.primaries()).toEqual(['node1']);
  expect(states.has('STARTED')).toBe(false);
});

it.each([{}, {select: part('db'), force: true}])('restarts the primary in place: %j', (how) => {
  const trio = running(1, 9, 1);
  trio.scores = [9, 1, 1];
  trio.desks[1]!.command({verb: 'restart', service: web, ...how});
  expect(trio.live().steps).toEqual(
    ['stop db.primary', 'stop db', 'start db', 'start db.primary'].map((step) => `${step} node2`),
  );
});

it('starts a standby again whose restart has ended half way', () => {
  const trio = running(9, 1, 1);
  trio.cutStarts = 1;
  trio.desks[1]!.command({verb: 'restart', service: web, select: part('db'), force: true});
  expect(trio.live().steps).toEqual(['stop db node2', 'start db node2']);
  expect(trio.cutStarts).toBe(0);
});

it('shows the promotion in a dry run', () => {
  const command = {verb: 'start', service: web} as const;
  const {plans} = rehearse(running(9, 1, 1).desks[1]!.engine, {
    command,
    handed: [web],
    handedBy: nodes[0]!,
  });
  expect(plans.at(-1)?.steps.at(-1)).toMatchObject({action: 'start', rid: 'db.primary'});
});
