/**
 * One node of the simulated cluster: its machine, its fence device and its daemon. The node boots,
 * crashes and is reset, and its daemon starts, pauses, reloads and ends.
 */

import type {ClusterConfig} from '../../config/types.ts';
import type {Authenticator} from '../../heartbeat/types.ts';
import type {Answer} from '../../state/commands.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {LinkId, NodeName, ServiceName} from '../../base/common/ids.ts';
import {plansParallelMax} from '../../base/common/limits.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {SimEtcd} from './witness.ts';
import {SimBmc} from './bmc.ts';
import {Daemon, wallOffsetMs} from './daemon.ts';
import type {StepFunction} from './daemon-ports.ts';
import type {SharedDisk} from './disk.ts';
import {portsOf, type Files} from './files.ts';
import {frameOrder} from './frame-order.ts';
import {Guards} from './guard/guards.ts';
import {applyToMachine, type MachineAction} from './machine-actions.ts';
import {Machine} from './machine.ts';
import type {Packet, Sender} from './network.ts';
import type {DaemonEvent, Observer} from './observer.ts';
import {asVersion, isReadable, type Version} from './other-version.ts';
import type {SlotNews} from './disk-helper.ts';
import {behaviourOf, type ClusterShape} from './shape.ts';
import {skewed, type SkewKind} from './skew.ts';
import type {OwnLink} from '../../config/cluster/own-link.ts';
import {admit, type Admission} from '../../engine/index.ts';
import {storesOf} from '../../lease/groups.ts';

/** What a node needs from the cluster around it. */
export interface NodePorts {
  readonly clock: VirtualClock;
  readonly shape: ClusterShape;
  /** The files with which the node is installed. */
  readonly files: Files;
  readonly isClone: boolean;
  /** The configuration before any edit. */
  readonly config: ClusterConfig;
  readonly firstName: (service: ServiceName) => ServiceName;
  readonly send: (link: LinkId, from: Sender, bytes: Uint8Array) => void;
  readonly isCut: (link: LinkId, from: NodeName, to: NodeName) => boolean;
  readonly disks: readonly SharedDisk[];
  readonly etcd: SimEtcd | null;
  readonly auth: Authenticator;
  readonly step: StepFunction;
  readonly chance: Chance;
  /** True if clocks differ slightly and timers are late. */
  readonly noise: boolean;
  /** True if a daemon that starts now provokes rare events (see rough.ts). */
  readonly isRough: () => boolean;
  /** Returns the observer. This is a function because the observers are created after the nodes. */
  readonly observer: () => Required<Observer>;
  readonly bmc: (node: NodeName) => SimBmc;
  readonly onReply: (node: NodeName, id: number, answer: Answer) => void;
}

/** The time from power on to the start of the daemon, ms. */
const bootMs = 5_000;
const ratePpmMax = 500;

export class SimNode {
  readonly name: NodeName;
  readonly machine: Machine;
  /** The fence device of the node. Null if no node can fence it. */
  readonly bmc: SimBmc | null;
  readonly guards: Guards;
  /** The software version that the node imitates in its heartbeats. */
  version: Version = 'same';
  readonly #ports: NodePorts;
  /** The links whose cable is unplugged at this node. */
  readonly #unplugged = new Set<LinkId>();
  #inForce: Files;
  /** What the operator has last put on the node: its files, or a skewed variant of them. */
  #loaded: Files;
  /** The files that the daemon may still put in force: proposed ones, or those before its start. */
  #other: Files | null = null;
  /** The files that the node has had, oldest first. */
  readonly #history: {readonly files: Files; readonly sinceMs: number}[];
  #configSinceMs = -Infinity;
  #isDiscarded = false;
  /** True if its kernel is dead, and its power still on. */
  #isHung = false;
  /** True while the whole machine is paused. No process starts or continues on it then. */
  #isSuspended = false;
  #daemon: Daemon | null = null;
  /** The daemon that was shutting down at the last repair. */
  #leaver: Daemon | null = null;

