/**
 * Checks rule L6: a hiccup costs no more than it must. If no other node has started the service
 * during the fault, it serves again soon afterwards, from the same processes.
 *
 * A run is judged as long as it has only hiccups, and nodes that go and come. After any other
 * action there may be a good reason for an outage, and the other rules judge it.
 */

import type {ClusterConfig, ServiceConfig} from '../../../config/types.ts';
import {nodeName, type NodeName, type ServiceName} from '../../../base/common/ids.ts';
import type {GuardNews} from '../../../guard/types.ts';
import type {Action} from '../actions.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {
  harms,
  outageExcuses,
  permitting,
  staysDown,
  type Harm,
  type Hiccup,
} from './outage-excuses.ts';
import {flexService, isExcused, type Excuse, type Report} from './rule.ts';

const hiccups: ReadonlySet<Action['verb']> = new Set([
  'pause',
  'resume',
  'suspend',
  'wake',
  'kill-daemon',
  'start-daemon',
  'cut',
  'heal',
  'unplug',
  'plug',
  'disk',
  'etcd',
  'etcd-members',
  'io',
]);

const words: Readonly<Record<Harm, string>> = {
  delay: 'the service does not serve again in time',
  restart: 'the service was stopped',
  reset: 'the node was reset',
};

export const unjudged: readonly Excuse<
  Pick<Hiccup, 'world' | 'service'> & {readonly calmMs: number}
>[] = [
  flexService,
  {
    when:
      'The fault begins within 4 dead times after a takeover, or after a node has ' +
      'left or joined.',
    covers: ({world, calmMs}) => calmMs < 4 * world.config.timing.deadMs,
  },
  {
    when: 'The scenario sets `rough=yes`, which is a permanent fault and not a transient one.',
    covers: ({world}) => world.shape.rough === true,
  },
];

/** One renewal of each lease, or a heartbeat and its answer, and the way there and back. */
export function resumeMs({timing, disks, witness}: ClusterConfig): number {
  const renewalsMs = [...disks.map(({renewMs}) => renewMs), witness?.renewMs ?? 0];
  return Math.max(2 * timing.beatMs, ...renewalsMs) + 2 * timing.delayMs;
}

/** The time for a stop, a boot, the wait after it, and a start. */
function restartMs({timing}: ClusterConfig, {resources}: ServiceConfig): number {
  const scriptsMs = resources.reduce((sum, one) => sum + one.stopMs + one.startMs, 0);
  return scriptsMs + bootMs + 6 * timing.deadMs + 3 * timing.graceMs;
}
const bootMs = 10_000;

/** Hiccups of one service that follow each other before it has been judged. */
interface Episode extends Hiccup {
  faultMs: number;
  isFenced: boolean;
  readonly verbs: Set<Action['verb']>;
  readonly restarted: Set<NodeName>;
  readonly suffered: Set<Harm>;
  readonly resetFor: Set<ServiceName>;
  readonly moved: Set<ServiceName>;
  readonly awaited: Set<ServiceName>;
}

