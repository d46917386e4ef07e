/** Engines on machines that know only things: a script runs, or an address is up, by its text. */

import {serviceName, type NodeName, type ServiceName} from '../../../src/base/common/ids.ts';
import {digestText} from '../../../src/base/common/hash.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../../src/config/types.ts';
import {onHost, view, type Command, type Effect} from '../../../src/engine/index.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import type {ActionPlan, ResourceProbe} from '../../../src/failover/types.ts';
import type {ServiceFacts} from '../../../src/state/saved-state.ts';
import {accept, twoLinks} from '../../config/support.ts';
import {clusterConfig, Desk, node1, node2, serviceConfig, takeSends} from '../rig.ts';

export const app = (rid: number, script: string, more = ''): string =>
  `[app#${rid}]\nstart = /opt/${script} start\nstop = /opt/${script} stop\n` +
  `check = /opt/${script} status\n${more}\n`;
export const ip = (rid: number, last: number): string =>
  `[ip#${rid}]\nipname = 192.0.2.${last}\nipdev = eth0\n`;
export const mount = (rid: number): string =>
  `[fs#${rid}]\ntype = ext4\ndev = /dev/sdq\nmnt = /srv/q\n`;

/** `shop` prefers node1, and each other service node2. */
export function files(sections: Readonly<Record<string, string>>): ClusterConfig {
  const services = Object.entries(sections).map(([name, text]): ServiceConfig => {
    const conf = `[DEFAULT]\nnodes = node1 node2\n${text}`;
    const {resources} = accept({'cluster.conf': twoLinks, [`${name}.conf`]: conf}).services[0]!;
    const nodes = name === 'shop' ? [node1, node2] : [node2, node1];
    return serviceConfig({name: serviceName(name), nodes, resources, monitorMs: 2_000});
  });
  return clusterConfig({change: {services, digest: digestText(JSON.stringify(sections))}});
}

function thingOf(resource: ResourceConfig): string {
  if (resource.type === 'app') {
    return resource.runAs.environment.get('KEY') ?? resource.start![0]!.slice('/opt/'.length);
  }
  return resource.type === 'ip' ? `.${resource.name.split('.')[3]}` : 'mount';
}

export class Host {
  desk: Desk;
  readonly up = new Set<string>();
  /** Each start and stop of a thing, as `stop web`. */
  readonly done: string[] = [];
  readonly answers: string[] = [];
  /** Scripts that were deleted, and scripts that are another name of a program. */
  readonly gone = new Set<string>();
  readonly aliases = new Map<string, string>();
  /** The commands that fail, and the scripts whose program may run although they say no. */
  readonly failing = new Set<string>();
  readonly unproven = new Set<string>();
  readonly saved = new Map<ServiceName, ServiceFacts>();
  isHeard = true;
  #lives = 1;

  constructor(node: NodeName, config: ClusterConfig) {
    this.desk = new Desk(config, {node});
  }

  /** A new daemon on the same boot. `before` are the files that the last one had. */
  restart(config: ClusterConfig, before?: ClusterConfig): void {
    const {engine, nowMs} = this.desk;
    this.#lives += 1;
    const state = {facts: this.saved, nodeFacts: engine.facts, incarnation: this.#lives};
    this.desk = new Desk(config, {node: engine.node, nowMs, ...state, ...(before && {before})});
  }

  work(): void {
    const isOwn = ({type}: Effect): boolean => type !== 'send';
    for (let next; (next = this.desk.effects.findIndex(isOwn)) >= 0;) {
      const effect = this.desk.effects.splice(next, 1)[0]!;
      if (effect.type === 'persist-service') this.saved.set(effect.service, effect.facts);
      if (effect.type === 'reply') this.answers.push(effect.answer.text);
      if (effect.type === 'probe') this.#probe(effect.service);
      if (effect.type === 'run-plan') this.#run(effect.plan);
    }
  }

  #thing(resource: ResourceConfig): string {
    return this.aliases.get(thingOf(resource)) ?? thingOf(resource);
  }

