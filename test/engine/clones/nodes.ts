/** Engines that run the clone `web`. Their starts and stops take one round of heartbeats. */

import {nodeName, type NodeName, type ServiceName} from '../../../src/base/common/ids.ts';
import type {ClusterConfig, ServiceConfig} from '../../../src/config/types.ts';
import type {Command, Effect} from '../../../src/engine/index.ts';
import {clusterConfig, Desk, serviceConfig, web} from '../rig.ts';

export const node = (number: number): NodeName => nodeName(`node${number}`);
const nodes = [1, 2, 3].map(node);

/** `flex_min`, `flex_target` and `flex_max`. Null for a failover service. */
type Numbers = readonly [number, number, number] | null;

export function configOf(
  numbers: Numbers,
  change: Partial<ServiceConfig> = {},
  others: readonly Partial<ServiceConfig>[] = [],
): ClusterConfig {
  const flex = numbers && {flex: {min: numbers[0], target: numbers[1], max: numbers[2]}};
  const serviceClass = numbers?.[2] === 3 ? 'none' : 'exclusive';
  const clone = {serviceClass, monitorMs: 5_000, ...flex, ...change} as const;
  const services = [clone, ...others].map((one) => serviceConfig({nodes, ...one}));
  const digest = (numbers ?? []).join('').padEnd(16, 'a');
  return clusterConfig({change: {nodes, services, digest}});
}

export class Nodes {
  readonly desks = new Map<number, Desk>();
  /** Each start and stop, as `start web 1`. */
  readonly actions: string[] = [];
  /** The actions that fail, in the same form. */
  readonly broken = new Set<string>();
  /** What runs, as `web 1`. */
  readonly up = new Set<string>();
  readonly answers: {readonly exit: number; readonly text: string}[] = [];
  /** The most instances that ever ran at once. */
  most = 0;
  saveCount = 0;
  hears: (from: number, to: number) => boolean = () => true;
  readonly #off = new Set<number>();
  #config: ClusterConfig;
  #nowMs = 0;

  constructor(config: ClusterConfig) {
    this.#config = config;
    this.boot(1, 2, 3);
    this.actions.length = 0;
  }

  /** Also restarts a daemon, whose services then run on. */
  boot(...numbers: readonly number[]): void {
    for (const at of numbers) {
      const last = this.desks.get(at)?.engine;
      const saved = last && {
        facts: last.storedFacts,
        nodeFacts: last.facts,
        incarnation: last.incarnation + 1,
      };
      this.desks.set(at, new Desk(this.#config, {node: node(at), nowMs: this.#nowMs, ...saved}));
      this.#off.delete(at);
    }
    this.live();
  }

  crash(at: number): void {
    this.#off.add(at);
    for (const one of this.up) if (one.endsWith(` ${at}`)) this.up.delete(one);
    this.live();
  }

  reload(config: ClusterConfig): void {
    this.#config = config;
    for (const desk of this.desks.values()) desk.give({type: 'reload', config});
    this.live();
  }

  /** Gives the command to these nodes at the same moment, and returns the exit codes. */
  order(numbers: readonly number[], command: Command): readonly number[] {
    this.answers.length = 0;
    for (const at of numbers) this.desks.get(at)!.command(command);
    this.live();
    return this.answers.map(({exit}) => exit);
  }

  runners(service: ServiceName = web): readonly number[] {
    return [1, 2, 3].filter((at) => this.up.has(`${service} ${at}`));
  }

  live(ms = 20_000): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      this.#nowMs += 50;
      const living = [...this.desks].filter(([at]) => !this.#off.has(at));
      for (const [, desk] of living) desk.runUntil(this.#nowMs);
      const all = living.flatMap(([at, desk]) =>
        desk.effects.splice(0).map((one) => [at, one] as const),
      );
      for (const [at, effect] of all) this.#perform(at, effect);
    }
  }

  #perform(at: number, effect: Effect): void {
    const desk = this.desks.get(at)!;
    if (effect.type === 'reply') this.answers.push(effect.answer);
    if (effect.type === 'persist-service') this.saveCount += 1;
    if (effect.type === 'exit') this.#off.add(at);
    if (effect.type === 'send') {
      const hearing = [...this.desks].filter(
        ([to]) => to !== at && !this.#off.has(to) && this.hears(at, to),
      );
      for (const [, other] of hearing) other.give({...effect, type: 'packet', from: '::1'});
    }
    if (effect.type === 'probe') {
      const state = this.up.has(`${effect.service} ${at}`) ? 'up' : 'down';
      const probe = {state, partial: false, verifiable: true, resources: []} as const;
      desk.give({type: 'probe-result', service: effect.service, probe});
    }
    if (effect.type !== 'run-plan') return;
    const {id, kind, service} = effect.plan;
    const action = `${kind} ${service} ${at}`;
    const fails = this.broken.has(action);
    this.actions.push(action);
    if (!fails) this.up[kind === 'start' ? 'add' : 'delete'](`${service} ${at}`);
    this.most = Math.max(this.most, this.runners().length);
    const outcome = {
      kind: fails ? 'failed' : 'done',
      clean: true,
      detail: '',
      durationMs: 1,
    } as const;
    desk.give({type: 'plan-result', plan: id, service, outcome});
  }
}