export class Outage implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  readonly #episodes = new Map<ServiceName, Episode>();
  /** The nodes that were told to shut down, and have had no new daemon since. */
  readonly #left = new Set<NodeName>();
  #isJudged = true;
  #changedMs = 0;
  /** When the present fault began. Null while there is none. */
  #faultSinceMs: number | null = null;
  #wholeSinceMs = -Infinity;
  #timers: (() => void)[] = [];

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onAction(atMs: number, action: Action): void {
    if (!this.#isJudged) return;
    const {verb} = action;
    const isShutdown = verb === 'ha' && action.command === 'shutdown';
    if (isShutdown) this.#left.add(nodeName(action.node));
    if (hiccups.has(verb)) {
      if (this.#faultSinceMs === null) this.#begin(atMs);
      for (const {verbs} of this.#episodes.values()) verbs.add(verb);
      this.#lookSoon();
      return;
    }
    this.#episodes.clear();
    this.#changedMs = atMs;
    this.#isJudged = isShutdown || ['boot', 'crash', 'panic'].includes(verb);
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    if (!this.#isJudged) return;
    if (event === 'up' && this.#left.delete(node)) {
      this.#episodes.clear();
      this.#changedMs = atMs;
    }
    for (const {owner, suffered, restarted} of this.#episodes.values()) {
      if (event === 'up') restarted.add(node);
      if (event === 'power-off' && node === owner) suffered.add('reset');
    }
    this.#lookSoon();
  }

  onFenceBegin(_node: NodeName, over: NodeName): void {
    for (const episode of this.#episodes.values()) episode.isFenced ||= over === episode.owner;
  }

  onGuard(node: NodeName, {service, kind}: GuardNews): void {
    if (kind === 'reset') this.#noteReset(node, service);
    // Unlike those of a suspension, these addresses do not come back by themselves.
    if (kind === 'unplugged') for (const {moved} of this.#episodes.values()) moved.add(service);
  }

  onDecision({node, effects}: Turn): void {
    if (this.#episodes.size === 0) return;
    for (const {owner, service, awaited, moved} of this.#episodes.values()) {
      // A required service stops last, so its resources may not show its stop yet.
      for (const name of service.placement.hardAffinity) {
        if (this.#ledger.state(owner, name)?.state === 'STOPPING') moved.add(name);
      }
      for (const name of service.placement.hardAntiAffinity) {
        if (this.#ledger.state(owner, name)?.state === 'START_READY') awaited.add(name);
      }
    }
    for (const effect of effects) {
      if (effect.type !== 'record' || effect.entry.cause.reason !== 'self-fenced') continue;
      if (effect.entry.service !== null) this.#noteReset(node, effect.entry.service);
    }
  }

  #noteReset(node: NodeName, service: ServiceName): void {
    for (const {owner, resetFor} of this.#episodes.values()) {
      if (node === owner) resetFor.add(service);
    }
  }

  onTruth(node: NodeName, service: ServiceName, atMs: number): void {
    if (this.#episodes.size === 0) return;
    const machine = this.#ledger.world.machine(node);
    // An address goes with each suspension.
    const isKept = machine
      .resourcesOf(service)
      .every(({up, behaviour}) => up || behaviour.nature === 'address');
    for (const {homes, moved} of this.#episodes.values()) {
      const isHome = homes.get(service)?.includes(node) === true;
      if (isHome ? !isKept : machine.isActive(service)) moved.add(service);
    }
    const episode = this.#episodes.get(service);
    if (episode === undefined) return;
    if (node === episode.owner) {
      if (isKept) return;
      episode.suffered.add('restart');
    } else if (machine.isActive(service)) {
      // A takeover that began during the fault may reach its first script just after it.
      const isInTime = atMs < this.#wholeSinceMs + resumeMs(this.#ledger.world.config);
      if (this.#faultSinceMs === null && !isInTime) this.#judge(episode);
      this.#episodes.delete(service);
      this.#changedMs = atMs;
    }
  }

  #begin(atMs: number): void {
    const {world} = this.#ledger;
    const homes = new Map(
      world.config.services.map(({name}) => [
        name,
        world.nodes.filter((node) => world.machine(node).isActive(name)),
      ]),
    );
    for (const service of world.config.services) {
      const {name} = service;
      const [owner, rival] = homes.get(name)!;
      if (owner === undefined || rival !== undefined) continue;
      if (isExcused(unjudged, {world, service, calmMs: atMs - this.#changedMs})) continue;
      if (this.#episodes.has(name) || this.#ledger.state(owner, name)?.state !== 'STARTED')
        continue;
      this.#episodes.set(name, {
        world,
        service,
        owner,
        isAlone: service.nodes.every((node) => node === owner || this.#left.has(node)),
        left: new Set(this.#left),
        restarted: new Set(),
        faultMs: 0,
        isFenced: false,
        verbs: new Set(),
        suffered: new Set(),
        resetFor: new Set(),
        moved: new Set(),
        awaited: new Set(),
        homes,
      });
    }
  }

  /** The observers are told before the world changes. */
  #lookSoon(): void {
    const {clock} = this.#ledger.world;
    clock.at(clock.nowMs(), () => this.#look());
  }

  #look(): void {
    const {clock, config} = this.#ledger.world;
    const nowMs = clock.nowMs();
    const isWhole = this.#isWhole();
    if (isWhole === (this.#faultSinceMs === null)) return;
    for (const cancel of this.#timers.splice(0)) cancel();
    if (this.#faultSinceMs === null) {
      // No lease may have been renewed in so short a gap.
      const isGap = nowMs - this.#wholeSinceMs < resumeMs(config);
      this.#faultSinceMs = isGap ? this.#wholeSinceMs : nowMs;
      return;
    }
    const faultMs = nowMs - this.#faultSinceMs;
    for (const episode of this.#episodes.values()) {
      episode.faultMs += faultMs;
      this.#timers.push(
        clock.at(nowMs + resumeMs(config), () => this.#checkResumed(episode, faultMs)),
        clock.at(nowMs + restartMs(config, episode.service), () => this.#close(episode)),
      );
    }
    this.#faultSinceMs = null;
    this.#wholeSinceMs = nowMs;
  }

  #isWhole(): boolean {
    const {world} = this.#ledger;
    const {network, nodes, config, disks, etcd} = world;
    const present = nodes.filter((node) => world.machine(node).powered && !this.#left.has(node));
    return present.every(
      (node) =>
        world.daemon(node)?.paused === false &&
        etcd?.serves(node) !== false &&
        disks.every((disk) => disk.mode(node) === 'ok') &&
        config.services.every(({name}) =>
          world
            .machine(node)
            .resourcesOf(name)
            .every(({isBlocked}) => !isBlocked),
        ) &&
        present.every(
          (other) =>
            other === node || config.links.every(({id}) => !network.path(id, node, other).cut),
        ),
    );
  }

  #serves({world, owner, service}: Episode): boolean {
    return world
      .machine(owner)
      .resourcesOf(service.name)
      .every(({up, active}) => up && active);
  }

  #checkResumed(episode: Episode, faultMs: number): void {
    if (!this.#serves(episode)) episode.suffered.add('delay');
    if (this.#judge(episode) && episode.suffered.size === 0) noteJudged('L6', faultMs);
  }

  #close(episode: Episode): void {
    if (this.#episodes.get(episode.service.name) !== episode) return;
    const isDown = this.#judge(episode) && !this.#serves(episode);
    if (isDown && !isExcused(staysDown, episode)) {
      this.#break(episode, 'the service stays down');
    }
    this.#episodes.delete(episode.service.name);
  }

  /** True if the episode is open, and all its harm is excused. */
  #judge(episode: Episode): boolean {
    if (this.#episodes.get(episode.service.name) !== episode) return false;
    const worst = harms.findLast((harm) => episode.suffered.has(harm));
    if (worst === undefined) return true;
    const isCovered = isExcused(permitting(worst, outageExcuses), episode);
    if (!isCovered) this.#break(episode, words[worst]);
    return isCovered;
  }

  #break({owner, service, faultMs}: Episode, what: string): void {
    this.#episodes.delete(service.name);
    noteJudged('L6', faultMs);
    const text = `${what} after a fault of ${Math.round(faultMs)} ms in which nobody took it over`;
    this.#report({rule: 'L6', node: owner, service: service.name, text});
  }
}
