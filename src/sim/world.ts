/**
 * A whole cluster in memory: machines, daemons, links, disks and an operator, with one simulated
 * clock. The engines are the real ones. The same options and actions always give exactly the same
 * run.
 */

import {step as engineStep} from '../engine/index.ts';
import type {ClusterConfig} from '../config/types.ts';
import {keyedChecksum} from '../heartbeat/keyed-checksum.ts';
import type {Authenticator} from '../heartbeat/types.ts';
import {assert} from '../kernel/assert.ts';
import {Chance} from '../kernel/chance.ts';
import {nodeName} from '../kernel/ids.ts';
import type {LinkId, NodeName, ServiceName} from '../kernel/ids.ts';
import {plansParallelMax} from '../kernel/limits.ts';
import {VirtualClock} from '../kernel/virtual-clock.ts';
import type {Action} from './actions.ts';
import {SimEtcd} from './arbiter.ts';
import {SimBmc} from './bmc.ts';
import {Daemon, wallOffsetMs} from './daemon.ts';
import type {StepFunction} from './daemon-ports.ts';
import {SharedDisk} from './disk.ts';
import {forge} from './forgery.ts';
import {frameOrder} from './frame-order.ts';
import {applyToMachine} from './machine-actions.ts';
import type {MachineAction} from './machine-actions.ts';
import {Machine} from './machine.ts';
import {applyToDisks, applyToEtcd, applyToNetwork} from './media-actions.ts';
import {Network} from './network.ts';
import type {Packet} from './network.ts';
import type {Observer} from './observer.ts';
import {SimOperator} from './operator.ts';
import {asRead, asVersion, isReadable} from './other-version.ts';
import type {Version} from './other-version.ts';
import {Pace, paceLimits} from './pace.ts';
import type {PaceLimits} from './pace.ts';
import {combine} from './observers.ts';
import type {Behaviour} from './resource.ts';
import type {SlotNews} from './servant.ts';
import {configOf, defaultService, simClusterName} from './shape.ts';
import type {ClusterShape} from './shape.ts';
import {applyToService} from './service-actions.ts';
import {skewed} from './skew.ts';
import type {SkewKind} from './skew.ts';

export interface WorldOptions {
  readonly shape: ClusterShape;
  /**
   * A complete configuration to use instead of `shape`. Scripts then have the default durations.
   */
  readonly config?: ClusterConfig;
  readonly seed: number;
  /** True if clocks differ slightly and timers are late. Otherwise everything is exact. */
  readonly noise: boolean;
  readonly observers: (world: World) => readonly Observer[];
  /** A replacement for the engine's `step` function, so that tests can inject a defect. */
  readonly step?: StepFunction;
  readonly limits?: PaceLimits;
}

interface Seat {
  readonly machine: Machine;
  config: ClusterConfig;
  daemon: Daemon | null;
  /** The links whose cable is unplugged at this node. */
  readonly unplugged: Set<LinkId>;
  /** The fence device of the node. Null if no node can fence it. */
  readonly bmc: SimBmc | null;
  version: Version;
}

/** The time from power on to the start of the daemon, ms. */
const bootMs = 5_000;
const ratePpmMax = 500;

export class World {
  readonly clock = new VirtualClock();
  readonly shape: ClusterShape;
  readonly config: ClusterConfig;
  readonly network: Network;
  readonly disks: readonly SharedDisk[];
  /** The simulated etcd. Null if none is configured. */
  readonly etcd: SimEtcd | null;
  readonly #seats = new Map<NodeName, Seat>();
  readonly #observer: Required<Observer>;
  readonly #step: StepFunction;
  readonly #auth: Authenticator = keyedChecksum(simClusterName, [{id: 1, seed: 1}]);
  readonly #chance: Chance;
  readonly #noise: boolean;
  readonly #pace: Pace;
  readonly #operator: SimOperator;
  #isRough: boolean;

