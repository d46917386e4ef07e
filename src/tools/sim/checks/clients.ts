/**
 * Checks how services move when clients can not reach the node that runs them.
 * - S13: such a move only goes from an unreachable node to a reachable one.
 * - L10: two such moves of the same service are a minimum time apart.
 * - L11: if another node is reachable for clients, the service moves there soon.
 */

import type {RecordEntry} from '../../../state/effects.ts';
import {siteNodes} from '../../../config/times/sites.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {interfaceLookMs} from '../../../base/common/reach.ts';
import type {Observer, Turn} from '../observer.ts';
import type {World} from '../world.ts';
import type {Contact} from './contact.ts';
import {noteJudged} from './coverage.ts';
import * as duties from './duties.ts';
import type {Ledger} from './ledger.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

/** Whether clients can reach a node, and since when. */
interface Way {
  isOpen: boolean;
  sinceMs: number;
  /**
   * The last time at which `isOpen` had the opposite value. This equals `sinceMs`, or is -Infinity
   * if `isOpen` has never changed.
   */
  otherMs: number;
}

export const unmoved: readonly Excuse<duties.AtService>[] = [
  duties.notAutomatic,
  duties.manualTakeover,
  duties.tied,
  ...duties.unable,
  duties.drained,
  duties.unsettled,
];

/**
 * Rule L10 demands a minimum time between two moves of a service. The check shortens that time by
 * this factor, so that it does not report a node only because its clock runs slightly fast.
 */
const clockShare = 0.998;

export class Clients implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  readonly #report: Report;
  readonly #ways = new Map<NodeName, Way>();
  readonly #moves = new Map<ServiceName, {count: number; atMs: number}>();

  constructor(ledger: Ledger, contact: Contact, report: Report) {
    this.#ledger = ledger;
    this.#contact = contact;
    this.#report = report;
  }

  get #world(): World {
    return this.#ledger.world;
  }

  /** The observers are told before the world changes. */
  onAction(atMs: number): void {
    this.#world.clock.at(atMs, () => this.#followWays(atMs));
  }

  onDecision({node, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'record') continue;
      if (effect.entry.cause.reason !== 'clients-elsewhere') continue;
      if (effect.entry.kind === 'command') this.#checkMove(node, effect.entry, atMs);
    }
  }

  #followWays(atMs: number): void {
    for (const node of this.#world.nodes) {
      const {hasClients, hasPing} = this.#world.machine(node);
      const isOpen = hasClients && (hasPing || !this.#world.config.pings.has(node));
      const way = this.#ways.get(node);
      if (way === undefined) this.#ways.set(node, {isOpen, sinceMs: atMs, otherMs: -Infinity});
      else if (way.isOpen !== isOpen) Object.assign(way, {isOpen, sinceMs: atMs, otherMs: atMs});
    }
  }

  /**
   * Returns the last time, up to `atMs`, at which the node was reachable for clients (if `isOpen`
   * is true) or unreachable (if `isOpen` is false). Returns -Infinity if it never was.
   */
  #lastMs(node: NodeName, isOpen: boolean, atMs: number): number {
    const way = this.#ways.get(node);
    if (way === undefined) return -Infinity;
    return way.isOpen === isOpen ? atMs : way.otherMs;
  }

  #checkMove(node: NodeName, {service: name, data}: RecordEntry, atMs: number): void {
    const {timing, services} = this.#world.config;
    const service = services.find((one) => one.name === name);
    if (service?.track === undefined || name === null) return;
    noteJudged('S13');
    const {to} = data['command'] as {readonly to: NodeName};
    // The longest time that a node needs to notice that it has become unreachable for clients, or
    // reachable again. This covers a check of its network interface, followed by up to three pings
    // to a gateway.
    const newsMs = interfaceLookMs + 4 * timing.beatMs + timing.stallMs;
    const wordMs = newsMs + 3 * timing.deadMs;
    if (atMs - this.#lastMs(node, false, atMs) > newsMs) {
      this.#complain(
        'S13',
        {node, name},
        'the service was moved because this node seemed unreachable, but clients can reach ' +
          'this node',
      );
    }
    if (atMs - this.#lastMs(to, true, atMs) > wordMs) {
      this.#complain(
        'S13',
        {node, name},
        `the service was moved to ${to} so that clients can reach it, but clients cannot ` +
          `reach ${to}`,
      );
    }
    const last = this.#moves.get(name);
    if (last !== undefined) noteJudged('L10');
    const leastMs = Math.max(service.track.delayMs, timing.deadMs) * clockShare;
    if (last !== undefined && atMs - last.atMs < leastMs) {
      const text =
        `the service was moved twice in only ${Math.round(atMs - last.atMs)} ms, ` +
        'both times because clients could not reach it';
      this.#complain('L10', {node, name}, text);
    }
    this.#moves.set(name, {count: (last?.count ?? 0) + 1, atMs});
  }

  #complain(
    rule: 'S13' | 'L10',
    {node, name}: {readonly node: NodeName; readonly name: ServiceName},
    text: string,
  ): void {
    this.#report({rule, node, service: name, text});
  }

  duties(): readonly duties.Duty[] {
    const tracked = this.#world.config.services.filter(({track}) => track !== undefined);
    return tracked.flatMap((service) => service.nodes.flatMap((node) => this.#open(service, node)));
  }

  #open(service: ServiceConfig, node: NodeName): readonly duties.Duty[] {
    const ledger = this.#ledger;
    const {name, nodes} = service;
    if (this.#isServed(node) || ledger.state(node, name)?.state !== 'STARTED') return [];
    const better = siteNodes(service, node).find((one) => one !== node && this.#isServed(one));
    if (better === undefined || ledger.state(better, name)?.state !== 'STOPPED') return [];
    const others = nodes.filter((other) => other !== node);
    if (this.#contact.contactMs(node, others) < this.#world.config.timing.deadMs) return [];
    if (nodes.some((one) => isExcused(unmoved, {ledger, node: one, service}))) return [];
    const text = `clients still cannot reach the service, although they can reach ${better}`;
    return [{rule: 'L11', node, service: name, text, limitMs: this.#boundMs(service)}];
  }

  #isServed(node: NodeName): boolean {
    return this.#ways.get(node)?.isOpen === true;
  }

  /**
   * Returns how many ms the daemons get to move a service that clients can not reach. The main
   * parts are the service's `track_delay`, which doubles with each earlier move, and the hold-down
   * time, during which a repaired network is not yet trusted.
   */
  #boundMs({name, track}: ServiceConfig): number {
    const {deadMs, graceMs, holdDownMsMax} = this.#world.config.timing;
    const patienceMs = Math.max(track?.delayMs ?? 0, deadMs);
    const moves = this.#moves.get(name)?.count ?? 0;
    return patienceMs * 2 ** moves + holdDownMsMax + 4 * deadMs + 3 * graceMs;
  }
}
