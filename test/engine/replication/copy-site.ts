/** Engines of one service with copies, with links, a shared disk and a witness that can fail. */

import type {OldWitnessEntry, WitnessHealth} from '../../../src/arbitration/witness.ts';
import type {DiskId, NodeName} from '../../../src/base/common/ids.ts';
import type {ClusterConfig} from '../../../src/config/types.ts';
import type {Effect, NodeFacts, ServiceFacts} from '../../../src/engine/index.ts';
import type {ActionPlan, ProbeOutcome} from '../../../src/failover/types.ts';
import {recordBytes} from '../../../src/heartbeat/layout.ts';
import {Desk, web, witnessOf} from '../rig.ts';

export const siteWitness = witnessOf();

/** What a store holds. */
export class Store {
  readonly slots = new Map<NodeName, Uint8Array>();
  /** The entries of release 0.6, which a node reads in place of a slot on the witness. */
  readonly oldEntries = new Map<NodeName, OldWitnessEntry>();
  identity = '1';
}

export class Machine {
  desk: Desk | null = null;
  facts: ServiceFacts | undefined;
  /** What its next daemon finds as the saved state of the node. */
  nodeFacts: Partial<NodeFacts> = {};
  life = 0;
  isUp = false;
  hasLink = true;
  /** Whether it reaches the disk and the witness. */
  hasStore = true;
  /** The faults with which its accesses to a store end. */
  readonly faults = new Map<DiskId, {readonly write?: string; readonly read?: string}>();
  /** What it is told about the witness with each result. */
  health: WitnessHealth = {revision: 1, warnings: {}, isRefused: false};
  /** The nodes that it has begun to fence. */
  readonly fenced: NodeName[] = [];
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
  readonly #stores = new Map<DiskId, Store>();
  readonly #edits: ReadonlyMap<NodeName, Partial<ClusterConfig>>;

  /** `edits` has the settings in which the cluster.conf of a node differs from `config`. */
  constructor(config: ClusterConfig, edits = new Map<NodeName, Partial<ClusterConfig>>()) {
    this.config = config;
    this.#edits = edits;
    for (const node of config.nodes) {
      this.machines.set(node, new Machine());
      this.boot(node);
    }
    this.run(15_000);
  }

  store(id: DiskId): Store {
    if (!this.#stores.has(id)) this.#stores.set(id, new Store());
    return this.#stores.get(id)!;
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
      nodeFacts: machine.nodeFacts,
      incarnation: machine.life,
      nowMs: this.#nowMs,
    });
  }

  run(ms: number, each = (): void => undefined): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      this.#nowMs += 100;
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
    if (effect.type === 'persist-service') machine.facts = effect.facts;
    else if (effect.type === 'fence') machine.fenced.push(effect.node);
    else if (effect.type === 'probe') this.#probe(machine, effect.alone === true);
    else if (effect.type === 'run-plan') this.#act(machine, effect.plan);
    else if (effect.type === 'arm-watchdog')
      desk.give({type: 'watchdog', report: {state: 'failed', detail: 'no such device'}});
    else if (effect.type === 'send' && machine.hasLink) {
      const packet = {link: effect.link, bytes: machine.garble(effect.bytes), from: '::1'};
      for (const other of this.machines.values()) {
        if (other !== machine && other.hasLink) other.desk?.give({type: 'packet', ...packet});
      }
    } else if (effect.type === 'write-slot') this.#access(node, effect.disk, effect);
    else if (effect.type === 'read-slots') this.#access(node, effect.disk, null);
  }

  /** Performs a round on a store. A lost disk hangs, whereas a lost witness reports a fault. */
  #access(node: NodeName, disk: DiskId, write: (Effect & {type: 'write-slot'}) | null): void {
    const {desk, hasStore, faults, health} = this.machines.get(node)!;
    const isWitness = disk === this.config.witness?.id;
    if (!hasStore && !isWitness) return;
    const lost = {write: 'unreachable: cut', read: 'unreachable: cut'};
    const failed = hasStore ? (faults.get(disk) ?? {}) : lost;
    const {slots, oldEntries, identity} = this.store(disk);
    const result = {
      type: 'disk-state',
      disk,
      issuedMs: this.#nowMs,
      ...(isWitness && {identity, witness: health}),
    } as const;
    if (write !== null) {
      if (failed.write === undefined) slots.set(node, write.bytes);
      desk!.give({
        ...result,
        action: 'write',
        fault: failed.write ?? null,
        sequence: write.sequence,
      });
    }
    for (const peer of failed.read === undefined ? desk!.engine.peers.keys() : []) {
      const [bytes = new Uint8Array(recordBytes), oldEntry] = [
        slots.get(peer),
        oldEntries.get(peer),
      ];
      desk!.give({type: 'slot', disk, node: peer, bytes, ...(oldEntry && {oldEntry})});
    }
    desk!.give({...result, action: 'read', fault: failed.read ?? null});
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
}
