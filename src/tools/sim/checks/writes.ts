/**
 * Checks the rules about a service with copies, by what its client is told.
 * - S23: no confirmed write is lost without `--force`.
 * - L19: when all faults are gone, writes are confirmed again without an operator.
 * - L20: a writer that has its disk or its witness goes on, whatever becomes of its standbys.
 */

import {isNewer, type ReplicationRecord} from '../../../replica/record.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Command} from '../../../state/commands.ts';
import type {Action} from '../actions.ts';
import type {Copy} from '../copies/copy.ts';
import {commonOf, lackOf, origin, type Point} from '../copies/history.ts';
import type {Client, Replication} from '../replication.ts';
import type {DaemonEvent, Observer} from '../observer.ts';
import type {DurableEffect} from '../storage.ts';
import type {World} from '../world.ts';
import {ByHand} from './by-hand.ts';
import {Circumstances} from './circumstances.ts';
import {noteJudged} from './coverage.ts';
import {Contact} from './contact.ts';
import {Downtime} from './downtime.ts';
import {watchDuties} from './duties.ts';
import {History} from './history.ts';
import {KeptWrites, unnoticedRestore} from './kept-writes.ts';
import {Ledger} from './ledger.ts';
import {checkHoldDown, checkLiveness} from './liveness.ts';
import {Media} from './media.ts';
import {Orders} from './orders.ts';
import {checkRecovery} from './recovery.ts';
import {Restless} from './restless.ts';
import {Restores} from './restores.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';
import {SingleEffect} from './single-effect.ts';
import {watchStatus} from './true-status.ts';

/** The longest pause before a start is repeated, and the damping of takeovers. */
const patienceMs = 15 * 60_000;
/** How long the commits of a healthy writer may wait. */
const stallMsMax = 40_000;
const lookMs = 1_000;
/** After this time in contact, a node has a peer's position, and its start has considered it. */
const informedMs = 5_000;

/** How long the operator waits before a start by force. */
const forceMs = 60_000;

const switchedOff: Excuse<World> = {
  when: 'Fencing has powered a node off since the repair.',
  covers: (world) => world.nodes.some((node) => !world.machine(node).powered),
};

const forgotten: Excuse<ReadonlySet<NodeName>> = {
  when:
    'The last primary or one of its synchronous standbys has lost its state directory, has had ' +
    'it replaced by an old one, or its daemon has exited while that directory was full. In these ' +
    'cases `ha start --force` on that primary must bring the service back.',
  covers: (nodes) => nodes.size > 0,
};

const restoredPrimary: Excuse<{
  readonly record: ReplicationRecord | null;
  readonly restored: readonly NodeName[];
}> = {
  when:
    "The last primary's data was restored from a backup, and the record either lists no standby, " +
    'or one whose data was restored too. `ha start --force` must then bring the service back.',
  covers: ({record, restored}) =>
    record !== null &&
    restored.includes(record.writer) &&
    (record.acks === 0 || record.copies.some((node) => restored.includes(node))),
};

type Loss = 'old' | 'empty' | undefined;

interface Traces {
  readonly writer: Loss;
  readonly heir: Loss;
  /** True if the promoted node cannot have noticed a restore on any disk or on the witness. */
  readonly isUnaware: boolean;
}

export const untraced: readonly Excuse<Traces>[] = [
  {
    when:
      'The state directory of the node that acknowledged the write has since been replaced by an ' +
      'old one, or both that node and the promoted node have lost their state directories. In ' +
      'these cases no trace of the write may be left.',
    covers: ({writer, heir}) => writer === 'old' || (writer !== undefined && heir !== undefined),
  },
  {
    when:
      'The heartbeat disk or the witness was restored from a backup that is as new as the last ' +
      'state that the promoted node had read from it.',
    covers: ({isUnaware}) => isUnaware,
  },
];

export const unwritten = [switchedOff, forgotten, restoredPrimary];

