/** A service that returns to the node that it prefers, on engines that hear each other. */

import {describe, expect, it} from 'vitest';
import {retriesOfMemory} from '../../../src/config/older-keys.ts';
import {retryDefaults} from '../../../src/config/declare/deadlines.ts';
import {plainPlacement} from '../../../src/config/options/placement.ts';
import type {ClusterConfig, ServiceConfig} from '../../../src/config/types.ts';
import {view, type Command, type RecordEntry} from '../../../src/engine/index.ts';
import {failureMarkLifetimeMs} from '../../../src/engine/readiness/rounds.ts';
import {nodeName, serviceName, type NodeName} from '../../../src/base/common/ids.ts';
import {parseSchedule} from '../../../src/base/common/schedule/parse.ts';
import {naming} from '../../naming.ts';
import {clusterConfig, Desk, freeze, node1, node2, serviceConfig, takeSends, web} from '../rig.ts';

const node3 = nodeName('node3');
const db = serviceName('db');
const delayMs = 20_000;
/** Longer than any doubled delay. */
const longMs = 100_000;

function spread(from: Desk, all: readonly Desk[]): void {
  for (const frame of takeSends(from)) {
    for (const to of all) if (to !== from) to.give({...frame, type: 'packet', from: '::1'});
  }
}

/** Engines whose starts, stops and probes end at once. Each keeps its saved state over a boot. */
class Nodes {
  readonly desks = new Map<NodeName, Desk>();
  readonly records: RecordEntry[] = [];
  /** The nodes on which each start fails. */
  readonly broken = new Set<NodeName>();
  readonly #off = new Set<NodeName>();
  readonly #up = new Set<string>();
  readonly #config: ClusterConfig;
  #nowMs = 0;

