/**
 * Checks that a lease does no needless harm.
 * - S17: no service that may run is suspended or ended. That is so if all nodes hear each other
 *   well, if the node could renew its lease all along, apart from one absence of its daemon that
 *   the manual calls harmless, or if all others know of a freeze or `--keep`.
 * - S18: the guard resets a node only if something of the service is left, or was not seen to end.
 */

import {leasesOf} from '../../../config/times/inequalities.ts';
import {hasShortLease} from '../../../config/times/short-lease.ts';
import type {ClusterConfig} from '../../../config/types.ts';
import type {Command} from '../../../state/commands.ts';
import type {GuardNews} from '../../../guard/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Action} from '../actions.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {Contact} from './contact.ts';
import {noteJudged} from './coverage.ts';
import {cloned, oldFiles, storageFaulty, type AtNode} from './duties.ts';
import type {Ledger} from './ledger.ts';
import type {RestoredStores} from './restored-stores.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

/** The actions that disturb a lease for a moment, and leave no lasting fault. */
const jolts: ReadonlySet<Action['verb']> = new Set(['rollback', 'disk', 'etcd-members', 'clone']);
/** The short lease ends this long before the dead time does, ms. */
const suspensionMs = 750;
/** Every node knows what another has said for this many beats. */
const toldBeats = 4;
/** The time in which the guard learns of a stop that has succeeded, ms. */
const learnMs = 3_000;

export const doubtfulLease: readonly Excuse<AtNode>[] = [storageFaulty, oldFiles, cloned];

export const completed: readonly Excuse<{readonly isBegun: boolean}>[] = [
  {
    when:
      "The daemon completes a stop that the guard has begun. The rule is applied to the guard's " +
      'action instead.',
    covers: ({isBegun}) => isBegun,
  },
];

/**
 * The longest absence of a daemon that must not affect its services. In general that is `stall`.
 * For a pause under the short lease, docs/reference/rules.md states a time of its own.
 */
function harmlessMs(config: ClusterConfig, isPause: boolean): number {
  const {deadMs, beatMs, stallMs} = config.timing;
  return isPause && hasShortLease(config) ? deadMs - 2 * beatMs - suspensionMs : stallMs;
}