  constructor(options: WorldOptions) {
    const {shape, seed, noise} = options;
    this.shape = shape;
    this.#isRough = shape.rough === true;
    this.config = options.config ?? configOf(shape);
    this.#noise = noise;
    this.#step = options.step ?? engineStep;
    this.#pace = new Pace(options.limits ?? paceLimits);
    this.#chance = new Chance(seed);
    const {nodes, links, disks} = this.config;
    this.network = new Network({
      clock: this.clock,
      chance: this.#chance.fork(),
      links: links.map((link) => link.id),
      nodes,
      deliver: (packet) => this.#deliver(packet),
    });
    this.disks = disks.map((disk) => new SharedDisk(disk, this.clock, this.#chance.fork()));
    const {arbiter} = this.config;
    this.etcd = arbiter === null ? null : new SimEtcd(arbiter, this.clock, this.#chance.fork());
    for (const node of nodes) this.#addSeat(node);
    // Put the endless-loop check before the other observers, so that it can abort the run first.
    const pace: Observer = {onTurn: (turn) => this.#pace.turn(turn)};
    this.#observer = combine([pace, ...options.observers(this)]);
    this.#operator = new SimOperator(this, this.#observer);
  }

  get nodes(): readonly NodeName[] {
    return this.config.nodes;
  }

  machine(node: NodeName): Machine {
    return this.#seat(node).machine;
  }

  /** The version of the heartbeats that the node sends. */
  version(node: NodeName): Version {
    return this.#seat(node).version;
  }

  /** The daemon of the node, running or paused. Null if there is none. */
  daemon(node: NodeName): Daemon | null {
    return this.#seat(node).daemon;
  }

  /** The fence device of a node that has one. */
  bmc(node: NodeName): SimBmc {
    const {bmc} = this.#seat(node);
    assert(bmc !== null, `${node} has no power switch`);
    return bmc;
  }

  /** Throws `Runaway` if the run makes no progress. */
  runUntil(atMs: number): void {
    this.clock.runUntil(atMs, (dueMs, waiting) => this.#pace.timer(dueMs, waiting));
  }

  apply(action: Action): void {
    this.#observer.onAction(this.clock.nowMs());
    switch (action.verb) {
      case 'boot':
        return this.#boot(nodeName(action.node));
      case 'crash':
        return this.#crash(nodeName(action.node));
      case 'kill-daemon':
        return this.#endDaemon(nodeName(action.node));
      case 'start-daemon':
        return this.#startDaemon(nodeName(action.node));
      case 'pause':
      case 'resume':
        return this.#pause(nodeName(action.node), action.verb === 'pause');
      case 'suspend':
      case 'wake':
        return this.#suspend(nodeName(action.node), action.verb === 'suspend');
      case 'skew':
      case 'unskew':
        return this.#reload(nodeName(action.node), action.verb === 'skew' ? action.kind : null);
      case 'speaks':
        this.#seat(nodeName(action.node)).version = action.version;
        return;
      case 'storage':
      case 'clock':
      case 'date':
      case 'load':
        return applyToMachine(this.machine(nodeName(action.node)), action);
      case 'state-tear':
      case 'state-back':
        return this.#changeState(nodeName(action.node), action);
      case 'ha':
        return this.#operator.order(nodeName(action.node), action.command);
      case 'repair-all':
        return this.#repairAll();
      case 'cut':
      case 'heal':
      case 'weather':
        return applyToNetwork(this.network, this.config, action);
      case 'unplug':
      case 'plug':
        return this.#plug(nodeName(action.node), action.link, action.verb === 'plug');
      case 'disk':
      case 'rollback':
        return applyToDisks(this.disks, action);
      case 'etcd':
      case 'etcd-members':
        return applyToEtcd(this.etcd, this.nodes, action);
      case 'bmc':
      case 'ping':
      case 'clients':
        return this.#applyToSeats(action);
      case 'script':
      case 'probe-answers':
      case 'die':
      case 'appear':
        return applyToService(this.machine(nodeName(action.node)), action);
      case 'inject':
        return this.#inject(action);
    }
  }

  #applyToSeats(action: Action & {readonly verb: 'bmc' | 'ping' | 'clients'}): void {
    for (const [node, seat] of this.#seats) {
      if (action.node !== '*' && action.node !== node) continue;
      if (action.verb === 'ping') seat.machine.hasPing = action.mode === 'ok';
      else if (action.verb === 'clients') seat.machine.hasClients = action.mode === 'ok';
      else if (seat.bmc !== null) seat.bmc.mode = action.mode;
    }
  }

  #addSeat(node: NodeName): void {
    const ppm = this.#noise ? this.#chance.between(-ratePpmMax, ratePpmMax) : 0;
    const machine = new Machine({
      node,
      config: this.config,
      clock: this.clock,
      chance: this.#chance.fork(),
      rate: 1 + ppm / 1e6,
      isVirtual: this.shape.virtual === true,
      watchdogKind: this.shape.watchdogKind ?? 'magic-close',
      behaviour: (service) => this.#behaviour(service),
      onTruth: (service) => this.#observer.onTruth(node, service, this.clock.nowMs()),
      onExpire: () => this.#reset(node),
    });
    const bmc = this.config.fences.length === 0 ? null : this.#createBmc(machine);
    this.#seats.set(node, {
      machine,
      config: this.config,
      daemon: null,
      unplugged: new Set(),
      bmc,
      version: 'same',
    });
  }

  #createBmc(machine: Machine): SimBmc {
    const {node} = machine;
    const link = this.config.links[0]?.id;
    return new SimBmc({
      clock: this.clock,
      chance: this.#chance.fork(),
      isPowered: () => machine.powered,
      powerOff: () => this.#crash(node),
      powerOn: () => this.#boot(node),
      hasLink: (from) =>
        link === undefined ||
        (!this.network.path(link, from, node).cut && !this.network.path(link, node, from).cut),
    });
  }

