/** Engines of one service with copies, with links, a shared disk and a witness that can fail. */

import type {WitnessQuestion, WitnessRow} from '../../../src/arbitration/witness.ts';
import type {NodeName} from '../../../src/base/common/ids.ts';
import type {WitnessConfig, ClusterConfig} from '../../../src/config/types.ts';
import type {Effect, ServiceFacts} from '../../../src/engine/index.ts';
import type {ActionPlan, ProbeOutcome} from '../../../src/failover/types.ts';
import {Desk, web} from '../rig.ts';

export const siteWitness: WitnessConfig = {
  id: 'arbitrator#1',
  kind: 'etcd',
  endpoints: ['http://192.0.2.1:2379'],
  prefix: '/understudy',
  ttlMs: 10_000,
  renewMs: 3_000,
  timeoutMs: 2_000,
  files: new Map(),
  place: {file: 'cluster.conf', line: 1},
};

type Row = {-readonly [Key in keyof WitnessRow]: WitnessRow[Key]} & {endMs: number};

export class Machine {
  desk: Desk | null = null;
  facts: ServiceFacts | undefined;
  life = 0;
  isUp = false;
  hasLink = true;
  /** Whether it reaches the disk and the witness. */
  hasStore = true;
  /** What its resource reports while it is up. */
  says: Partial<ProbeOutcome> = {shared: true};
  refuses = false;
  /** Whether its starts never end. */
  hangs = false;
  isAlone = false;
  readonly starts: ActionPlan[] = [];
  /** Changes the frames that it sends. */
  garble = (bytes: Uint8Array): Uint8Array => bytes;

  get state(): string {
    const state = this.desk!.state();
    return state === 'STOPPED' ? this.desk!.waiting() : state;
  }
}

export class Site {
  readonly machines = new Map<NodeName, Machine>();
  config: ClusterConfig;
  #nowMs = 0;
  #revision = 1;
  readonly #rows = new Map<NodeName, Row>();
  readonly #slots = new Map<NodeName, Uint8Array>();
  readonly #edits: ReadonlyMap<NodeName, Partial<ClusterConfig>>;

  /** `edits` has the settings in which the cluster.conf of a node differs from `config`. */
  constructor(config: ClusterConfig, edits = new Map<NodeName, Partial<ClusterConfig>>()) {
    this.config = config;
    this.#edits = edits;
    for (const node of config.nodes) {
      this.machines.set(node, new Machine());
      this.#rows.set(node, {node, present: null, member: null, mark: null, endMs: 0});
      this.boot(node);
    }
    this.run(15_000);
  }

  boot(node: NodeName): void {
    const machine = this.machines.get(node)!;
    const facts = new Map(machine.facts && [[web, {...machine.facts, bootId: 'before'}]]);
    machine.life += 1;
    machine.isUp = false;
    const config = {...this.config, ...this.#edits.get(node)};
    machine.desk = new Desk(config, {
      node,
      facts,
      incarnation: machine.life,
      nowMs: this.#nowMs,
    });
  }

  run(ms: number, each = (): void => undefined): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      this.#nowMs += 100;
      for (const row of this.#rows.values()) if (row.endMs <= this.#nowMs) row.present = null;
      for (const {desk} of this.machines.values()) desk?.runUntil(this.#nowMs);
      each();
      for (const [node, machine] of this.machines) {
        for (const effect of machine.desk?.effects.splice(0) ?? []) this.#perform(node, effect);
      }
      each();
    }
  }

  #perform(node: NodeName, effect: Effect): void {
    const machine = this.machines.get(node)!;
    const desk = machine.desk!;
    const issuedMs = this.#nowMs;
    if (effect.type === 'persist-service') machine.facts = effect.facts;
    else if (effect.type === 'probe') this.#probe(machine, effect.alone === true);
    else if (effect.type === 'run-plan') this.#act(machine, effect.plan);
    else if (effect.type === 'arm-watchdog')
      desk.give({type: 'watchdog', report: {state: 'failed', detail: 'no such device'}});
    else if (effect.type === 'send' && machine.hasLink) {
      const packet = {link: effect.link, bytes: machine.garble(effect.bytes), from: '::1'};
      for (const other of this.machines.values()) {
        if (other !== machine && other.hasLink) other.desk?.give({type: 'packet', ...packet});
      }
    } else if (effect.type === 'write-slot' && machine.hasStore) {
      const {disk, sequence} = effect;
      this.#slots.set(node, effect.bytes);
      desk.give({type: 'disk-state', disk, action: 'write', issuedMs, fault: null, sequence});
      for (const [from, bytes] of this.#slots) desk.give({type: 'slot', disk, node: from, bytes});
      desk.give({type: 'disk-state', disk, action: 'read', issuedMs, fault: null});
    } else if (effect.type === 'ask-witness') {
      const done = machine.hasStore && this.#ask(node, effect.question);
      const rows = structuredClone([...this.#rows.values()]);
      const outcome = machine.hasStore
        ? ({
            ok: true,
            done,
            clusterId: '1',
            revision: this.#revision,
            grantedMs: null,
            rows,
          } as const)
        : ({ok: false, fault: 'unreachable', detail: 'cut'} as const);
      desk.give({type: 'witness-answer', answer: {id: effect.id, issuedMs, outcome}});
    }
  }

  #probe(machine: Machine, isAlone: boolean): void {
    machine.isAlone = isAlone;
    const state: 'up' | 'down' = machine.isUp ? 'up' : 'down';
    const resources = this.config.services[0]!.resources.map(({rid, part}) => ({
      rid,
      state: part === 'instance' ? ('up' as const) : state,
      verifiable: true,
      detail: '',
      ...(part === 'instance' ? {neutral: true as const} : machine.isUp && machine.says),
    }));
    const probe = {state, partial: false, verifiable: true, resources} as const;
    machine.desk!.give({type: 'probe-result', service: web, probe});
  }

  #act(machine: Machine, plan: ActionPlan): void {
    const isStart = plan.kind === 'start';
    if (isStart && machine.hangs) return;
    if (isStart && machine.refuses) return machine.desk!.finish('failed', true, {untouched: true});
    if (isStart) machine.starts.push(plan);
    machine.isUp = isStart;
    machine.desk!.finish('done');
  }

  #ask(node: NodeName, question: WitnessQuestion): boolean {
    const own = this.#rows.get(node)!;
    const revision = ++this.#revision;
    if (question.kind === 'read') return true;
    if (question.kind === 'acquire') {
      own.present = {...question.entry, leaseId: question.leaseId, revision};
      own.mark = null;
    }
    if (own.present?.leaseId !== question.leaseId) return false;
    if (question.kind === 'mark') {
      const other = this.#rows.get(question.peer)!;
      if (other.present === null) other.mark = {...question.entry, revision};
      return other.present === null;
    }
    if (question.kind === 'term') return false;
    if (question.member) own.member = {...question.member, revision};
    own.endMs = question.kind === 'release' ? 0 : this.#nowMs + siteWitness.ttlMs;
    return true;
  }
}
