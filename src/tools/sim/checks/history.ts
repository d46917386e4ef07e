/**
 * Records the past events on which a node's right to take over depends (entitlement.ts).
 *
 * An expired lease or a fence device's "off" proves something only to a node that knows the peer:
 * it must have seen the peer's last daemon write to the same disk or witness, with the same
 * configuration, and with a guard that enforces the lease. This record does not ask the engine
 * whether that is so. It calls a peer *familiar* once the two nodes have run side by side without a
 * fault for long enough, and until something happens that may void what the node has learned.
 */

import {nodeName, type NodeName, type ServiceName} from '../../../base/common/ids.ts';
import type {Command} from '../../../state/commands.ts';
import type {Action} from '../actions.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {World} from '../world.ts';
import type {Contact} from './contact.ts';
import {PairMap} from './pair-map.ts';

/** The nodes test each medium about every 10 s, and the test takes a heartbeat and a read. */
const familiarMs = 12_000;

/** After these actions, no node is familiar with another until both have run side by side again. */
const unsettling: ReadonlySet<Action['verb']> = new Set<Action['verb']>([
  ...(['skew', 'unskew', 'edit', 'write', 'reload', 'apply', 'speaks', 'inject'] as const),
  ...(['rollback', 'replace', 'medium', 'copy-disks', 'clone', 'guard', 'restart'] as const),
]);

/** In these states a service may go on running on a node whose lease has expired. */
const outlastingStates: ReadonlySet<unknown> = new Set(['STOP_FAILED', 'FROZEN_START']);

interface Knowledge {
  /** Since when both nodes have run side by side without a fault. Infinity if they do not now. */
  steadySinceMs: number;
  isFamiliar: boolean;
  /** True if the node's present daemon has been in contact with the peer. */
  hasMet: boolean;
  /** True if the fence device has worked ever since the nodes last ran side by side. */
  trustsFence: boolean;
  /** True if an operator has confirmed the peer dead here, and it has been off since. */
  isConfirmedDead: boolean;
  /** True if the node's present daemon has heard the peer shut down cleanly. */
  hasLeft: boolean;
}

