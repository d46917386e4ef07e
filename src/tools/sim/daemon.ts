/**
 * One run of a simulated daemon, from start to exit. It uses the real engine, executor and runner.
 * When the daemon resumes after a pause, it behaves like Node.js: overdue timers run first, then
 * the inputs that arrived during the pause.
 */

import {WriteAheadExecutor} from '../../engine/executor.ts';
import {
  createEngine,
  currentNameOf,
  forGuard,
  nextDueMs,
  onHost,
  type Engine,
} from '../../engine/index.ts';
import type {Command} from '../../state/commands.ts';
import type {Effect} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import {isPlacedByLoad} from '../../config/options/placement.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {GuardReport} from '../../guard/types.ts';
import type {LinkId, ServiceName} from '../../base/common/ids.ts';
import {SimSupervisor} from './guard/supervisor.ts';
import {SimLeftovers} from './leftovers.ts';
import type {DaemonPorts} from './daemon-ports.ts';
import {Roughness} from './rough.ts';
import {SimShell, type ShellProcess} from './shell.ts';
import {beginSenses} from './senses.ts';
import {StorageWrites} from './storage-writes.ts';

/** The date on which the simulated machines boot. It is only used to display dates. */
export const wallOffsetMs = 1_767_225_600_000;
const roundingMs = 1e-6;
/** The longest delay of a timer on a busy machine, ms. */
const latenessMsMax = 3;

export class Daemon implements ShellProcess {
  readonly engine: Engine;
  readonly #ports: DaemonPorts;
  readonly #executor: WriteAheadExecutor;
  readonly #shell: SimShell;
  readonly #supervisor: SimSupervisor;
  /** What the guard reports before the engine exists. Null afterwards. */
  #firstReports: GuardReport[] | null = [];
  /**
   * Unblocks service starts. After a pause, starts are blocked until the daemon has read and
   * processed all queued packets.
   */
  #release: () => void = noop;
  readonly #rough: Roughness;
  readonly #inbox: Input[] = [];
  readonly #lateTimers: (() => void)[] = [];
  readonly #waiting: (() => void)[] = [];
  readonly #soon: (() => void)[] = [];
  readonly #bootId: string;
  #packetsWaiting = 0;
  #working = false;
  #paused = false;
  #dead = false;
  #armedMs = Infinity;

