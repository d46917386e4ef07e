/**
 * A whole cluster in memory: machines, daemons, links, disks and an operator, with one simulated
 * clock. The engines are the real ones. The same options and actions always give exactly the same
 * run.
 */

import {step as engineStep} from '../../engine/index.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {keyedChecksum} from '../../heartbeat/keyed-checksum.ts';
import {assert} from '../../base/common/assert.ts';
import {Chance} from '../../base/common/chance.ts';
import {nodeName, serviceName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import {VirtualClock} from '../../base/common/virtual-clock.ts';
import {formatAction, type Action, type Maintenance} from './actions.ts';
import {SimEtcd} from './witness.ts';
import type {SimBmc} from './bmc.ts';
import {Clones} from './clones.ts';
import type {CopyAction} from './copies/copy.ts';
import {Replication} from './replication.ts';
import type {Daemon} from './daemon.ts';
import type {StepFunction} from './daemon-ports.ts';
import {BlockDevice} from './block-device.ts';
import {SimBucket} from './bucket.ts';
import type {SharedDisk} from './disk.ts';
import {applyFrom, stepsLeft} from './finish-edits.ts';
import {edited, firstFiles, formatEdit, type Edit, type Files} from './files.ts';
import {forge} from './forgery.ts';
import {applyToMachine} from './machine-actions.ts';
import type {Machine} from './machine.ts';
import {applyToDisks, applyToEtcd, applyToMedia, applyToNetwork} from './media-actions.ts';
import type {StoreAction} from './store-faults.ts';
import {Network} from './network.ts';
import {SimNode, type NodePorts} from './node.ts';
import type {Observer} from './observer.ts';
import {SimOperator} from './operator.ts';
import type {Version} from './other-version.ts';
import {Pace, paceLimits, type PaceLimits} from './pace.ts';
import {combine} from './observers.ts';
import {simClusterName, type ClusterShape} from './shape.ts';
import {applyToService, canHappen} from './service-actions.ts';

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

export class World {
  readonly clock = new VirtualClock();
  readonly shape: ClusterShape;
  /** The configuration before any edit. */
  readonly firstConfig: ClusterConfig;
  readonly network: Network;
  readonly disks: readonly SharedDisk[];
  /** The simulated etcd. Null if none is configured. */
  readonly etcd: SimEtcd | null;
  /** Null unless a service has copies. */
  readonly replication: Replication | null;
  readonly #nodes = new Map<NodeName, SimNode>();
  readonly #observer: Required<Observer>;
  readonly #chance: Chance;
  readonly #pace: Pace;
  readonly #operator: SimOperator;
  readonly #clones: Clones;
  /** For each renamed service, the name that it has in `firstConfig`. */
  readonly #firstNames = new Map<ServiceName, ServiceName>();
  /** The advice that the operator has followed. What was tried least recently comes next. */
  readonly #followed: string[] = [];
  /** The files with all edits so far. */
  #files: Files;
  #isRough: boolean;

  constructor(options: WorldOptions) {
    const {shape, seed, noise} = options;
    this.shape = shape;
    this.#isRough = shape.rough === true;
    this.#files = options.config ? {config: options.config, ports: 0, disks: 0} : firstFiles(shape);
    this.firstConfig = this.#files.config;
    this.#pace = new Pace(options.limits ?? paceLimits);
    this.#chance = new Chance(seed);
    const {nodes, links, disks} = this.config;
    this.network = new Network({
      clock: this.clock,
      chance: this.#chance.fork(),
      links: links.map((link) => link.id),
      nodes,
      deliver: (packet) => {
        this.#node(packet.to).deliver(packet);
        this.#clones.of(packet.to)?.deliver(packet);
      },
    });
    this.disks = disks.map((disk) =>
      disk.bucket === undefined
        ? new BlockDevice(disk, this.clock, this.#chance.fork())
        : SimBucket.of(shape.bucket ?? 'conditional', disk, this.clock, this.#chance.fork()),
    );
    const {witness} = this.config;
    this.etcd = witness === null ? null : new SimEtcd(witness, this.clock, this.#chance.fork());
    const ports: NodePorts = {
      clock: this.clock,
      shape,
      files: this.#files,
      isClone: false,
      config: this.config,
      firstName: (service) => this.firstName(service),
      send: (link, from, bytes) => {
        this.network.send(link, from, bytes);
        this.#clones.echo(link, from, bytes);
      },
      isCut: (link, from, to) => this.network.path(link, from, to).cut,
      disks: this.disks,
      etcd: this.etcd,
      auth: keyedChecksum(simClusterName, [{id: 1, seed: 1}]),
      step: options.step ?? engineStep,
      chance: this.#chance,
      noise,
      isRough: () => this.#isRough,
      observer: () => this.#observer,
      bmc: (node) => this.bmc(node),
      onReply: (node, id, answer) => this.#operator.onReply(node, id, answer),
    };
    for (const node of nodes) this.#nodes.set(node, new SimNode(node, ports));
    // Put the endless-loop check before the other observers, so that it can abort the run first.
    const pace: Observer = {onTurn: (turn) => this.#pace.turn(turn)};
    this.replication = Replication.of(this);
    this.#observer = combine([pace, this.replication ?? {}, ...options.observers(this)]);
    this.#clones = new Clones(ports, pace);
    this.#operator = new SimOperator(this, this.#observer);
  }

  /** The configuration with all edits so far. A node may not have reloaded it yet. */
  get config(): ClusterConfig {
    return this.#files.config;
  }

  /** True if the files that the nodes have read last are not the same on all. */
  get hasDifferentFiles(): boolean {
    return new Set([...this.#nodes.values()].map(({loaded}) => loaded.config.digest)).size > 1;
  }

  /** The configuration on this node, and when it was last changed. */
  configured(node: NodeName): SimNode['configured'] {
    return this.#node(node).configured;
  }

  /** The name that the service had before it was renamed. */
  firstName(service: ServiceName): ServiceName {
    return this.#firstNames.get(service) ?? service;
  }

  /** All names that the service has had. */
  namesOf(service: ServiceName): readonly ServiceName[] {
    const first = this.firstName(service);
    const later = [...this.#firstNames].filter(([, name]) => name === first);
    return [first, ...later.map(([name]) => name)];
  }

  /** The machines of all nodes, and their clones. */
  get machines(): readonly Machine[] {
    return [...this.#nodes.values(), ...this.#clones.all].map(({machine}) => machine);
  }

  /** Also those that the newest files do not list. */
  get nodes(): readonly NodeName[] {
    return this.firstConfig.nodes;
  }

  machine(node: NodeName): Machine {
    return this.#node(node).machine;
  }

  /** True if a link works between the two nodes, in both directions. */
  connects(left: NodeName, right: NodeName): boolean {
    const {network} = this;
    return this.config.links.some(
      ({id}) => !network.path(id, left, right).cut && !network.path(id, right, left).cut,
    );
  }

  /** Returns the software version that the node imitates in its heartbeats. */
  version(node: NodeName): Version {
    return this.#node(node).version;
  }

  /** The daemon of the node, running or paused. Null if there is none. */
  daemon(node: NodeName): Daemon | null {
    return this.#node(node).daemon;
  }

  /** True if a guard runs on the node, and is not paused. */
  hasGuard(node: NodeName): boolean {
    return this.#node(node).guards.running.some(({process}) => !process.isPaused);
  }

  hasGuardFault(node: NodeName): boolean {
    return this.#node(node).guards.hasFault;
  }

  hasCarrier(node: NodeName): boolean {
    return this.#node(node).hasCarrier;
  }

  /** Returns the node's fence device. Throws if the node has none. */
  bmc(node: NodeName): SimBmc {
    const {bmc} = this.#node(node);
    assert(bmc !== null, `${node} has no power switch`);
    return bmc;
  }

  /** True if the node is off, and its fence device has carried out a request to power it off. */
  isFencedOff(node: NodeName): boolean {
    return this.#node(node).bmc?.hasSwitchedOff === true;
  }

  /** Throws `Runaway` if the run makes no progress. */
  runUntil(atMs: number): void {
    this.clock.runUntil(atMs, (dueMs, waiting) => this.#pace.timer(dueMs, waiting));
  }

  apply(action: Action): void {
    this.#observer.onAction(this.clock.nowMs(), action);
    switch (action.verb) {
      case 'boot':
        return this.#nodeOf(action).boot();
      case 'panic':
        return this.#nodeOf(action).panic();
      case 'crash':
        return this.#nodeOf(action).crash();
      case 'kill-daemon':
        return this.#nodeOf(action).endDaemon();
      case 'start-daemon':
        return this.#nodeOf(action).startDaemon();
      case 'pause':
      case 'resume':
        return this.#nodeOf(action).pause(action.verb === 'pause');
      case 'suspend':
      case 'wake':
        return this.#nodeOf(action).suspend(action.verb === 'suspend');
      case 'guard':
        return this.#nodeOf(action).guards.apply(action.fault);
      case 'skew':
      case 'unskew':
        return this.#nodeOf(action).reload(action.verb === 'skew' ? action.kind : null);
      case 'speaks':
        this.#nodeOf(action).version = action.version;
        return;
      case 'storage':
      case 'clock':
      case 'date':
      case 'load':
        return applyToMachine(this.machine(nodeName(action.node)), action);
      case 'state-tear':
      case 'state-back':
        return this.#nodeOf(action).changeState(action);
      case 'ha':
        return this.#operator.order(nodeName(action.node), action.command);
      case 'ha-all':
        return this.#operator.orderAll(nodeName(action.node), action.command);
      case 'repair-all':
        return this.#repairAll();
      case 'cut':
      case 'heal':
      case 'weather':
        return applyToNetwork(this.network, this.firstConfig, action);
      case 'unplug':
      case 'plug':
        return this.#plug(nodeName(action.node), action.link, action.verb === 'plug');
      case 'disk':
      case 'rollback':
        return applyToDisks(this, action);
      case 'etcd':
      case 'etcd-members':
        return applyToEtcd(this.etcd, this.nodes, action);
      case 'bmc':
      case 'ping':
      case 'clients':
        return this.#applyToNodes(action);
      case 'script':
      case 'io':
      case 'probe-answers':
      case 'die':
      case 'appear':
      case 'restart':
        if (!canHappen(this.firstConfig, action)) return;
        return applyToService(this.machine(nodeName(action.node)), action);
      default:
        return action.verb === 'inject' ? this.#inject(action) : this.#maintain(action);
    }
  }

  #maintain(action: Maintenance | CopyAction | StoreAction): void {
    if (action.verb === 'medium' || action.verb === 'replace') return applyToMedia(this, action);
    // The replication has seen these, as an observer.
    if (action.verb === 'copy' || action.verb === 'crash-after' || action.verb === 'data-back')
      return;
    const node = this.#nodeOf(action);
    switch (action.verb) {
      case 'edit':
        this.#edit(node, action.edit);
        return node.install(this.#files);
      case 'write':
        this.#edit(node, action.edit);
        return node.write(this.#files);
      case 'apply':
        if (applyFrom(node, this.#nodes)) this.#files = node.files;
        return;
      case 'reload':
        return node.install(this.#files);
      case 'daemon-reload':
        return node.daemon?.reload(node.configured.config);
      case 'reinstall':
        return node.reinstall(this.#files);
      case 'restore':
        return node.restore(action.ageMs);
      case 'copy-disks':
        for (const disk of this.disks) disk.attachCopy(node.name);
        return;
      case 'clone':
        return this.#clones.boot(node);
      case 'clone-leaves':
        return this.#clones.shutDown(node.name);
      case 'clone-crashes':
        return this.#clones.crash(node.name);
    }
  }

  #edit(node: SimNode, edit: Edit): void {
    const [verb, from = '', to = ''] = formatEdit(edit).split(' ');
    if (verb === 'rename') this.#firstNames.set(serviceName(to), this.firstName(serviceName(from)));
    this.#files = edited(node.files.texts ? node.files : this.#files, edit);
  }

  /**
   * The operator takes one step to finish the edits: repairs what is off, or types a command that
   * the status or a refusal names. Returns that step, or null if there is none.
   */
  followAdvice(): string | null {
    const members = this.config.nodes.map((name) => this.#node(name));
    const isWhole = members.every(({daemon}) => daemon !== null);
    const steps = isWhole ? stepsLeft(members, this.#files) : [{verb: 'repair-all'} as const];
    const triedAt = (step: Action): number => this.#followed.lastIndexOf(formatAction(step));
    const [step] = steps.toSorted((one, other) => triedAt(one) - triedAt(other));
    if (step === undefined) return null;
    this.#followed.push(formatAction(step));
    this.apply(step);
    return formatAction(step);
  }

  #applyToNodes(action: Action & {readonly verb: 'bmc' | 'ping' | 'clients'}): void {
    for (const [name, node] of this.#nodes) {
      if (action.node !== '*' && action.node !== name) continue;
      if (action.verb === 'ping') node.machine.hasPing = action.mode === 'ok';
      else if (action.verb === 'clients') node.machine.hasClients = action.mode === 'ok';
      else if (node.bmc !== null) node.bmc.mode = action.mode;
    }
  }

  #plug(node: NodeName, link: string, inOrder: boolean): void {
    for (const one of this.config.links) {
      if (link !== '*' && one.id !== link) continue;
      for (const other of this.nodes) {
        if (other === node) continue;
        this.network.path(one.id, node, other).cut = !inOrder;
        this.network.path(one.id, other, node).cut = !inOrder;
      }
      this.#node(node).setCarrier(one.id, inOrder);
    }
  }

  #inject(action: Action & {readonly verb: 'inject'}): void {
    const recorded = this.network.recorded(this.#chance);
    const {daemon} = this.#nodeOf(action);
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
    if (this.#files.texts) this.#files = edited(this.#files, {key: 'text', words: ['untangle']});
    this.network.heal();
    this.etcd?.setMajority(true);
    applyToMedia(this, {verb: 'medium', medium: '*', node: '*', mode: 'ok', ms: 0});
    const verbs = ['etcd', 'bmc', 'ping', 'clients'] as const;
    for (const verb of verbs) this.apply({verb, node: '*', mode: 'ok'});
    for (const [name, node] of this.#nodes) {
      node.machine.storage.mode = 'ok';
      this.#clones.crash(name);
      for (const disk of this.disks) {
        disk.attach(name, this.#files.disks);
        disk.setMode(name, 'ok');
      }
      for (const resource of node.machine.holdings.all) {
        Object.assign(resource.behaviour, {start: 'ok', stop: 'ok'});
        resource.unstick();
        resource.block(false);
        resource.setProbe('ok');
      }
      node.version = 'same';
      node.guards.apply('ok');
      node.guards.apply('resume');
      node.daemon?.smooth();
      node.install(this.#files);
      this.#plug(name, '*', true);
      node.suspend(false);
      if (this.config.nodes.includes(name)) node.revive();
      else node.discard();
      this.#resetMedia(name);
    }
  }

  /** The operator resets each medium that the node has disqualified. Rule L22 checks the cause. */
  #resetMedia(node: NodeName): void {
    for (const {id, disqualified} of this.daemon(node)?.engine.trust.values() ?? [])
      if (disqualified !== null) this.#operator.order(node, `hb --reset ${id}`);
  }

  #nodeOf(action: {readonly node: string}): SimNode {
    return this.#node(nodeName(action.node));
  }

  #node(name: NodeName): SimNode {
    const node = this.#nodes.get(name);
    assert(node !== undefined, `no node ${name}`);
    return node;
  }
}
