/**
 * L7: a stopped service that could run is started soon, even during faults elsewhere. It could run
 * if all its nodes have a good connection, it is stopped on all of them, nothing is frozen or
 * drained, and no operator has given a command recently. After a failed start, the node may first
 * wait for the longest configured retry delay.
 */

import {view} from '../../engine/index.ts';
import {activeStates} from '../../engine/state/types.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {isPlain} from '../../config/placement.ts';
import type {NodeName} from '../../kernel/ids.ts';
import type {Observer, Turn} from '../observer.ts';
import type {Contact} from './contact.ts';
import type {Ledger} from './ledger.ts';
import {isMute} from './unclear-probe.ts';
import type {Report} from './rule.ts';

const lookEveryMs = 1_000;
/**
 * After a command of the operator, L7 is not checked for this time, ms. The command may itself keep
 * the service stopped.
 */
const orderMs = 60_000;

export class Idle implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  readonly #report: Report;
  /**
   * For each `node/service`, the time since which the service has been down although that node
   * could start it.
   */
  readonly #ableMs = new Map<string, number>();
  readonly #boundMs: number;
  #nextMs = 0;
  #orderedMs = -Infinity;

  constructor(ledger: Ledger, contact: Contact, report: Report) {
    this.#ledger = ledger;
    this.#contact = contact;
    this.#report = report;
    const {deadMs, graceMs} = ledger.world.config.timing;
    // The deadline for starting a service. After losing its lease, a node must hold a new one for
    // four dead times before it restarts the service. Three grace periods are added for the start
    // itself.
    this.#boundMs = 4 * deadMs + 3 * graceMs;
  }

  onAsked(_node: NodeName, _id: number, _command: unknown, atMs: number): void {
    this.#orderedMs = atMs;
  }

  onEffects({atMs}: Turn): void {
    if (atMs < this.#nextMs) return;
    this.#nextMs = atMs + lookEveryMs;
    for (const service of this.#ledger.world.config.services) {
      const rests = this.#ledger.world.nodes.every((node) =>
        service.nodes.includes(node) ? this.#rests(node, service) : !this.#holds(node, service),
      );
      for (const node of service.nodes) {
        const key = `${node}/${service.name}`;
        if (!rests || atMs - this.#orderedMs < orderMs || !this.#isAble(node, service)) {
          this.#ableMs.delete(key);
          continue;
        }
        const sinceMs = this.#ableMs.get(key) ?? atMs;
        this.#ableMs.set(key, sinceMs);
        const boundMs = this.#boundMs + this.#pauseMs(node, service);
        if (atMs - sinceMs > boundMs) this.#complain(node, service, atMs - sinceMs);
      }
    }
  }

  /**
   * True if the service is down on this node. This includes a failed start, because another node
   * may be able to start the service.
   */
  #rests(node: NodeName, service: ServiceConfig): boolean {
    const {world} = this.#ledger;
    const state = this.#ledger.state(node, service.name)?.state;
    const isDown = state === 'STOPPED' || state === 'START_READY' || state === 'START_FAILED';
    const daemon = world.daemon(node);
    if (!isDown || daemon === null || daemon.paused) return false;
    return !isMute(daemon.engine.byName.get(service.name)?.probe ?? null);
  }

  /**
   * True if the service is active on this node. Used for nodes outside the service's `nodes`, where
   * it can only have been started by hand.
   */
  #holds(node: NodeName, service: ServiceConfig): boolean {
    const state = this.#ledger.state(node, service.name)?.state;
    return state !== undefined && activeStates.includes(state);
  }

  #isAble(node: NodeName, service: ServiceConfig): boolean {
    const {world} = this.#ledger;
    if (service.orchestrate !== 'ha' || !isPlain(service.placement)) return false;
    if (service.drpnodes.includes(node) || this.#isOfDisasterSite(service)) return false;
    if (!this.#canStart(node, service)) return false;
    if (world.machine(node).storage.mode !== 'ok') return false;
    const others = service.nodes.filter((other) => other !== node);
    if (this.#contact.contactMs(node, others) < world.config.timing.deadMs) return false;
    const isLeased = service.serviceClass === 'exclusive' || service.serviceClass === 'data';
    if (isLeased && !this.#hasMajority(node)) return false;
    const daemon = world.daemon(node);
    if (daemon === null) return false;
    // Skip the check if this node is waiting for a peer with an older version. After a freeze, a
    // node asks its peers to probe the service, and older versions never answer. The start may then
    // need an operator.
    const hasOlder = others.some((other) => world.version(other) === 'older');
    const isAsking = daemon.engine.byName.get(service.name)?.look.question !== 0;
    if (hasOlder && isAsking) return false;
    const seen = view(daemon.engine, daemon.nowMs());
    const barred = seen.nodes.some(({configSkew, leaving}) => configSkew || leaving);
    const self = seen.nodes.find(({local}) => local);
    return !barred && self?.frozen === false && !self.drained && seen.clusterFrozen === null;
  }

  /** True if the disaster site ran the service last. Then only an operator can start it. */
  #isOfDisasterSite({name, drpnodes}: ServiceConfig): boolean {
    return drpnodes.some((node) => this.#ledger.facts(node, name)?.owner === true);
  }

  /**
   * False if the service has failed to start on this node, and can not succeed until an operator
   * clears the failure or the script is repaired.
   */
  #canStart(node: NodeName, {name, resources, retry, failureMemoryMs}: ServiceConfig): boolean {
    const {world} = this.#ledger;
    const tries = this.#ledger.facts(node, name)?.tries;
    const isFailed = this.#ledger.state(node, name)?.state === 'START_FAILED';
    const isForGood = tries?.latched === true || (retry === undefined && failureMemoryMs === 0);
    if (isFailed && isForGood) return false;
    const works = resources.every(
      ({rid}) => world.machine(node).resource(name, rid).behaviour.start === 'ok',
    );
    return works || (!isFailed && tries === undefined);
  }

  /** The longest pause after a failed start, plus the duration of the next start. */
  #pauseMs(node: NodeName, {name, resources, retry, failureMemoryMs}: ServiceConfig): number {
    const isFailed = this.#ledger.state(node, name)?.state === 'START_FAILED';
    if (!isFailed && this.#ledger.facts(node, name)?.tries === undefined) return 0;
    const startMs = resources.reduce((sum, one) => sum + one.startMs + 2 * one.stopMs, 0);
    return startMs + (retry?.retryDelayMaxMs ?? failureMemoryMs);
  }

  /** True if the node hears a majority of the nodes, or if the cluster needs no majority. */
  #hasMajority(node: NodeName): boolean {
    const {quorum, nodes, timing} = this.#ledger.world.config;
    if (quorum?.leaseMs == null) return true;
    const heard = nodes.filter(
      (other) => other !== node && this.#contact.contactMs(node, [other]) >= timing.deadMs,
    );
    return heard.length + 1 >= quorum.needed;
  }

  #complain(node: NodeName, service: ServiceConfig, idleMs: number): void {
    const daemon = this.#ledger.world.daemon(node)!;
    const seen = view(daemon.engine, daemon.nowMs()).services.find(
      ({name}) => name === service.name,
    );
    const why = seen?.instances.find((one) => one.node === node)?.local?.waiting?.detail ?? '-';
    const text =
      `the service has been down for ${Math.round(idleMs)} ms, although this node could run ` +
      `it: ${why}`;
    this.#report({rule: 'L7', node, service: service.name, text});
  }
}