export class History implements Observer {
  readonly #world: World;
  readonly #contact: Contact;
  readonly #known = new PairMap<Knowledge>(() => ({
    steadySinceMs: Infinity,
    isFamiliar: false,
    hasMet: false,
    trustsFence: false,
    isConfirmedDead: false,
    hasLeft: false,
  }));
  readonly #confirming = new Map<number, NodeName>();
  /** The keys are `node/service`. */
  readonly #outlasting = new Set<string>();
  readonly #armed = new Set<NodeName>();
  readonly #keeping = new Set<NodeName>();
  /** The nodes that were told to shut down, and that no fault has hit since. */
  readonly #leaving = new Set<NodeName>();
  readonly #stateLostMs = new Map<NodeName, number>();
  readonly #upSinceMs = new Map<NodeName, number>();

  constructor(world: World, contact: Contact) {
    this.#world = world;
    this.#contact = contact;
  }

  known(node: NodeName, peer: NodeName): Readonly<Knowledge> {
    return this.#known.of(node, peer);
  }

  /** True if the peer's last daemon has said that the service may outlast its lease. */
  mayOutlastLease(peer: NodeName, service: ServiceName): boolean {
    return this.#keeping.has(peer) || this.#outlasting.has(`${peer}/${service}`);
  }

  /** True if the watchdog was armed throughout the last seconds in which the node was heard. */
  wasArmed(peer: NodeName): boolean {
    return this.#armed.has(peer);
  }

  /** When the node's present daemon started. */
  upSinceMs(node: NodeName): number {
    return this.#upSinceMs.get(node) ?? Infinity;
  }

  /** When the node's state directory was last damaged, emptied or restored. */
  stateLostMs(node: NodeName): number {
    return this.#stateLostMs.get(node) ?? -Infinity;
  }

  /** Call this once per second. */
  inspect(): void {
    const world = this.#world;
    const nowMs = world.clock.nowMs();
    for (const peer of world.nodes) {
      const isSound = this.#isSound(peer);
      for (const node of world.nodes) {
        if (node === peer) continue;
        const known = this.#known.of(node, peer);
        const isHeard = this.#contact.contactMs(node, [peer]) > 0;
        const isSteady = isHeard && isSound && this.#isSound(node);
        // The contact outlasts a quick restart, so it may still be that of the previous daemon.
        known.hasMet ||= isHeard && nowMs - this.upSinceMs(node) > 3 * world.config.timing.beatMs;
        known.steadySinceMs = isSteady ? Math.min(known.steadySinceMs, nowMs) : Infinity;
        if (nowMs - known.steadySinceMs < familiarMs) continue;
        known.isFamiliar = true;
        known.trustsFence = this.#hasSoundFence(peer);
        if (world.machine(peer).watchdog.isArmed) this.#armed.add(peer);
      }
      const isRunning = world.daemon(peer)?.paused === false;
      if (isRunning && !world.machine(peer).watchdog.isArmed) this.#armed.delete(peer);
    }
  }

  onAction(_atMs: number, action: Action): void {
    const isEmptied = action.verb === 'etcd-members' && action.state === 'empty';
    const isTorn = action.verb === 'disk' && action.mode === 'tear';
    if (unsettling.has(action.verb) || isEmptied || isTorn) this.#forget(() => true);
    if ('node' in action && action.verb !== 'ha') this.#leaving.delete(action.node as NodeName);
    if (action.verb !== 'bmc' || action.mode === 'ok') return;
    const peers = action.node === '*' ? this.#world.nodes : [nodeName(action.node)];
    for (const node of this.#world.nodes) {
      for (const peer of peers) this.#known.of(node, peer).trustsFence = false;
    }
  }

  onAsked(node: NodeName, id: number, command: Command): void {
    if (command.verb === 'confirm-dead') this.#confirming.set(id, command.node);
    if (command.verb === 'shutdown') (command.keep ? this.#keeping : this.#leaving).add(node);
    // A node that has missed the end of a freeze keeps its services running without a lease.
    if (command.verb.includes('freeze')) this.#forget(() => true);
  }

  onReply(node: NodeName, id: number, exit: number): void {
    const peer = this.#confirming.get(id);
    if (peer === undefined || exit !== 0 || this.#world.machine(peer).powered) return;
    this.#known.of(node, peer).isConfirmedDead = true;
  }

  onDecision({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
      const key = `${node}/${effect.entry.service}`;
      if (outlastingStates.has(effect.entry.data['to'])) this.#outlasting.add(key);
      // The peers may miss the heartbeats that announce the end of such a state.
      else if (this.#outlasting.delete(key)) this.#forget((_node, peer) => peer === node);
    }
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    const hasLeft = event === 'down' && this.#leaving.delete(node);
    for (const other of this.#world.nodes) {
      const [own, theirs] = [this.#known.of(node, other), this.#known.of(other, node)];
      // After its own reboot, a node may need a new confirmation.
      if (event === 'power-off') own.isConfirmedDead = false;
      if (event === 'power-on') theirs.isConfirmedDead = false;
      if (event === 'up') own.hasMet = own.hasLeft = theirs.hasLeft = false;
      if (hasLeft) theirs.hasLeft = theirs.isFamiliar && theirs.steadySinceMs < atMs;
    }
    // A daemon that exits while its state directory is full loses what it could not save.
    const isUnsaved = event === 'down' && this.#world.machine(node).storage.mode === 'full';
    if (isUnsaved) this.#stateLostMs.set(node, atMs);
    if (event !== 'up') return;
    this.#upSinceMs.set(node, atMs);
    this.#keeping.delete(node);
    this.#armed.delete(node);
    this.#forget((_node, peer) => peer === node);
  }

  /** A node that is fenced or reset during its shutdown has announced nothing. */
  onSwitchOff(node: NodeName): void {
    this.#leaving.delete(node);
  }

  onGuard(node: NodeName): void {
    this.#leaving.delete(node);
  }

  onStateReplaced(node: NodeName): void {
    this.#stateLostMs.set(node, this.#world.clock.nowMs());
    for (const known of this.#known.allOf(node)) known.isConfirmedDead = false;
    this.#forget((one, peer) => one === node || peer === node);
  }

  #forget(isAffected: (node: NodeName, peer: NodeName) => boolean): void {
    for (const node of this.#world.nodes) {
      for (const peer of this.#world.nodes) {
        if (!isAffected(node, peer)) continue;
        const known = this.#known.of(node, peer);
        known.isFamiliar = false;
        known.steadySinceMs = Infinity;
      }
    }
  }

  /** True if nothing is wrong with the node's daemon, its configuration and its media. */
  #isSound(node: NodeName): boolean {
    const world = this.#world;
    const daemon = world.daemon(node);
    const {storage} = world.machine(node);
    return (
      daemon?.paused === false &&
      storage.mode === 'ok' &&
      daemon.engine.config === world.config &&
      world.version(node) === 'same' &&
      !world.hasGuardFault(node) &&
      world.etcd?.serves(node) !== false &&
      world.disks.every((disk) => disk.serves(node) && !disk.isCopy(node))
    );
  }

  #hasSoundFence(node: NodeName): boolean {
    const world = this.#world;
    return (
      world.config.fences.length > 0 && world.bmc(node).mode === 'ok' && !world.bmc(node).hasLied
    );
  }
}