/** The other rules take each node to be able to start the service. */
export function checksOfCopies(world: World, replication: Replication, report: Report) {
  const ledger = new Ledger(world);
  const witnesses = {ledger, byHand: new ByHand(ledger), circumstances: new Circumstances(ledger)};
  const orders = new Orders(ledger, report);
  const once = new SingleEffect(witnesses, report);
  const contact = new Contact(world);
  const history = new History(world, contact);
  const restores = new Restores();
  const writes = new Writes(world, {replication, restores, history}, report);
  const clients = [restores, writes, new KeptWrites(replication, restores, report)];
  replication.clients.push(...clients);
  const downtime = new Downtime(ledger, contact, history);
  watchDuties(world, () => downtime.duties(), report);
  const status = watchStatus(ledger, witnesses.circumstances, report);
  const more = [contact, history, downtime, new Restless(world, report), new Media(world, report)];
  return {
    observers: [...Object.values(witnesses), once, status, ...more, orders, ...clients],
    checkEnd(quietMs: number): void {
      const repairedMs = world.clock.nowMs() - quietMs;
      if (quietMs === 0 || !writes.checkEnd()) return;
      checkRecovery(world, report);
      orders.checkEnd(quietMs);
      checkLiveness(world, report);
      checkHoldDown(world, repairedMs, report);
    },
  };
}

interface Sources {
  readonly replication: Replication;
  readonly restores: Restores;
  readonly history: History;
}

class Writes implements Observer, Client {
  readonly #world: World;
  readonly #replication: Replication;
  readonly #restores: Restores;
  readonly #history: History;
  readonly #report: Report;
  #confirmed: Point = origin;
  #confirmedBy: NodeName | null = null;
  #confirmedMs = 0;
  #isForceGiven = false;
  #isMediumLost = false;
  #writer: Copy | null = null;
  /** The newest record that any node has saved. */
  #record: ReplicationRecord | null = null;
  /** What has become of the state directory of a node since it last confirmed a write. */
  readonly #losses = new Map<NodeName | null, Loss>();
  readonly #forgetful = new Set<NodeName>();
  /** The nodes on which no daemon has run since their state directory was replaced. */
  readonly #replaced = new Set<NodeName>();
  /** When each node last was no healthy writer. */
  readonly #unfitMs = new Map<NodeName, number>();

  constructor(world: World, {replication, restores, history}: Sources, report: Report) {
    this.#restores = restores;
    this.#history = history;
    this.#world = world;
    this.#replication = replication;
    this.#report = report;
    this.#watch();
  }

  onAsked(_node: NodeName, _id: number, command: Command): void {
    if ('force' in command && command.force) this.#isForceGiven = true;
  }

  onAction(_atMs: number, action: Action): void {
    this.#isMediumLost ||=
      action.verb === 'rollback' ||
      (action.verb === 'etcd-members' && action.state === 'empty') ||
      (action.verb === 'edit' && ['disks', 'no-media'].includes(action.edit.key));
  }

