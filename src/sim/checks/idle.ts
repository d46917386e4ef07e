/**
 * Checks rule L7: a stopped service that is able to run must be started soon, even while other
 * parts of the cluster have faults. A service is able to run if:
 * - all of its nodes have good connections to each other,
 * - it is stopped on all of them,
 * - nothing is frozen or drained, and
 * - no operator has given a command recently.
 * After a failed start, the longest configured retry delay is added to the deadline.
 */

import {view} from '../../engine/index.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {isPlain} from '../../config/service/placement.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Observer, Turn} from '../observer.ts';
import type {Contact} from './contact.ts';
import type {Ledger} from './ledger.ts';
import {isMute} from './unclear-probe.ts';
import type {Report} from './rule.ts';
import {activeStates} from '../../state/claims.ts';

const lookEveryMs = 1_000;
/**
 * For this many ms after an operator's command, a service that stays stopped does not violate rule
 * L7, because the command might be what stopped it.
 */
const orderMs = 60_000;

/** The choice of a primary may wait for the whole start of an instance. */
function electionMs({resources}: ServiceConfig): number {
  return resources.reduce((sum, one) => sum + (one.part === 'instance' ? one.startMs : 0), 0);
}

export class Idle implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  readonly #report: Report;
  /**
   * For each `node/service`, the time since which the service has been down although that node
   * could start it.
   */
  readonly #ableMs = new Map<string, number>();
  #nextMs = 0;
  #orderedMs = -Infinity;

  constructor(ledger: Ledger, contact: Contact, report: Report) {
    this.#ledger = ledger;
    this.#contact = contact;
    this.#report = report;
  }

  /**
   * How long a service may stay down. In the worst case the node has lost its lease, and must hold
   * a new lease for four dead times before it restarts the service. The start itself gets another
   * three grace periods.
   */
  get #boundMs(): number {
    const {deadMs, graceMs} = this.#ledger.world.config.timing;
    return 4 * deadMs + 3 * graceMs;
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
        const boundMs = this.#boundMs + this.#pauseMs(node, service) + electionMs(service);
        if (atMs - sinceMs > boundMs) this.#complain(node, service, atMs - sinceMs);
      }
    }
  }

  /**
   * True if the node's daemon is running and knows that the service is down on this node.
   * START_FAILED counts as down too, because another node may still be able to start the service.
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
   * True if the service is active on this node. Called for nodes that are not in the service's
   * `nodes` list, to detect an instance that was started manually.
   */
  #holds(node: NodeName, service: ServiceConfig): boolean {
    const state = this.#ledger.state(node, service.name)?.state;
    return state !== undefined && activeStates.includes(state);
  }

  #isAble(node: NodeName, service: ServiceConfig): boolean {
    const {world} = this.#ledger;
    if (service.orchestrate !== 'ha' || !isPlain(service.placement)) return false;
    if (service.flex !== undefined || world.machine(node).lacksInstance(service.name)) return false;
    if (service.drpnodes.includes(node) || this.#isOfDisasterSite(service)) return false;
    if (!this.#canStart(node, service)) return false;
    if (world.machine(node).storage.mode !== 'ok' || this.#ledger.isCloneRemembered()) return false;
    const others = service.nodes.filter((other) => other !== node);
    if (this.#contact.contactMs(node, others) < world.config.timing.deadMs) return false;
    const isLeased = service.serviceClass === 'exclusive' || service.serviceClass === 'data';
    if (isLeased && !this.#hasMajority(node)) return false;
    const daemon = world.daemon(node);
    if (daemon === null) return false;
    const seen = view(daemon.engine, daemon.nowMs());
    const barred = seen.nodes.some(({configSkew, leaving}) => configSkew || leaving);
    const self = seen.nodes.find(({local}) => local);
    return !barred && self?.frozen === false && !self.drained && seen.clusterFrozen === null;
  }

  /**
   * True if the service last ran on a node of the disaster site (`drpnodes`). Only an operator can
   * then start the service again.
   */
  #isOfDisasterSite({name, drpnodes}: ServiceConfig): boolean {
    return drpnodes.some((node) => this.#ledger.facts(node, name)?.owner === true);
  }

  /**
   * True if the service can be expected to start on this node. It can not if a start has already
   * failed here, and either an operator must first run `ha clear` or the start script is still
   * broken.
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

  /**
   * Returns the extra time allowed after a failed start: the longest retry delay plus the duration
   * of one more start attempt. 0 if no start has failed.
   */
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