  constructor(name: NodeName, ports: NodePorts) {
    const {clock, shape, config, chance, noise} = ports;
    this.name = name;
    this.#ports = ports;
    this.#inForce = this.#loaded = ports.files;
    this.#history = [{files: ports.files, sinceMs: -Infinity}];
    const ppm = noise ? chance.between(-ratePpmMax, ratePpmMax) : 0;
    this.machine = new Machine({
      node: name,
      isClone: ports.isClone,
      config,
      knowsThings: ports.files.texts !== undefined,
      firstName: ports.firstName,
      clock,
      chance: chance.fork(),
      rate: 1 + ppm / 1e6,
      isVirtual: shape.virtual === true,
      watchdogKind: shape.watchdogKind ?? 'magic-close',
      behaviour: (service, resource, index) => behaviourOf(shape, service, resource, index),
      onTruth: (service) => ports.observer().onTruth(name, service, clock.nowMs()),
      onExpire: () => this.#reset(),
    });
    this.guards = new Guards({
      clock,
      machine: this.machine,
      stores: storesOf<SharedDisk>({disks: ports.disks, witness: ports.etcd}),
      dateMs: () => wallOffsetMs + clock.nowMs() + this.machine.dateOffMs,
      acted: (news) => ports.observer().onGuard(name, news, clock.nowMs()),
      reset: () => this.#reset(),
    });
    this.bmc = config.fences.length === 0 ? null : this.#createBmc();
  }

  /** The daemon, running or paused. Null if there is none. */
  get daemon(): Daemon | null {
    return this.#daemon;
  }

  /** True if the cable of at least one link is plugged in. */
  get hasCarrier(): boolean {
    return this.#inForce.config.links.some(({id}) => !this.#unplugged.has(id));
  }

  get files(): Files {
    return this.#history.at(-1)!.files;
  }

  /** What the daemon has read last. It may not be in force yet. */
  get loaded(): Files {
    return this.#loaded;
  }

