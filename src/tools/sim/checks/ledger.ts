/**
 * Records the facts that the rule checks need: which node received whose heartbeats, which daemon
 * was paused, and what was saved. To be independent of the code under test, the facts are taken
 * from the events of the simulation, never from an engine's internal state.
 */

import type {ServiceConfig} from '../../../config/types.ts';
import type {ServiceFacts} from '../../../state/saved-state.ts';
import type {RecordEntry} from '../../../state/effects.ts';
import type {FenceReport} from '../../../failover/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {ServiceState} from '../../../base/common/words.ts';
import type {DaemonEvent, Heard, Observer, Turn} from '../observer.ts';
import type {DurableEffect} from '../storage.ts';
import {frameOrder, incarnationOf, sequenceOf} from '../frame-order.ts';
import type {World} from '../world.ts';
import {PairMap} from './pair-map.ts';

/** A time span that may not have ended yet. */
interface Span {
  sinceMs: number;
  untilMs: number;
}

/** An uninterrupted series of heartbeats from one node to another. */
interface HeardRun {
  lastMs: number;
  /** The arrival time of the second-newest heartbeat. */
  beforeMs: number;
  /**
   * The creation times of the newest heartbeat (`made`) and of the second-newest (`beforeMade`).
   */
  made: Made;
  beforeMade: Made;
  sinceMs: number;
}

/** The heartbeats that one node has received from another. */
interface Ear {
  run: HeardRun | null;
  /**
   * When the receiver last saw any heartbeat of the sender, or -Infinity. This includes a heartbeat
   * found on the first read of a shared disk. The field `run` ignores such a heartbeat, because it
   * may have been written long ago.
   */
  seenMs: number;
  /**
   * For each link or disk, the `frameOrder` of the newest heartbeat received over it. The map is
   * kept when the receiving daemon restarts.
   */
  readonly newest: Map<string, number>;
  /** When the newest of all those arrived, and the one before it. */
  latestMs?: readonly [number, number];
}

/**
 * When a heartbeat was created, both as simulated time and as the value of `Ledger.turn`. A
 * heartbeat reports the sender's state at creation, even if a slow disk delays its sending.
 */
interface Made {
  readonly atMs: number;
  readonly turn: number;
}

export interface KnownState {
  readonly state: ServiceState;
  readonly sinceMs: number;
  /**
   * The value of the logical clock `Ledger.turn` when the service entered this state. A heartbeat
   * reports this state if it was created at that value or later.
   */
  readonly turn: number;
}

/** The content of a saved `verdict` record. */
export interface KnownVerdict {
  readonly over: string;
  readonly proof: string;
  readonly reason: string;
  readonly epoch: number;
}

const neverMade: Made = {atMs: -Infinity, turn: -1};
const noSpan: Readonly<Span> = {sinceMs: -Infinity, untilMs: -Infinity};

export class Ledger implements Observer {
  readonly world: World;
  readonly #gapMs: number;
  readonly #ears = new PairMap<Ear>(() => ({run: null, seenMs: -Infinity, newest: new Map()}));
  /**
   * The creation time of each heartbeat, indexed by node, daemon incarnation and sequence number.
   */
  readonly #made = new Map<NodeName, Map<number, Made[]>>();
  readonly #blind = new Map<NodeName, Span>();
  readonly #states = new Map<string, KnownState>();
  readonly #undoing = new Map<string, number>();
  readonly #facts = new Map<string, ServiceFacts>();
  readonly #nodeFrozen = new Map<NodeName, boolean>();
  readonly #plans = new Map<string, RecordEntry>();
  readonly #booting = new Set<NodeName>();
  readonly #liedAbout = new Set<NodeName>();
  readonly #verdicts = new Map<string, KnownVerdict[]>();
  #clonedMs = -Infinity;

  /**
   * A logical clock for the whole cluster. It counts the engine steps, on any node, that produced a
   * decision.
   */
  turn = 0;

  constructor(world: World) {
    this.world = world;
    this.#gapMs = 2.5 * world.config.timing.beatMs;
  }

  /** Returns when node `to` last received a fresh heartbeat from node `from`, or -Infinity. */
  heardMs(to: NodeName, from: NodeName): number {
    const run = this.#ears.of(to, from).run;
    if (run === null) return -Infinity;
    // The simulator runs timers before it delivers packets that are due at the same instant. So a
    // heartbeat that arrived at exactly the current time came too late for the decision that is
    // being checked. In that case, use the previous heartbeat.
    return run.lastMs < this.world.clock.nowMs() ? run.lastMs : run.beforeMs;
  }