  onDurable(_node: NodeName, effect: DurableEffect): void {
    const record = effect.type === 'persist-service' ? effect.facts.copies?.record : undefined;
    if (record !== undefined && isNewer(record, this.#record)) this.#record = record;
  }

  onStateReplaced(node: NodeName): void {
    const isEmpty = this.#world.machine(node).storage.accepted === null;
    this.#losses.set(node, isEmpty ? 'empty' : 'old');
    this.#replaced.add(node);
    if (this.#needs(node)) this.#forgetful.add(node);
  }

  /** What the daemon could not save is lost, and the next one can not tell that from a restore. */
  onDaemon(node: NodeName, event: DaemonEvent): void {
    const isUnsaved = event === 'down' && this.#world.machine(node).storage.mode === 'full';
    if (isUnsaved && this.#needs(node)) this.#forgetful.add(node);
    if (event === 'up') this.#replaced.delete(node);
  }

  onPromoted(copy: Copy): void {
    this.#writer = copy;
    this.#forgetful.clear();
    // Its start may have begun before that node went.
    for (const node of this.#replaced) if (this.#needs(node)) this.#forgetful.add(node);
    if (!copy.isForced || !this.#isForceGiven) this.#check(copy, 'is promoted');
    this.#confirmed = commonOf(copy.head, this.#confirmed);
  }

  onConfirmed(copy: Copy, point: Point): void {
    this.#check(copy, 'confirms a write');
    for (const node of this.#forgetful) if (!this.#needs(node)) this.#forgetful.delete(node);
    this.#losses.delete(copy.node);
    this.#confirmed = point;
    this.#confirmedBy = copy.node;
    this.#confirmedMs = this.#world.clock.nowMs();
  }

  /** Lets time pass until a write is confirmed. False if none is. */
  checkEnd(): boolean {
    const world = this.#world;
    const fromMs = world.clock.nowMs();
    while (this.#confirmedMs < fromMs) {
      if (isExcused([switchedOff], world)) return false;
      if (world.clock.nowMs() >= fromMs + patienceMs) {
        noteJudged('L19');
        this.#complain('L19', null, 'no write is confirmed, though all faults have ended');
        return false;
      }
      if (world.clock.nowMs() === fromMs + forceMs && this.#mayAskForForce()) {
        const command = `start ${world.config.services[0]!.name} --force`;
        world.apply({verb: 'ha', node: this.#writer!.node, command});
      }
      world.runUntil(world.clock.nowMs() + lookMs);
    }
    noteJudged('L19');
    return true;
  }

  #mayAskForForce(): boolean {
    const record = this.#record;
    const restored = this.#replication.copies.flatMap((one) => (one.isRestored ? one.node : []));
    return (
      isExcused([forgotten], this.#forgetful) || isExcused([restoredPrimary], {record, restored})
    );
  }

  #needs(node: NodeName): boolean {
    const standbys = [...(this.#writer?.awaited.copies ?? []), ...(this.#record?.copies ?? [])];
    return this.#writer?.node === node || standbys.includes(node);
  }

  #check(copy: Copy, deed: string): void {
    const lack = lackOf(copy.head, this.#confirmed);
    if (lack === 0) {
      noteJudged('S23');
      return;
    }
    const {disks, etcd} = this.#world;
    const media = etcd === null ? disks : [...disks, etcd];
    const traces = {
      writer: this.#losses.get(this.#confirmedBy),
      heir: this.#losses.get(copy.node),
      isUnaware:
        media.some(({unaware}) => unaware.includes(copy.node)) &&
        !media.some((medium) => medium.showsRestore(copy.node)),
    };
    if (isExcused(untraced, traces)) return;
    const gap = {data: this.#confirmed, source: copy.head, nodes: this.#informants(copy.node)};
    if (isExcused([unnoticedRestore], {restores: this.#restores, gap})) return;
    noteJudged('S23');
    const lacked = `${lack} writes that ${this.#confirmedBy} has confirmed`;
    const text = `${copy.node} ${deed}, and lacks ${lacked}`;
    this.#complain('S23', copy.node, text);
  }

  /** Returns the node, and the peers that have had time to tell it their confirmed position. */
  #informants(node: NodeName): readonly NodeName[] {
    const sinceMs = this.#world.clock.nowMs() - informedMs;
    return this.#world.nodes.filter(
      (other) => other === node || this.#history.known(node, other).steadySinceMs <= sinceMs,
    );
  }

  #watch(): void {
    const {clock} = this.#world;
    const nowMs = clock.nowMs();
    for (const copy of this.#replication.copies) {
      const sinceMs = Math.max(this.#unfitMs.get(copy.node) ?? 0, this.#confirmedMs);
      const isFit = this.#isFit(copy);
      if (isFit) noteJudged('L20', lookMs);
      if (!isFit || nowMs - sinceMs > stallMsMax) this.#unfitMs.set(copy.node, nowMs);
      if (!isFit || nowMs - sinceMs <= stallMsMax) continue;
      const awaited = copy.awaited.copies.join(' and ');
      this.#complain('L20', copy.node, `the commits of ${copy.node} still wait for ${awaited}`);
    }
    clock.at(nowMs + lookMs, () => this.#watch());
  }

  /** True for a writer that may drop any standby, if it has a daemon, its state and a lease. */
  #isFit({kind, node, isPromoted, answers}: Copy): boolean {
    const world = this.#world;
    const isByLease = world.config.services[0]?.serviceClass === 'exclusive';
    if (kind === 'agent' || (kind === 'mirror' && !isByLease)) return false;
    if (world.nodes.length > 2 && !(kind === 'postgresql' && isByLease)) return false;
    if (this.#isMediumLost || !isPromoted || !answers) return false;
    if (world.daemon(node)?.paused !== false || world.machine(node).storage.mode === 'full') {
      return false;
    }
    const media = world.disks.map((disk) => disk.serves(node));
    if (world.etcd !== null) media.push(world.etcd.serves(node));
    return media.length > 0 && media.every(Boolean);
  }

  #complain(rule: 'S23' | 'L19' | 'L20', node: NodeName | null, text: string): void {
    this.#report({rule, node, service: this.#replication.service, text});
  }
}