  constructor(service: Partial<ServiceConfig> = {}, change: Partial<ClusterConfig> = {}) {
    this.#config = clusterConfig({service: {failback: {delayMs}, ...service}, change});
    for (const node of this.#config.nodes) this.boot(node);
    this.live(10_000);
  }

  /** Also restarts a daemon, whose services then run on. */
  boot(node: NodeName): void {
    const last = this.desks.get(node)?.engine;
    const saved = last && {facts: last.storedFacts, incarnation: last.incarnation + 1};
    this.desks.set(node, new Desk(this.#config, {node, nowMs: this.#nowMs, ...saved}));
    this.#off.delete(node);
  }

  /** Cuts the power, and waits for the takeover. */
  crash(node: NodeName): void {
    this.#off.add(node);
    for (const one of this.#up) if (one.startsWith(node)) this.#up.delete(one);
    this.live(15_000);
  }

  /** Returns how many seconds after its boot the node has the service again, or null. */
  returnS(node = node1): number | null {
    this.boot(node);
    for (let passedS = 0; passedS < longMs / 1_000; passedS += 1) {
      if (this.runner() === node) return passedS;
      this.live(1_000);
    }
    return null;
  }

  order(node: NodeName, command: Command): void {
    this.desks.get(node)!.command(command);
    this.live(5_000);
  }

  runner(service = web): string {
    return this.#config.nodes.filter((node) => this.#up.has(`${node}/${service}`)).join(' and ');
  }

  said(node = node2) {
    return view(this.desks.get(node)!.engine, this.#nowMs).services[0]!.failback;
  }

  live(ms: number): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      this.#nowMs += 250;
      const on = [...this.desks].filter(([node]) => !this.#off.has(node)).map(([, desk]) => desk);
      for (const desk of on) desk.runUntil(this.#nowMs);
      for (const from of on) spread(from, on);
      for (const desk of on) this.#serve(desk);
    }
  }

  #serve(desk: Desk): void {
    const {node} = desk.engine;
    const asked = desk.effects.splice(0);
    for (const effect of asked) {
      if (effect.type === 'send') desk.effects.push(effect);
      if (effect.type === 'record') this.records.push(effect.entry);
      if (effect.type === 'probe') {
        const state = this.#up.has(`${node}/${effect.service}`) ? 'up' : 'down';
        const probe = {state, partial: false, verifiable: true, resources: []} as const;
        desk.give({type: 'probe-result', service: effect.service, probe});
      }
      if (effect.type !== 'run-plan') continue;
      const {id, service, kind} = effect.plan;
      const fails = kind === 'start' && this.broken.has(node);
      if (kind === 'start' && !fails) this.#up.add(`${node}/${service}`);
      else this.#up.delete(`${node}/${service}`);
      const outcome = {kind: fails ? 'failed' : 'done', clean: true, durationMs: 1} as const;
      desk.give({type: 'plan-result', plan: id, service, outcome: {...outcome, detail: 'as told'}});
    }
  }
}

/** node2 has taken the service over, and node1 is still off. */
function takenOver(...given: ConstructorParameters<typeof Nodes>): Nodes {
  const nodes = new Nodes(...given);
  nodes.crash(node1);
  expect(nodes.runner()).toBe(node2);
  return nodes;
}

/** True if the service was back after the delay, the boot and the move. */
const isAfter = (passedS: number | null, waitS: number): boolean =>
  passedS !== null && passedS > waitS && passedS < waitS + 15;

const switchTo = (to: NodeName): Command => ({verb: 'switch', service: web, to});

describe('a service that has left the node that it prefers', () => {
  it('stays away by default', () => {
    const nodes = takenOver({}, {services: [serviceConfig()]});
    expect(nodes.returnS()).toBeNull();
    expect(nodes.said()).toBeUndefined();
  });

  it('returns after the delay, and says so before', () => {
    const nodes = takenOver();
    expect(nodes.said()).toMatchObject({to: node1, cause: {reason: 'failback-waits'}});
    nodes.boot(node1);
    nodes.live(15_000);
    expect(nodes.said()).toMatchObject({cause: {reason: 'failback-due'}});
    expect(nodes.said(node1)).toEqual({to: node1, cause: null, leftMs: null});
    nodes.live(nodes.said()!.leftMs! - 500);
    expect(nodes.runner()).toBe(node2);
    nodes.live(5_000);
    expect([nodes.runner(), nodes.said()]).toEqual([node1, undefined]);
    const told = nodes.records.filter(({cause}) => cause.reason.startsWith('failback'));
    expect(told.map(({kind, cause}) => `${kind} ${cause.reason}`)).toEqual([
      'failback failback-waits',
      'failback failback-due',
      'command failback',
      'transition failback',
      'plan failback',
    ]);
  });

  it('counts the delay anew when that node restarts', () => {
    const nodes = takenOver();
    nodes.boot(node1);
    nodes.live(delayMs - 2_000);
    expect(nodes.returnS()).toSatisfy((passedS: number) => isAfter(passedS, 20));
  });

  it('asks for a new check, and stops nothing if that fails', () => {
    const nodes = takenOver({readyMs: 3_600_000});
    nodes.boot(node1);
    nodes.live(15_000);
    nodes.desks.get(node1)!.ready = {word: 'not-ready', detail: 'no disk'};
    nodes.live(longMs);
    expect(nodes.runner()).toBe(node2);
    expect(nodes.said()?.cause).toEqual({reason: 'failback-waits', detail: naming(node1)});
    expect(nodes.records.filter(({cause}) => cause.reason === 'failback')).toEqual([]);
  });

  it('waits for its window, by the local time that the daemon tells', () => {
    const parsed = parseSchedule('02:00-04:00');
    const nodes = takenOver({failback: {delayMs, ...(parsed.ok && {window: parsed.value})}});
    expect(nodes.returnS()).toBeNull();
    expect(nodes.said()!.leftMs).toBeGreaterThan(6_000_000);
    nodes.desks.get(node2)!.give({type: 'local-time', localMs: Date.UTC(2026, 0, 1, 1, 59, 30)});
    nodes.live(29_000);
    expect(nodes.runner()).toBe(node2);
    nodes.live(6_000);
    expect(nodes.runner()).toBe(node1);
  });

  it('goes straight to the best node, also if another one was ready first', () => {
    const all = [node1, node2, node3];
    const nodes = new Nodes({nodes: all}, {nodes: all});
    nodes.crash(node1);
    nodes.crash(node2);
    nodes.boot(node2);
    nodes.live(12_000);
    expect(nodes.returnS(node1)).not.toBeNull();
    expect(nodes.records.filter(({kind}) => kind === 'command')).toHaveLength(1);
  });

  it('goes on to the best node after a failback to the second one', () => {
    const all = [node1, node2, node3];
    const nodes = new Nodes({nodes: all}, {nodes: all});
    nodes.crash(node1);
    nodes.crash(node2);
    expect(nodes.returnS(node2)).not.toBeNull();
    expect(nodes.returnS(node1)).not.toBeNull();
  });
});

describe('a failback that does not last', () => {
  it('waits twice as long each time, and is given up, also over restarts of the daemon', () => {
    const nodes = takenOver();
    for (const waitS of [20, 40, 80]) {
      expect(nodes.returnS()).toSatisfy((passedS: number) => isAfter(passedS, waitS));
      nodes.crash(node1);
      expect(nodes.runner()).toBe(node2);
      nodes.boot(node2);
    }
    expect(nodes.returnS()).toBeNull();
    expect(nodes.said()?.cause?.reason).toBe('failback-given-up');
    nodes.order(node2, {verb: 'clear', service: web, confirmStopped: false});
    nodes.live(delayMs);
    expect(nodes.runner()).toBe(node1);
  });

  it('is given up if the start fails each time, and the service runs on', () => {
    const nodes = takenOver(retriesOfMemory(10_000));
    nodes.broken.add(node1);
    nodes.boot(node1);
    nodes.live(3 * (longMs + failureMarkLifetimeMs));
    expect([nodes.runner(), nodes.said()?.cause?.reason]).toEqual([node2, 'failback-given-up']);
    expect(nodes.records.filter(({kind}) => kind === 'command')).toHaveLength(3);
  });

  it('is not repeated while that node remembers a failed start', () => {
    const nodes = takenOver({retry: retryDefaults});
    nodes.broken.add(node1);
    expect(nodes.returnS()).toBeNull();
    expect(nodes.runner()).toBe(node2);
    expect(nodes.said()?.cause?.detail).toEqual(naming('ha clear web --node node1'));
    expect(nodes.records.filter(({kind}) => kind === 'command')).toHaveLength(1);
  });

  it('is not counted if the node was drained', () => {
    const nodes = new Nodes();
    for (let round = 0; round < 4; round += 1) {
      nodes.order(node1, {verb: 'drain', freeze});
      nodes.live(2 * delayMs);
      expect(nodes.runner()).toBe(node2);
      nodes.order(node1, {verb: 'undrain'});
      nodes.live(delayMs);
      expect(nodes.runner()).toBe(node1);
    }
  });
});

describe("an operator's choice", () => {
  it.each<Command>([switchTo(node2), {verb: 'stop', service: web}])(
    'by $verb outlasts restarts of the service and of both daemons',
    (command) => {
      const nodes = new Nodes();
      nodes.order(node1, command);
      nodes.order(node2, {verb: 'restart', service: web});
      nodes.boot(node2);
      expect(nodes.returnS()).toBeNull();
      expect(nodes.said()?.cause?.reason).toBe('failback-off');
    },
  );

  it('ends when the service has run elsewhere', () => {
    const nodes = new Nodes();
    nodes.order(node1, switchTo(node2));
    nodes.order(node2, switchTo(node1));
    nodes.crash(node1);
    expect(nodes.returnS()).not.toBeNull();
  });

  it('can be the node that already runs the service', () => {
    const nodes = takenOver();
    nodes.order(node2, switchTo(node2));
    expect(nodes.returnS()).toBeNull();
  });

  it('is not a takeover by order from a node that is off', () => {
    const nodes = new Nodes();
    nodes.order(node2, {verb: 'freeze', scope: {kind: 'node'}, freeze});
    nodes.crash(node1);
    nodes.desks.get(node2)!.command({verb: 'unfreeze', scope: {kind: 'node'}});
    nodes.order(node2, {verb: 'takeover', service: web});
    expect(nodes.returnS()).not.toBeNull();
  });
});

describe('no failback begins', () => {
  const frozen = (scope: (Command & {verb: 'freeze'})['scope']) => (nodes: Nodes) =>
    nodes.order(node2, {verb: 'freeze', scope, freeze});
  it.each<[string, (nodes: Nodes) => void]>([
    ['while the service is frozen', frozen({kind: 'service', service: web})],
    ['while its node is frozen', frozen({kind: 'node'})],
    ['while the cluster is frozen', frozen({kind: 'cluster'})],
    ['while its node is drained', (nodes) => nodes.order(node2, {verb: 'drain', freeze})],
    ['during a patch', ({desks}) => desks.get(node2)!.give({type: 'patching', isOpen: true})],
  ])('%s', (_title, hold) => {
    const nodes = takenOver();
    hold(nodes);
    expect(nodes.returnS()).toBeNull();
    expect(nodes.said()?.cause?.reason).toBe('failback-waits');
  });

  it('that would push another service off the node', () => {
    const placement = {...plainPlacement, hardAntiAffinity: [web]};
    const other = serviceConfig({name: db, nodes: [node1], placement});
    const nodes = takenOver({}, {services: [serviceConfig({failback: {delayMs}}), other]});
    expect(nodes.returnS()).toBeNull();
    expect(nodes.said()?.cause?.detail).toEqual(naming('hard_anti_affinity', db));
  });
});

describe('a service that must run beside it', () => {
  const beside = (change: Partial<ServiceConfig>): Partial<ClusterConfig> => ({
    services: [
      serviceConfig({failback: {delayMs}}),
      serviceConfig({name: db, placement: {...plainPlacement, hardAffinity: [web]}, ...change}),
    ],
  });

  it('moves along, and does not pull it to the node that it prefers itself', () => {
    const nodes = takenOver({}, beside({nodes: [node2, node1], failback: {delayMs}}));
    expect(nodes.returnS()).not.toBeNull();
    nodes.live(longMs);
    expect([nodes.runner(web), nodes.runner(db)]).toEqual([node1, node1]);
    expect(nodes.records.filter(({kind}) => kind === 'command')).toHaveLength(1);
  });

  it('keeps it if only an operator may move that one', () => {
    const nodes = takenOver({}, beside({orchestrate: 'no'}));
    nodes.order(node2, {verb: 'start', service: db});
    expect(nodes.runner(db)).toBe(node2);
    expect(nodes.returnS()).toBeNull();
    expect(nodes.said()?.cause?.detail).toEqual(naming('orchestrate = no'));
  });
});