  #probe(service: ServiceName): void {
    const resources = onHost(this.desk.engine, service)?.config.resources ?? [];
    const enabled = resources.filter(({disabled}) => !disabled);
    const seen = enabled.map((one): ResourceProbe => {
      const known = {rid: one.rid, verifiable: true, detail: ''};
      if (this.gone.has(thingOf(one))) return {...known, state: 'unknown', missing: true};
      if (this.unproven.has(thingOf(one))) return {...known, state: 'down', unproven: true};
      return {...known, state: this.up.has(this.#thing(one)) ? 'up' : 'down'};
    });
    this.desk.give({type: 'probe-result', service, probe: mergeProbes(seen, enabled)});
  }

  #run({id, service, steps, kind}: ActionPlan): void {
    const {resources} = onHost(this.desk.engine, service)!.config;
    const before = new Set(this.up);
    let clean = true;
    for (const {rid, action} of steps) {
      const resource = resources.find((one) => one.rid === rid)!;
      const thing = this.#thing(resource);
      const command = resource.type === 'app' ? resource[action]!.join(' ') : '';
      if (this.gone.has(thingOf(resource)) || this.failing.has(command)) {
        clean &&= action === 'start' && resource.optional;
      } else if (this.up.has(thing) === (action === 'stop')) {
        this.done.push(`${action} ${thing}`);
        if (!this.up.delete(thing)) this.up.add(thing);
      }
    }
    const isUndone = !clean && kind === 'start' && this.gone.size === 0;
    for (const thing of this.up) if (isUndone && !before.has(thing)) this.up.delete(thing);
    const end = {kind: clean ? 'done' : 'failed', clean: clean || isUndone} as const;
    const outcome = {...end, detail: '', durationMs: 1};
    this.desk.give({type: 'plan-result', plan: id, service, outcome});
  }

  type(command: Omit<Command, 'service'> | object, service: string): void {
    this.desk.command({...command, service: serviceName(service)} as Command);
  }

  get alarms(): readonly string[] {
    const {alarms} = view(this.desk.engine, this.desk.nowMs);
    return alarms.map(({code, text, remedies}) => `${code} ${text} [${remedies.join(', ')}]`);
  }

  get things(): string {
    return [...this.up].toSorted().join(' ');
  }
}

export class Pair {
  readonly one: Host;
  readonly two: Host;
  /** The things that have been up on both nodes at some moment. */
  readonly twice = new Set<string>();

  /** The services have started when this returns. */
  constructor(config: ClusterConfig, prepare: (host: Host) => unknown = () => null) {
    this.one = new Host(node1, config);
    this.two = new Host(node2, config);
    for (const host of [this.one, this.two]) prepare(host);
    this.run();
    this.one.done.length = this.two.done.length = 0;
  }

  run(ms = 15_000): this {
    const hosts = [this.one, this.two];
    for (const endMs = this.one.desk.nowMs + ms; this.one.desk.nowMs < endMs;) {
      const nextMs = this.one.desk.nowMs + 100;
      for (const host of hosts) {
        host.desk.runUntil(nextMs);
        host.work();
        this.#noteTwice();
      }
      const said = hosts.map(({desk}) => takeSends(desk));
      for (const [at, {desk}] of hosts.entries()) {
        if (hosts.some(({isHeard}) => !isHeard)) continue;
        for (const frame of said[1 - at]!) desk.give({...frame, type: 'packet', from: '::1'});
      }
    }
    return this;
  }

  #noteTwice(): void {
    for (const thing of this.one.up) if (this.two.up.has(thing)) this.twice.add(thing);
  }

  apply(config: ClusterConfig): this {
    for (const {desk} of [this.one, this.two]) desk.give({type: 'reload', config});
    return this.run();
  }

  /** What is up, as `on node1 | on node2`. */
  get things(): string {
    return `${this.one.things} | ${this.two.things}`.trim();
  }
}