  #behaviour(service: ServiceName): Behaviour {
    const shape = this.shape.services.find((one) => one.name === service) ?? defaultService;
    const {startMs, stopMs} = shape;
    return {start: 'ok', stop: 'ok', probe: 'ok', startMs, stopMs};
  }

  #boot(node: NodeName): void {
    const {machine} = this.#seat(node);
    if (machine.powered) return;
    machine.powerOn();
    const {bootId} = machine;
    this.#observer.onDaemon(node, 'power-on', this.clock.nowMs());
    this.clock.at(this.clock.nowMs() + (this.#noise ? bootMs : 0), () => {
      if (machine.powered && machine.bootId === bootId) this.#startDaemon(node);
    });
  }

  #crash(node: NodeName): void {
    const {machine} = this.#seat(node);
    if (!machine.powered) return;
    this.#endDaemon(node);
    machine.powerOff();
    this.#observer.onDaemon(node, 'power-off', this.clock.nowMs());
  }

  /** Simulates a watchdog reset or a self-fence: powers the node off, and then boots it again. */
  #reset(node: NodeName): void {
    this.#crash(node);
    this.clock.at(this.clock.nowMs() + bootMs, () => this.#boot(node));
  }

  #endDaemon(node: NodeName): void {
    const seat = this.#seat(node);
    if (seat.daemon === null) return;
    seat.daemon.kill();
    seat.daemon = null;
    seat.machine.watchdog.close();
    for (const {name} of this.config.services) {
      for (const resource of seat.machine.resourcesOf(name)) resource.noteDaemonEnd();
    }
    this.#observer.onDaemon(node, 'down', this.clock.nowMs());
  }

  #startDaemon(node: NodeName): void {
    const seat = this.#seat(node);
    const {machine} = seat;
    if (seat.daemon !== null || !machine.powered) return;
    const incarnation = machine.storage.nextIncarnation(
      wallOffsetMs + this.clock.nowMs() + machine.dateOffMs,
    );
    // The daemon can not start without saving its new incarnation number. If the write has failed,
    // retry in a second, as systemd would.
    if (incarnation === null) {
      const {bootId} = machine;
      this.clock.at(this.clock.nowMs() + 1_000, () => {
        if (machine.bootId === bootId) this.#startDaemon(node);
      });
      return;
    }
    this.#observer.onDaemon(node, 'up', this.clock.nowMs());
    const daemon: Daemon = new Daemon(
      {
        clock: this.clock,
        machine,
        config: seat.config,
        auth: this.#auth,
        disks: this.disks,
        etcd: this.etcd,
        bmc: (target) => this.bmc(target),
        hasPing: () => machine.hasPing,
        observer: this.#observer,
        onSlotHeard: (disk, news) => this.#onSlotHeard(node, disk, news),
        step: this.#step,
        rough: this.#isRough ? this.#chance.fork() : null,
        lateness: this.#noise ? this.#chance.fork() : null,
        send: (link, bytes) =>
          this.network.send(link, node, asVersion(bytes, seat.version, this.#auth)),
        onReply: (id, answer) => this.#operator.onReply(node, id, answer),
        onFence: () => this.#reset(node),
        parallelMax: this.shape.plans ?? plansParallelMax,
        onExit: () => {
          if (seat.daemon === daemon) this.#endDaemon(node);
        },
      },
      incarnation,
    );
    seat.daemon = daemon;
    this.#tellUnplugged(node);
  }

  /**
   * Tells the engine which links are unplugged. This is needed after a daemon start and after a
   * configuration change, when the engine has no link state yet.
   */
  #tellUnplugged(node: NodeName): void {
    for (const link of this.#seat(node).unplugged) this.#tellLink(node, link);
  }

  #tellLink(node: NodeName, link: LinkId): void {
    const {daemon, unplugged} = this.#seat(node);
    const fault = unplugged.has(link) ? 'no carrier' : null;
    daemon?.give({type: 'link-state', link, fault});
  }

  #pause(node: NodeName, paused: boolean): void {
    const {daemon} = this.#seat(node);
    if (daemon === null || daemon.paused === paused) return;
    this.#observer.onDaemon(node, paused ? 'paused' : 'resumed', this.clock.nowMs());
    if (paused) daemon.pause();
    else daemon.resume();
  }

  #suspend(node: NodeName, suspended: boolean): void {
    const {watchdog} = this.machine(node);
    if (suspended) watchdog.suspend();
    else watchdog.wake();
    this.#pause(node, suspended);
  }

  /**
   * Changes the saved state of a node. Does nothing while its daemon runs, because the daemon would
   * overwrite the change.
   */
  #changeState(node: NodeName, action: MachineAction): void {
    const {machine, daemon} = this.#seat(node);
    if (daemon !== null) return;
    applyToMachine(machine, action);
    const {services, node: facts} = machine.storage.facts();
    const nowMs = this.clock.nowMs();
    this.#observer.onDurable(node, {type: 'persist-node', facts}, nowMs);
    for (const [service, one] of services) {
      this.#observer.onDurable(node, {type: 'persist-service', service, facts: one}, nowMs);
    }
  }

  #reload(node: NodeName, kind: SkewKind | null): void {
    const seat = this.#seat(node);
    const config = kind === null ? this.config : skewed(this.config, kind);
    if (seat.config.digest === config.digest) return;
    seat.config = config;
    seat.daemon?.give({type: 'reload', config: seat.config});
    this.#tellUnplugged(node);
  }

  #plug(node: NodeName, link: string, inOrder: boolean): void {
    for (const one of this.config.links) {
      if (link !== '*' && one.id !== link) continue;
      for (const other of this.nodes) {
        if (other === node) continue;
        this.network.path(one.id, node, other).cut = !inOrder;
        this.network.path(one.id, other, node).cut = !inOrder;
      }
      const {unplugged} = this.#seat(node);
      if (inOrder) unplugged.delete(one.id);
      else unplugged.add(one.id);
      this.#tellLink(node, one.id);
    }
  }

  #inject(action: Action & {readonly verb: 'inject'}): void {
    const recorded = this.network.recorded(this.#chance);
    const {daemon} = this.#seat(nodeName(action.node));
    if (daemon === null) return;
    const bytes = forge(action.kind, recorded?.bytes ?? null, this.#chance);
    const own = recorded?.link ?? this.config.links[0]!.id;
    if (action.kind === 'replay') {
      daemon.receive(own, bytes, '192.0.2.66');
      return;
    }
    const other = this.config.links.find((link) => link.id !== own)?.id;
    if (action.kind === 'other-link' && other === undefined) return;
    daemon.receiveForged(action.kind === 'other-link' ? other! : own, bytes);
  }

  #repairAll(): void {
    this.#isRough = false;
    this.network.heal();
    this.etcd?.setMajority(true);
    const verbs = ['etcd', 'bmc', 'ping', 'clients'] as const;
    for (const verb of verbs) this.apply({verb, node: '*', mode: 'ok'});
    for (const [node, seat] of this.#seats) {
      seat.machine.storage.mode = 'ok';
      for (const disk of this.disks) disk.setMode(node, 'ok');
      for (const {name} of this.config.services) {
        for (const resource of seat.machine.resourcesOf(name)) {
          Object.assign(resource.behaviour, {start: 'ok', stop: 'ok'});
          resource.unstick();
          resource.setProbe('ok');
        }
      }
      seat.version = 'same';
      seat.daemon?.smooth();
      this.#reload(node, null);
      this.#plug(node, '*', true);
      this.#suspend(node, false);
      if (seat.machine.powered) this.#startDaemon(node);
      else this.#boot(node);
    }
  }

  #deliver(packet: Packet): void {
    const {daemon, version} = this.#seat(packet.to);
    if (daemon === null) return;
    const {from, to, link: medium, sentMs} = packet;
    const atMs = this.clock.nowMs();
    if (!daemon.paused && isReadable(packet.bytes)) {
      const order = frameOrder(packet.bytes);
      this.#observer.onHeard({from, to, medium, sentMs, order, atMs, isNews: true});
    }
    daemon.receive(
      packet.link,
      asRead(packet.bytes, {version, engine: daemon.engine}),
      packet.from,
    );
  }

  #onSlotHeard(to: NodeName, disk: string, news: SlotNews): void {
    const {daemon} = this.#seat(to);
    if (daemon === null || daemon.paused) return;
    this.#observer.onHeard({...news, to, medium: disk, atMs: this.clock.nowMs()});
  }

  #seat(node: NodeName): Seat {
    const seat = this.#seats.get(node);
    assert(seat !== undefined, `no node ${node}`);
    return seat;
  }
}