  /** Like `heardMs`, but without a slot or a packet that is older than one heard before. */
  latestMs(to: NodeName, from: NodeName): number {
    const [lastMs, beforeMs] = this.#ears.of(to, from).latestMs ?? [-Infinity, -Infinity];
    return Math.min(this.heardMs(to, from), lastMs < this.world.clock.nowMs() ? lastMs : beforeMs);
  }

  /**
   * Like `heardMs`, but also counts a heartbeat that node `to` found on its first read of a shared
   * disk. Such a heartbeat may be stale.
   */
  seenMs(to: NodeName, from: NodeName): number {
    return this.#ears.of(to, from).seenMs;
  }

  /**
   * Returns the creation time of the newest heartbeat that node `to` has received from node `from`.
   */
  heardMade(to: NodeName, from: NodeName): Made {
    const run = this.#ears.of(to, from).run;
    if (run === null) return neverMade;
    return run.lastMs < this.world.clock.nowMs() ? run.made : run.beforeMade;
  }

  /**
   * Returns how long two nodes have been in uninterrupted contact. 0 if they have no contact now.
   */
  contactMs(left: NodeName, right: NodeName): number {
    const runs = [this.#ears.of(left, right).run, this.#ears.of(right, left).run];
    const nowMs = this.world.clock.nowMs();
    let contactMs = Infinity;
    for (const run of runs) {
      if (run === null || nowMs - run.lastMs > this.#gapMs) return 0;
      contactMs = Math.min(contactMs, nowMs - run.sinceMs);
    }
    return contactMs;
  }

  /**
   * Returns the most recent period in which the node's daemon was paused or not running. `untilMs`
   * is Infinity if that period has not ended.
   */
  blind(node: NodeName): Readonly<Span> {
    return this.#blind.get(node) ?? noSpan;
  }

  state(node: NodeName, service: ServiceName): KnownState | undefined {
    return this.#states.get(`${node}/${service}`);
  }

  /**
   * Returns when the node began to roll back an interrupted action of the service. Null if no
   * rollback is in progress.
   */
  undoingMs(node: NodeName, service: ServiceName): number | null {
    return this.#undoing.get(`${node}/${service}`) ?? null;
  }

  /** Returns the service's state as last saved by the node. */
  facts(node: NodeName, service: ServiceName): ServiceFacts | undefined {
    return this.#facts.get(`${node}/${service}`);
  }

  /** The service as it was before any edit. */
  first(service: ServiceName): ServiceConfig {
    const first = this.world.firstName(service);
    return this.world.firstConfig.services.find(({name}) => name === first)!;
  }

  isNodeFrozen(node: NodeName): boolean {
    return this.#nodeFrozen.get(node) ?? false;
  }

  /** The saved record of the action. */
  plan(node: NodeName, id: string): RecordEntry | undefined {
    return this.#plans.get(`${node}/${id}`);
  }

  verdicts(node: NodeName, service: ServiceName): readonly KnownVerdict[] {
    return this.#verdicts.get(`${node}/${service}`) ?? [];
  }

  onHeard({from, to, medium, sentMs, order, atMs, isNews}: Heard): void {
    const ear = this.#ears.of(to, from);
    ear.seenMs = atMs;
    if (!isNews) return;
    // A duplicate, or a heartbeat that was overtaken by a newer one, contains nothing new.
    if (order <= (ear.newest.get(medium) ?? 0)) return;
    if (order > Math.max(...ear.newest.values())) ear.latestMs = [atMs, ear.latestMs?.[0] ?? 0];
    ear.newest.set(medium, order);
    const {run} = ear;
    const known = run?.made ?? neverMade;
    const told = this.#toldOf(from, order) ?? {atMs: sentMs, turn: known.turn};
    const made = told.atMs >= known.atMs ? told : known;
    if (run === null || atMs - run.lastMs > this.#gapMs) {
      const beforeMs = run?.lastMs ?? -Infinity;
      ear.run = {lastMs: atMs, beforeMs, made, beforeMade: known, sinceMs: atMs};
      return;
    }
    if (atMs > run.lastMs) Object.assign(run, {beforeMs: run.lastMs, beforeMade: run.made});
    run.lastMs = atMs;
    run.made = made;
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    if (event === 'power-off') this.#liedAbout.delete(node);
    if (event === 'power-on') this.#booting.add(node);
    if (event === 'up') this.#booting.delete(node);
    const span = this.#blind.get(node);
    const lasts = span?.untilMs === Infinity;
    // A node that wakes reads the heartbeats that a clone has sent meanwhile.
    if (event === 'resumed' && lasts && this.#clonedMs >= span.sinceMs) this.#clonedMs = atMs;
    if (event === 'down' || event === 'paused') {
      if (!lasts) this.#blind.set(node, {sinceMs: atMs, untilMs: Infinity});
    } else if ((event === 'up' || event === 'resumed') && span !== undefined) span.untilMs = atMs;
    if (event !== 'up' && event !== 'down') return;
    forget(this.#states, node);
    for (const ear of this.#ears.allOf(node)) {
      ear.run = null;
      ear.seenMs = -Infinity;
    }
  }

  /**
   * True if a fence device has falsely reported `node` as off, and the daemons had no way to detect
   * that. A false report from a device that is not connected to the node at all (mode `stranger` in
   * bmc.ts) does not count: the daemons are expected to detect that fault.
   */
  isLiedAbout(node: NodeName): boolean {
    return this.#liedAbout.has(node);
  }

  /** True if the machine is off, or was off and its daemon has not started yet. */
  wasSwitchedOff(node: NodeName): boolean {
    return !this.world.machine(node).powered || this.#booting.has(node);
  }

  onFenceEnd(node: NodeName, over: NodeName, {off}: FenceReport): void {
    if (off) this.onReadOff(node, over);
  }

  onReadOff(_node: NodeName, over: NodeName): void {
    const isStranger = this.world.bmc(over).mode === 'stranger';
    if (!isStranger && this.world.machine(over).powered) this.#liedAbout.add(over);
  }

  /** True while a clone runs, and for as long after its end as the nodes may remember it. */
  isCloneRemembered(): boolean {
    const {clock, config} = this.world;
    return clock.nowMs() - this.#clonedMs < config.timing.holdDownMsMax + config.timing.deadMs;
  }

  onCloneEffects({atMs}: Turn): void {
    this.#clonedMs = atMs;
  }

  onStateReplaced(node: NodeName): void {
    forget(this.#facts, node);
  }

  onEffects({node, effects, atMs}: Turn): void {
    this.turn += 1;
    const made = {atMs, turn: this.turn};
    for (const effect of effects) {
      if (effect.type === 'send' || effect.type === 'write-slot') {
        this.#noteMade(node, frameOrder(effect.bytes), made);
      }
      if (effect.type === 'abort-plan') this.#undoing.set(`${node}/${effect.service}`, atMs);
      if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
      const {service, data} = effect.entry;
      const state = data['to'] as ServiceState;
      this.#states.set(`${node}/${service}`, {state, sinceMs: atMs, turn: this.turn});
      this.#undoing.delete(`${node}/${service}`);
    }
  }

  onDurable(node: NodeName, effect: DurableEffect): void {
    if (effect.type === 'persist-service') {
      this.#facts.set(`${node}/${effect.service}`, effect.facts);
    } else if (effect.type === 'persist-node') {
      const {frozen, clusterFrozen} = effect.facts;
      this.#nodeFrozen.set(node, frozen !== null || clusterFrozen !== null);
    } else if (effect.entry.kind === 'plan') {
      this.#plans.set(`${node}/${String(effect.entry.data['plan'])}`, effect.entry);
    } else if (effect.entry.kind === 'verdict') this.#noteVerdict(node, effect.entry);
  }

  #toldOf(node: NodeName, order: number): Made | undefined {
    return this.#made.get(node)?.get(incarnationOf(order))?.[sequenceOf(order)];
  }

  #noteMade(node: NodeName, order: number, made: Made): void {
    const lives = this.#made.get(node) ?? new Map<number, Made[]>();
    this.#made.set(node, lives);
    const frames = lives.get(incarnationOf(order)) ?? [];
    lives.set(incarnationOf(order), frames);
    frames[sequenceOf(order)] = made;
  }

  #noteVerdict(node: NodeName, {service, data, cause}: RecordEntry): void {
    const key = `${node}/${service}`;
    const list = this.#verdicts.get(key) ?? [];
    list.push({
      over: String(data['over']),
      proof: String(data['proof']),
      reason: cause.reason,
      epoch: Number(data['epoch']),
    });
    this.#verdicts.set(key, list);
  }
}

/** Deletes the entries of a node from a map whose keys are `node/service`. */
function forget(map: Map<string, unknown>, node: NodeName): void {
  for (const key of map.keys()) if (key.startsWith(`${node}/`)) map.delete(key);
}