  /** The configuration in force on this node, and when it was last changed. */
  get configured(): {readonly config: ClusterConfig; readonly sinceMs: number} {
    return {config: this.#inForce.config, sinceMs: this.#configSinceMs};
  }

  boot(): void {
    const {machine} = this;
    const {clock, noise} = this.#ports;
    if (machine.powered || this.#isDiscarded) return;
    this.#isHung = false;
    if (this.bmc !== null) this.bmc.hasSwitchedOff = false;
    machine.powerOn();
    const {bootId} = machine;
    this.#report('power-on');
    clock.at(clock.nowMs() + (noise ? bootMs : 0), () => {
      if (machine.powered && machine.bootId === bootId) this.startDaemon();
    });
  }

  panic(): void {
    if (!this.machine.powered) return;
    this.crash();
    this.#isHung = true;
  }

  crash(): void {
    this.#isHung = false;
    if (!this.machine.powered) return;
    this.#isSuspended = false;
    this.endDaemon();
    this.machine.powerOff();
    this.#report('power-off');
  }

  /** Switches the machine off for good. */
  discard(): void {
    this.#isDiscarded = true;
    this.crash();
  }

  endDaemon(): void {
    if (this.#daemon === null) return;
    this.#daemon.kill();
    this.#daemon = null;
    this.machine.watchdog.close();
    for (const resource of this.machine.holdings.all) resource.noteDaemonEnd();
    this.#report('down');
  }

  startDaemon(): void {
    const {name, machine} = this;
    const ports = this.#ports;
    const {clock, auth, chance} = ports;
    if (this.#daemon !== null || !machine.powered) return;
    if (this.#isSuspended) return this.#startSoon();
    const incarnation = machine.storage.nextIncarnation(
      wallOffsetMs + clock.nowMs() + machine.dateOffMs,
    );
    // The daemon can not start without saving its new incarnation number. If the write has failed,
    // retry in a second, as systemd would.
    if (incarnation === null) return this.#startSoon();
    const before = machine.storage.accepted?.config;
    const first = this.#chooseFiles();
    this.#report('up');
    const daemon: Daemon = new Daemon(
      {
        clock,
        machine,
        config: this.#inForce.config,
        inForce: () => this.#inForce.config,
        ...(first === 'try' && {former: this.#other!.config}),
        ...(first === 'propose' && {proposed: this.#loaded.config}),
        ...(before && {before}),
        useConfig: (digest) => this.#useConfig(digest),
        auth,
        disks: ports.disks,
        etcd: ports.etcd,
        guards: this.guards,
        bmc: ports.bmc,
        hasPing: () => machine.hasPing,
        observer: ports.observer(),
        onSlotHeard: (disk, news) => this.#onSlotHeard(disk, news),
        step: ports.step,
        rough: ports.isRough() ? chance.fork() : null,
        lateness: ports.noise ? chance.fork() : null,
        send: (link, bytes, beside) =>
          ports.send(link, this.#sender(beside), asVersion(bytes, this.version, auth)),
        onReply: (id, answer) => ports.onReply(name, id, answer),
        onFence: () => this.#reset(),
        parallelMax: ports.shape.plans ?? plansParallelMax,
        onExit: () => {
          if (this.#daemon !== daemon) return;
          this.endDaemon();
          if (this.#leaver === daemon) this.#startSoon();
        },
      },
      incarnation,
    );
    this.#daemon = daemon;
    this.#tellUnplugged();
  }

  /** Boots, or starts the daemon. One that is shutting down is started again after its exit. */
  revive(): void {
    if (this.#daemon?.engine.leaving !== 'no') this.#leaver = this.#daemon;
    if (this.machine.powered) this.startDaemon();
    else this.boot();
  }

  #startSoon(): void {
    const {clock} = this.#ports;
    const {bootId} = this.machine;
    clock.at(clock.nowMs() + 1_000, () => {
      if (this.machine.bootId === bootId) this.startDaemon();
    });
  }

  #chooseFiles(): Admission['way'] {
    const {storage, bootId} = this.machine;
    if (this.files.texts) this.#loaded = this.files;
    const files = this.#loaded;
    const accepted = storage.accepted ?? files;
    const {way} = admit(files.config, {config: accepted.config, saved: storage.facts(), bootId});
    this.#other = way === 'propose' ? files : way === 'try' ? accepted : null;
    this.#putInForce(way === 'propose' ? accepted : files);
    return way;
  }

  #putInForce(files: Files): void {
    const {clock, disks} = this.#ports;
    if (files.disks !== this.#inForce.disks) {
      for (const disk of disks) disk.attach(this.name, files.disks);
    }
    if (files.config !== this.#inForce.config) this.#configSinceMs = clock.nowMs();
    this.#inForce = this.machine.storage.accepted = files;
  }

  #useConfig(digest: string): void {
    if (this.#other?.config.digest !== digest) return;
    this.#use(this.#other);
    this.#load(this.#loaded);
  }

  #use(files: Files): void {
    this.#other = null;
    this.#putInForce(files);
    this.#daemon?.reload(files.config);
    this.#tellUnplugged();
  }

  /** Why the daemon would not load these files, and what to do. */
  refusal({config}: Files): readonly string[] | null {
    const admission = this.#daemon && admit(config, this.#daemon.engine);
    return admission?.way === 'refuse' ? admission.lines : null;
  }

  /** What `ha daemon reload` does. */
  #load(files: Files): void {
    const {config} = files;
    if (files.texts && this.refusal(files) !== null) return;
    const wasProposed = this.#other !== null && this.#other === this.#loaded;
    this.#loaded = files;
    if (this.#daemon === null) return;
    if (this.refusal(files) !== null) return;
    if (config.digest === this.#inForce.config.digest) {
      // The digest leaves out many keys of a service file.
      if (wasProposed || (files.texts && config !== this.#inForce.config)) this.#use(files);
    } else {
      this.#other = files;
      this.#daemon.give({type: 'propose', config});
    }
  }

  pause(paused: boolean): void {
    const daemon = this.#daemon;
    if (daemon === null || daemon.paused === paused) return;
    if (!paused && this.#isSuspended) return;
    this.#report(paused ? 'paused' : 'resumed');
    if (paused) daemon.pause();
    else daemon.resume();
  }

  suspend(suspended: boolean): void {
    const {watchdog, powered} = this.machine;
    this.#isSuspended = suspended && powered;
    if (suspended) watchdog.suspend();
    else watchdog.wake();
    this.guards.suspend(suspended);
    this.pause(suspended);
  }

  /**
   * Changes the saved state of the node. Does nothing while its daemon runs, because the daemon
   * would overwrite the change.
   */
  changeState(action: MachineAction): void {
    if (this.#daemon !== null) return;
    applyToMachine(this.machine, action);
    this.#tellState();
  }

  /** Installs a node that has no power anew. */
  reinstall(files: Files): void {
    if (this.machine.powered) return;
    this.machine.storage.replaceBy(null);
    this.#tellState();
    this.install(files);
  }

  /** Restores the state and the files of a node that has no power from a backup. */
  restore(ageMs: number): void {
    if (this.machine.powered) return;
    this.changeState({verb: 'state-back', node: this.name, ageMs});
    const dueMs = this.#ports.clock.nowMs() - ageMs;
    this.install(this.#history.findLast(({sinceMs}) => sinceMs <= dueMs)!.files);
  }

  /** Puts these files on the node, unless they do not list it. */
  write(files: Files): void {
    if (files === this.files || !files.config.nodes.includes(this.name)) return;
    this.#history.push({files, sinceMs: this.#ports.clock.nowMs()});
  }

  install(files: Files): void {
    this.write(files);
    this.reload(null);
  }

  reload(kind: SkewKind | null): void {
    const {files} = this;
    this.#load(kind === null ? files : {...files, config: skewed(files.config, kind)});
  }

  /** Sets whether the cable of a link is plugged in at this node, and tells the engine. */
  setCarrier(link: LinkId, hasCarrier: boolean): void {
    if (hasCarrier) this.#unplugged.delete(link);
    else this.#unplugged.add(link);
    this.#tellLink(link);
  }

  deliver(packet: Packet): void {
    const {daemon} = this;
    if (daemon === null) return;
    const {from: sender, to, link: medium, sentMs} = packet;
    const from = sender.node;
    const atMs = this.#ports.clock.nowMs();
    const observer = this.#ports.observer();
    const isRead = !daemon.paused && isReadable(packet.bytes);
    if (isRead) observer.onWire(sender, this.#sender(), atMs);
    if (sender.ports !== this.#inForce.ports) {
      const isOpen = daemon.engine.change.extraLinks.some((link) => portsOf(link) === sender.ports);
      if (isOpen && !daemon.paused) daemon.give({type: 'packet-beside', bytes: packet.bytes});
      return;
    }
    if (isRead && from !== to) {
      const order = frameOrder(packet.bytes);
      observer.onHeard({from, to, medium, sentMs, order, atMs, isNews: !sender.isClone});
    }
    const address = sender.isClone ? `${from}-clone` : from;
    daemon.receive(medium, packet.bytes, address);
  }

  #sender(beside?: OwnLink): Sender {
    const ports = beside === undefined ? this.#inForce.ports : portsOf(beside);
    return {node: this.name, isClone: this.machine.isClone, ports};
  }

  /** Tells the observers what the state directory holds after it was replaced. */
  #tellState(): void {
    const {services, node: facts} = this.machine.storage.facts();
    const observer = this.#ports.observer();
    const nowMs = this.#ports.clock.nowMs();
    observer.onStateReplaced(this.name);
    observer.onDurable(this.name, {type: 'persist-node', facts}, nowMs);
    for (const [service, one] of services) {
      observer.onDurable(this.name, {type: 'persist-service', service, facts: one}, nowMs);
    }
  }

  #onSlotHeard(disk: string, news: SlotNews): void {
    if (this.#daemon === null || this.#daemon.paused) return;
    const atMs = this.#ports.clock.nowMs();
    this.#ports.observer().onHeard({...news, to: this.name, medium: disk, atMs});
  }

  #createBmc(): SimBmc {
    const {name, machine} = this;
    const {clock, config, chance, isCut} = this.#ports;
    const link = config.links[0]?.id;
    return new SimBmc({
      clock,
      chance: chance.fork(),
      isPowered: () => machine.powered || this.#isHung,
      powerOff: (order) => {
        if (machine.powered) this.#ports.observer().onSwitchOff(name, order, clock.nowMs());
        this.crash();
      },
      powerOn: () => {
        if (!this.#isHung) this.boot();
      },
      hasLink: (from) =>
        from === this.name ||
        link === undefined ||
        (!isCut(link, from, name) && !isCut(link, name, from)),
    });
  }

  /** Simulates a reset by the watchdog, the guard or the daemon: off, and then on again. */
  #reset(): void {
    const {clock} = this.#ports;
    this.crash();
    clock.at(clock.nowMs() + bootMs, () => this.boot());
  }

  /**
   * Tells the engine which links are unplugged. This is needed after a daemon start and after a
   * configuration change, when the engine has no link state yet.
   */
  #tellUnplugged(): void {
    for (const link of this.#unplugged) this.#tellLink(link);
  }

  #tellLink(link: LinkId): void {
    const fault = this.#unplugged.has(link) ? 'no carrier' : null;
    this.#daemon?.give({type: 'link-state', link, fault});
  }

  #report(event: DaemonEvent): void {
    this.#ports.observer().onDaemon(this.name, event, this.#ports.clock.nowMs());
  }
}
