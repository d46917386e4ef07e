/** Files in force give one thing to the services `a` and `b`. It must get no second owner. */

import {describe, expect, test} from 'vitest';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import type {Command, Effect} from '../../src/engine/index.ts';
import {accept} from '../config/support.ts';
import {naming} from '../naming.ts';
import {clusterConfig, Desk, node2, run} from './rig.ts';

const cluster = '[cluster]\nname = blue\nnodes = node1 node2 node3\n[hb#1]\ntype = multicast\n';
const address = '[ip#1]\nipname = 192.0.2.9\nipdev = eth0\n';
const mount = (name: string) => `[fs#1]\ntype = ext4\ndev = /dev/${name}\nmnt = /srv\n`;
const [a, b] = [serviceName('a'), serviceName('b')];

interface Options {
  /** The nodes of each service, with further keys. */
  readonly nodes: readonly [string, string];
  readonly section?: (name: string) => string;
  /** What runs at first, as `a@node1`. */
  readonly up?: readonly string[];
  /** True if each service finds up what the other has started. */
  readonly isOne?: boolean;
}

/** Three engines, whose starts, stops and probes succeed at once. */
class World {
  readonly desks: readonly Desk[];
  readonly up: Set<string>;
  readonly actions: string[] = [];
  readonly replies: (Effect & {type: 'reply'})['answer'][] = [];
  readonly #isOne: boolean;

  constructor({nodes, section = () => address, up = [], isOne = false}: Options) {
    const files = [a, b].map((name, at) => {
      const text = `[DEFAULT]\nmonitor = 1s\nrestarts = 2\nnodes = ${nodes[at]}\n${section(name)}`;
      return [`${name}.conf`, text] as const;
    });
    const {services, nodes: all} = accept({'cluster.conf': cluster, ...Object.fromEntries(files)});
    const config = clusterConfig({change: {services, nodes: all}});
    this.desks = all.map((node) => new Desk(config, {node}));
    this.up = new Set(up);
    this.#isOne = isOne;
  }

  run(ms: number, desks = this.desks): this {
    for (let left = ms; left > 0; left -= 50) {
      run(desks, 50);
      for (const desk of desks) {
        for (const effect of desk.effects.filter(({type}) => type !== 'send')) {
          desk.effects.splice(desk.effects.indexOf(effect), 1);
          this.#perform(desk, effect);
        }
      }
    }
    return this;
  }

  command(number: number, command: Command, desks = this.desks): this {
    this.desks[number - 1]!.command(command);
    return this.run(8_000, desks);
  }

  #perform(desk: Desk, effect: Effect): void {
    const {node, byName} = desk.engine;
    const at = (name: string): string => `${this.#isOne ? 'a' : name}@${node}`;
    if (effect.type === 'reply') this.replies.push(effect.answer);
    if (effect.type === 'probe') {
      const {service} = effect;
      const state = this.up.has(at(service)) ? 'up' : 'down';
      const {resources: all} = byName.get(service)!.config;
      const seen = {state, detail: '', durationMs: 1, verifiable: true} as const;
      const resources = all.map(({rid}) => ({...seen, rid}));
      const probe = {state, partial: false, verifiable: true, resources} as const;
      desk.give({type: 'probe-result', service, probe});
    }
    if (effect.type !== 'run-plan') return;
    const {id, kind, service} = effect.plan;
    this.actions.push(`${kind} ${service}@${node}`);
    if (kind === 'start') this.up.add(at(service));
    else this.up.delete(at(service));
    const outcome = {kind: 'done', clean: true, detail: '', durationMs: 1} as const;
    desk.give({type: 'plan-result', plan: id, service, outcome});
  }
}

describe('of two services that would start at the same moment, one does', () => {
  test.each([
    ['on one node', 'node1 node2', 'node1 node2'],
    ['on two nodes', 'node1 node2', 'node2 node1'],
    ['on nodes that they do not share', 'node2', 'node1'],
    ['if only one has another node to ask', 'node2', 'node1 node3'],
  ])('%s', (_where, ...nodes) => {
    const world = new World({nodes}).run(20_000);
    expect(world.actions).toHaveLength(1);
    for (const desk of world.desks) expect(desk.alarms()).toContain('CLAIMED_TWICE');
  });

  test('and the other follows when it has stopped', () => {
    const world = new World({nodes: ['node1\norchestrate = no', 'node2'], up: ['a@node1']});
    expect(world.run(20_000).actions).toEqual([]);
    world.command(1, {verb: 'stop', service: a});
    expect(world.actions).toEqual(['stop a@node1', 'start b@node2']);
  });
});

test('an order with force starts no second owner', () => {
  const world = new World({nodes: ['node1', 'node2'], up: ['a@node1']}).run(20_000);
  world.command(2, {verb: 'start', service: b, force: true});
  expect(world.actions).toEqual([]);
  expect(world.replies).toMatchObject([{exit: 1, text: naming('192.0.2.9', 'node1')}]);
});

test('a rival on a silent node holds the start back until that node is proved off', () => {
  const world = new World({nodes: ['node1', 'node2'], up: ['a@node1']}).run(20_000);
  const rest = world.desks.slice(1);
  expect(world.run(60_000, rest).actions).toEqual([]);
  world.command(2, {verb: 'confirm-dead', node: nodeName('node1')}, rest);
  expect(world.actions).toEqual(['start b@node2']);
});

test('a service moves past a rival that waits for the thing', () => {
  const nodes = ['node1 node2', 'node1 node2'] as const;
  const world = new World({nodes, up: ['b@node1']}).run(20_000);
  world.command(1, {verb: 'switch', service: b, to: node2});
  expect(world.actions).toEqual(['stop b@node1', 'start b@node2']);
});

describe('two services that have found one thing running', () => {
  const found = () =>
    new World({nodes: ['node1 node2', 'node1 node2'], up: ['a@node1'], isOne: true}).run(20_000);

  test('keep it, also against a switch with force', () => {
    const world = found().command(1, {verb: 'switch', service: a, to: node2, force: true});
    expect(world.actions).toEqual([]);
    expect(world.replies).toMatchObject([{exit: 1, text: naming('192.0.2.9', 'ha check')}]);
  });

  test('repair it where it was', () => {
    const world = found();
    world.up.clear();
    expect([...world.run(20_000).up]).toEqual(['a@node1']);
    expect(world.actions.filter((one) => !/^start .@node1$/.test(one))).toEqual([]);
  });

  test('are taken over by one node', () => {
    const world = found();
    const rest = world.desks.slice(1);
    world.run(10_000, rest).command(2, {verb: 'confirm-dead', node: nodeName('node1')}, rest);
    expect(world.actions).toEqual(['start a@node2']);
  });
});

describe('two owners that the daemons have found on two nodes', () => {
  const found = () =>
    new World({nodes: ['node1', 'node2'], up: ['a@node1', 'b@node2']}).run(20_000);

  test('both keep running, but one that fails does not come back', () => {
    const world = found();
    expect(world.actions).toEqual([]);
    world.up.delete('a@node1');
    expect(world.run(20_000).actions).toEqual(['stop a@node1']);
  });

  test('do not wait for each other when both fail', () => {
    const world = found();
    world.up.clear();
    expect(world.run(30_000).up.size).toBe(1);
  });
});

test('two services with one mount point run on different nodes', () => {
  const world = new World({nodes: ['node1 node2', 'node1 node2'], section: mount}).run(30_000);
  expect(world.actions).toEqual(['start a@node1', 'start b@node2']);
});