  constructor(ports: DaemonPorts, incarnation: number) {
    this.#ports = ports;
    const {machine, config, auth} = ports;
    this.#bootId = machine.bootId;
    this.#rough = new Roughness(ports.rough);
    this.#executor = new WriteAheadExecutor({
      timers: this,
      storage: new StorageWrites(this, machine.storage, (effect) =>
        ports.observer.onDurable(machine.node, effect, ports.clock.nowMs()),
      ),
      perform: (effect) => this.#shell.perform(effect),
      dropped: (effect) => this.#shell.dropped(effect),
      storageState: (failed, detail) => this.give({type: 'storage-state', failed, detail}),
    });
    const leftovers = new SimLeftovers({
      life: this,
      machine,
      config,
      give: (input) => this.give(input),
    });
    this.#supervisor = this.#openSupervisor();
    this.#shell = new SimShell(this, ports, {
      rough: this.#rough,
      leftovers,
      supervisor: this.#supervisor,
    });
    const nowMs = machine.localMs();
    const {engine, effects} = createEngine({
      config,
      ...(ports.former && {former: ports.former}),
      ...(ports.proposed && {proposed: ports.proposed}),
      ...(ports.before && {before: ports.before}),
      node: machine.node,
      incarnation,
      nonce: machine.nonce(),
      bootId: machine.bootId,
      facts: machine.storage.facts(),
      leftovers: leftovers.kinds(),
      load: isPlacedByLoad(config.services) ? machine.load : null,
      guard: this.#firstReports!,
      auth,
      wallOffsetMs: wallOffsetMs + machine.dateOffMs,
      nowMs,
    });
    this.engine = engine;
    this.#firstReports = null;
    this.#submit({type: 'tick'}, effects);
    leftovers.begin();
    this.#arm();
    const {hasPing} = ports;
    beginSenses({life: this, machine, config, hasPing, give: (input) => this.give(input)});
  }

  get paused(): boolean {
    return this.#paused;
  }

  get dead(): boolean {
    return this.#dead;
  }

  /** The lengths of the daemon's queues. */
  get queueSizes(): {readonly batches: number; readonly plans: number} {
    return {batches: this.#executor.waitingCount, plans: this.#shell.runner.planCount};
  }

  service(name: ServiceName): ServiceConfig | undefined {
    return onHost(this.engine, name)?.config;
  }

  nowMs(): number {
    return this.#ports.machine.localMs();
  }

  later(ms: number, run: () => void): () => void {
    const {clock, machine} = this.#ports;
    let isCancelled = false;
    const due = (): void => {
      if (this.#dead || isCancelled) return;
      if (this.#paused) this.#lateTimers.push(due);
      else this.#turn(run);
    };
    const cancel = clock.at(clock.nowMs() + ms / machine.rate, due);
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  soon(run: () => void): void {
    this.#soon.push(run);
    if (!this.#working) this.#turn(noop);
  }

  /** What a real daemon would log and survive is a defect, and ends the simulation. */
  onFault(_place: string, error: unknown): void {
    throw error;
  }

  event(run: () => void): void {
    if (this.#dead) return;
    if (this.#paused) this.#waiting.push(run);
    else this.#turn(run);
  }

  outside(ms: number, run: () => void): void {
    const {clock, machine} = this.#ports;
    clock.at(clock.nowMs() + ms, () => {
      if (machine.powered && machine.bootId === this.#bootId) run();
    });
  }

  /**
   * Delivers a packet to the daemon. Returns false if the packet is dropped because the queue is
   * full or the daemon has exited.
   */
  receive(link: LinkId, bytes: Uint8Array, from: string): boolean {
    if (this.#dead) return false;
    if (this.#paused) {
      if (this.#packetsWaiting >= this.#rough.packetsMax) return false;
      this.#packetsWaiting += 1;
    }
    this.event(() => this.give({type: 'packet', link, bytes, from}));
    return true;
  }

  /**
   * Delivers a forged packet to the engine. The rule checks are called before and after the
   * delivery, to verify that the packet changes nothing.
   */
  receiveForged(link: LinkId, bytes: Uint8Array): void {
    const {observer, machine} = this.#ports;
    this.event(() => {
      this.#tickIfDue();
      observer.onForgery(machine.node, this.engine, 'before');
      this.#step({type: 'packet', link, bytes, from: '192.0.2.66'});
      observer.onForgery(machine.node, this.engine, 'after');
    });
  }

  command(id: number, command: Command, actor: string): void {
    this.event(() => this.give({type: 'command', id, command, actor}));
  }

  reload(config: ClusterConfig): void {
    this.give({type: 'reload', config});
    this.event(() => this.#supervisor.apply(config));
  }

  give(input: Input): void {
    const lateMs = this.#rough.lateMs(input);
    if (lateMs === 0) this.#take(input);
    else this.later(lateMs, () => this.#take(input));
  }

  #take(input: Input): void {
    if (this.#dead) return;
    this.#inbox.push(input);
    if (!this.#paused) this.#turn(noop);
  }

  pause(): void {
    this.#paused = true;
  }

  /** Resumes the paused daemon: runs the overdue timers, and then processes the queued inputs. */
  resume(): void {
    this.#paused = false;
    this.#packetsWaiting = 0;
    this.#armedMs = Infinity;
    this.#turn(() => this.#tickIfDue());
    for (const due of this.#lateTimers.splice(0)) due();
    for (const run of this.#waiting.splice(0)) this.#turn(run);
  }

  /** True while the daemon provokes rare events. */
  get isRough(): boolean {
    return this.#rough.isActive;
  }

  /** Stops provoking rare events (see rough.ts). */
  smooth(): void {
    this.#rough.end();
  }

  /** Kills the daemon process. Scripts and disk I/O that it has started keep running. */
  kill(): void {
    this.#dead = true;
    this.#shell.close();
  }

  #openSupervisor(): SimSupervisor {
    const {guards, config} = this.#ports;
    const supervisor = new SimSupervisor({
      life: this,
      guards,
      service: (name) => forGuard(this.engine, name),
      engine: () => this.engine,
      report: (report) => {
        if (this.#firstReports === null) this.give({type: 'guard', report});
        else this.#firstReports.push(report);
      },
    });
    supervisor.begin(config);
    return supervisor;
  }

  /**
   * Calls `run`, processes all inputs that were queued as a result, and then sets the timer for the
   * next event.
   */
  #turn(run: () => void): void {
    if (this.#working) {
      run();
      return;
    }
    this.#working = true;
    run();
    this.#runSoon();
    for (let input = this.#inbox.shift(); input !== undefined; input = this.#inbox.shift()) {
      this.#tickIfDue();
      this.#runSoon();
      if (this.#dead) break;
      this.#step(input);
      this.#runSoon();
    }
    this.#working = false;
    this.#arm();
  }

  #runSoon(): void {
    while (this.#soon.length > 0 && !this.#dead) this.#soon.shift()!();
  }

  #tickIfDue(): void {
    if (this.#dead || this.nowMs() < nextDueMs(this.engine)) return;
    this.#step({type: 'tick'});
  }

  #step(input: Input): void {
    this.#submit(input, this.#ports.step(this.engine, input, this.nowMs()));
  }

  #submit(input: Input, effects: readonly Effect[]): void {
    const {observer, machine, clock} = this.#ports;
    const {engine} = this;
    // The checks know a service by the name that the engine has for it.
    const renamed = (one: Effect): Effect =>
      one.type === 'run-plan'
        ? {...one, plan: {...one.plan, service: currentNameOf(engine, one.plan.service)}}
        : one;
    const shown = engine.byOldName.size > 0 ? effects.map(renamed) : effects;
    const turn = {node: machine.node, engine, input, effects: shown, atMs: clock.nowMs()};
    observer.onTurn(turn);
    const done = input.type === 'drained' ? () => this.#goOn() : noop;
    if (effects.length === 0) {
      done();
      return;
    }
    observer.onEffects(turn);
    // After a pause, the engine emits `drain`, a request to read all queued packets. Block all
    // starts until the packets are read, because they could show that a peer has taken over. The
    // block is in the script runner, because a start that was decided before the pause could
    // already be waiting in the runner's queue.
    if (effects.some(({type}) => type === 'drain')) this.#release = this.#shell.runner.hold();
    this.#executor.submit(effects, done);
    for (const effect of effects) {
      if (effect.type !== 'run-plan') continue;
      const service = this.service(effect.plan.service);
      if (service !== undefined) this.#shell.runner.lookAhead(effect.plan, service);
    }
  }

  /** Unblocks starts, unless the node has reset itself in the meantime. */
  #goOn(): void {
    if (!this.#dead) this.#release();
  }

  #arm(): void {
    if (this.#dead || this.#paused) return;
    const {machine, clock, lateness} = this.#ports;
    const dueMs = nextDueMs(this.engine);
    if (this.#armedMs <= dueMs || dueMs === Infinity) return;
    this.#armedMs = dueMs;
    const lateMs = lateness === null ? 0 : lateness.fraction() * latenessMsMax;
    // Add `roundingMs` to make up for rounding errors in the conversion from the machine's clock to
    // simulated time. Otherwise the timer could fire slightly early and be set again, forever.
    clock.at(machine.virtualMs(dueMs) + roundingMs + lateMs, () => this.#onTimer(dueMs));
  }

  #onTimer(dueMs: number): void {
    if (this.#dead || this.#paused || this.#armedMs !== dueMs) return;
    this.#armedMs = Infinity;
    this.#turn(() => this.#tickIfDue());
  }
}

function noop(): void {}