export class NeedlessEnd implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  readonly #restored: RestoredStores;
  readonly #report: Report;
  /** When the lease of each node was last in doubt. */
  readonly #troubledMs = new Map<NodeName, number>();
  readonly #returnedMs = new Map<NodeName, number>();
  /** The frozen services that all have heard of, as `node/service`. */
  readonly #frozen = new Set<string>();
  /** The services that the guard has begun to stop, as `node/service`. */
  readonly #doomed = new Set<string>();
  /** When the present suspension of each service began, by `node/service`. */
  readonly #suspendedMs = new Map<string, number>();
  readonly #keeping = new Set<number>();
  readonly #kept = new Set<NodeName>();

  constructor(ledger: Ledger, contact: Contact, restored: RestoredStores, report: Report) {
    this.#restored = restored;
    this.#contact = contact;
    this.#ledger = ledger;
    this.#report = report;
  }

  /** Faults change only by actions, so it is enough to look before each. */
  onAction(atMs: number, {verb}: Action): void {
    const {world} = this.#ledger;
    for (const node of world.nodes) {
      if (jolts.has(verb) || !this.#hasLease(node)) this.#troubledMs.set(node, atMs);
      for (const {name} of world.config.services) this.#noteFreeze(node, name, atMs);
    }
  }

  onAsked(node: NodeName, id: number, command: Command): void {
    const isKeep = command.verb === 'shutdown' && command.keep;
    if (isKeep && this.#isHeard(node)) this.#keeping.add(id);
  }

  onReply(node: NodeName, id: number, exit: number): void {
    if (this.#keeping.delete(id) && exit === 0 && this.#isHeard(node)) this.#kept.add(node);
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    if (event === 'power-off') this.#troubledMs.set(node, atMs);
    if (event !== 'up' && event !== 'resumed') return;
    const isHarmless = this.#kept.delete(node) || this.#isHarmless(node, event === 'resumed', atMs);
    if (!isHarmless) this.#troubledMs.set(node, atMs);
    this.#returnedMs.set(node, atMs);
  }

  onGuard(node: NodeName, {service, kind}: GuardNews, atMs: number): void {
    if (kind === 'reset') this.#checkReset(node, service, atMs);
    const key = `${node}/${service}`;
    if (kind === 'stopping') this.#doomed.add(key);
    if (kind === 'suspended' && !this.#suspendedMs.has(key)) this.#suspendedMs.set(key, atMs);
    if (kind === 'resumed') this.#suspendedMs.delete(key);
    if (kind === 'stopped' || kind === 'resumed') return;
    const why = this.#whyMayRun(node, service, atMs);
    noteJudged('S17');
    if (why === null) return;
    this.#report({rule: 'S17', node, service, text: `the guard acts (${kind}) although ${why}`});
  }

  onDecision({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
      const {service, cause, data} = effect.entry;
      const key = `${node}/${service}`;
      if (data['to'] === 'STOPPED') this.#doomed.delete(key);
      if (data['to'] === 'STOPPED' || data['to'] === 'STARTED') this.#suspendedMs.delete(key);
      const isLost = cause.reason === 'lease-lost' || cause.reason === 'guard-suspended';
      if (isLost && service !== null) this.#checkContact(node, service);
    }
  }

  #checkContact(node: NodeName, name: ServiceName): void {
    const {config} = this.#ledger.world;
    const service = config.services.find((one) => one.name === name);
    const others = service?.nodes.filter((other) => other !== node) ?? [];
    const contactMs = this.#contact.contactMs(node, others);
    const isNeedless = others.length > 0 && contactMs >= 2 * config.timing.deadMs;
    if (isNeedless && isExcused(completed, {isBegun: this.#doomed.has(`${node}/${name}`)})) return;
    if (isNeedless && isExcused([cloned], {ledger: this.#ledger})) return;
    noteJudged('S17');
    if (!isNeedless) return;
    const text = 'the service is given up for a lost lease, although all nodes hear each other';
    this.#report({rule: 'S17', node, service: name, text});
  }

  #whyMayRun(node: NodeName, service: ServiceName, atMs: number): string | null {
    if (this.#kept.has(node)) return 'all nodes know of --keep';
    this.#noteFreeze(node, service, atMs);
    if (this.#frozen.has(`${node}/${service}`)) return 'all nodes know of the freeze';
    const waitedMs = this.#restored.waitedUntilMs(node);
    // A restored medium may have lost a takeover claim, so it cannot end an earlier suspension.
    if ((this.#suspendedMs.get(`${node}/${service}`) ?? atMs) <= waitedMs) return null;
    const troubledMs = Math.max(
      this.#troubledMs.get(node) ?? -Infinity,
      this.#ledger.world.configured(node).sinceMs,
      waitedMs,
    );
    const isCalm = this.#hasLease(node) && atMs - troubledMs > this.#calmMs(node);
    const isPause = this.#ledger.world.daemon(node)?.paused === true;
    const isThere =
      this.#ledger.blind(node).untilMs < Infinity || this.#isHarmless(node, isPause, atMs);
    return isCalm && isThere ? 'the node could renew its lease' : null;
  }

  #checkReset(node: NodeName, service: ServiceName, atMs: number): void {
    const resources = this.#ledger.world.machine(node).resourcesOf(service);
    const isGone = resources.every(
      (one) =>
        !one.active &&
        !one.survivesKill &&
        one.stoppedMs < atMs - learnMs &&
        one.unaskableUntilMs < one.stoppedMs,
    );
    noteJudged('S18');
    if (!isGone) return;
    this.#report({rule: 'S18', node, service, text: 'the guard resets the node for nothing'});
  }

  #noteFreeze(node: NodeName, service: ServiceName, atMs: number): void {
    const ledger = this.#ledger;
    const key = `${node}/${service}`;
    const known = ledger.state(node, service);
    const {beatMs} = ledger.world.config.timing;
    const isSaved = (ledger.facts(node, service)?.frozen ?? null) !== null;
    if (!isSaved || (known !== undefined && known.state !== 'FROZEN_START'))
      this.#frozen.delete(key);
    else if (known !== undefined && atMs - known.sinceMs > toldBeats * beatMs) {
      if (this.#isHeard(node)) this.#frozen.add(key);
    }
  }

  #isHeard(node: NodeName): boolean {
    const ledger = this.#ledger;
    const toldMs = toldBeats * ledger.world.config.timing.beatMs;
    return ledger.world.nodes.every(
      (other) =>
        !isExcused([storageFaulty, oldFiles], {ledger, node: other}) &&
        (other === node || ledger.contactMs(node, other) > toldMs),
    );
  }

  /** True if nothing keeps a daemon on the node from renewing a lease on the disks or in etcd. */
  #hasLease(node: NodeName): boolean {
    const {world} = this.#ledger;
    const {disks, etcd} = world;
    // A renewal is worthless on a disk that another node does not read, whichever has the copy.
    const writes = disks.every(
      (disk) => disk.serves(node) && !world.nodes.some((one) => disk.isCopy(one)),
    );
    return (
      !isExcused(doubtfulLease, {ledger: this.#ledger, node}) &&
      (disks.length > 0 ? writes : etcd?.serves(node) === true)
    );
  }

  /** True if the daemon's latest absence, up to `untilMs`, is a single one and short enough. */
  #isHarmless(node: NodeName, isPause: boolean, untilMs: number): boolean {
    const {sinceMs} = this.#ledger.blind(node);
    const {config} = this.#ledger.world.configured(node);
    const isFirst = sinceMs - (this.#returnedMs.get(node) ?? -Infinity) > this.#calmMs(node);
    return isFirst && untilMs - sinceMs <= harmlessMs(config, isPause);
  }

  /** After this time an earlier trouble has no effect any more. */
  #calmMs(node: NodeName): number {
    const leases = leasesOf(this.#ledger.world.configured(node).config);
    return 3 * Math.max(0, ...leases.map(({leaseMs}) => leaseMs));
  }
}
