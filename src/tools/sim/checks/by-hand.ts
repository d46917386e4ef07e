/** Follows the copies that somebody has started by hand, for the excuses of rule S1. */

import type {Effect} from '../../../state/effects.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {hasRoles} from '../../../replica/roles.ts';
import type {Observer, ScriptCall, Turn} from '../observer.ts';
import type {Ledger} from './ledger.ts';

/** A stopped service is probed less often: its probe interval is multiplied by this factor. */
const restingFactor = 6;

export class ByHand implements Observer {
  readonly #ledger: Ledger;
  /**
   * Maps `node/service` to the time when the service was last unfrozen on that node. Unfreezing the
   * whole node updates all its services.
   */
  readonly #liftedMs = new Map<string, number>();
  /** The frozen or drained nodes as `node`, and the frozen services as `node/service`. */
  readonly #frozen = new Set<string>();
  /**
   * Manually started instances that a daemon has ignored, as `node/service`: the daemon should have
   * known of the instance, but started the service on another node anyway. These instances are no
   * longer exempt from rule S1 ("at most one node runs a service").
   */
  readonly #ignored = new Set<string>();

  /** The node whose daemon has started each service last. */
  readonly #starters = new Map<ServiceName, NodeName>();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  onDecision({node, effects, atMs}: Turn): void {
    for (const effect of effects) this.#noteFreeze(node, effect, atMs);
  }

  onTruth(node: NodeName, service: ServiceName): void {
    if (this.#sinceMs(node, service) === null) this.#ignored.delete(`${node}/${service}`);
  }

  onScript({node, plan, action, atMs}: ScriptCall): void {
    const {world} = this.#ledger;
    const service = world.config.services.find(({name}) => name === plan.service);
    if (action !== 'start' || service === undefined) return;
    // A standby may run beside any copy of the service, so its start ignores none.
    if (plan.steps.every(({standby}) => standby)) return;
    const ownerHeardMs = this.#noteStart(node, service, plan);
    for (const other of world.nodes) {
      const sinceMs = other === node ? null : this.#sinceMs(other, service.name);
      if (sinceMs === null) continue;
      // Decide whether `node` should already know of the manual instance on `other`. After an
      // unfreeze, a node must ask its peers to probe the service before it starts the service. So
      // if `node` was unfrozen after the manual start, that probe should have found the instance.
      // Otherwise, allow time for the next periodic probe on `other`.
      // The same holds for the check before a takeover.
      const liftedMs = this.#liftedMs.get(`${node}/${service.name}`) ?? -Infinity;
      const checkedMs = plan.gone?.includes(other) === true ? -Infinity : ownerHeardMs;
      const hasAsked = Math.max(liftedMs, checkedMs) >= sinceMs;
      const fromMs = this.#visibleMs(other, service, sinceMs);
      const isKnown = atMs >= (hasAsked ? fromMs : this.#seenMs(other, service, sinceMs));
      if (isKnown) this.#ignored.add(`${other}/${service.name}`);
    }
  }

  /** True if the copy on `node` was started by hand, and no daemon has ignored it. */
  isManual({name}: ServiceConfig, node: NodeName): boolean {
    return this.#sinceMs(node, name) !== null && !this.#ignored.has(`${node}/${name}`);
  }

  isFrozen({name}: ServiceConfig, node: NodeName): boolean {
    return this.#ledger.isNodeFrozen(node) || this.#frozen.has(`${node}/${name}`);
  }

  /** True until the daemons have had the time to find such a copy, and to begin a stop. */
  isUnnoticed(service: ServiceConfig, node: NodeName): boolean {
    if (!this.isManual(service, node)) return false;
    const sinceMs = this.#sinceMs(node, service.name)!;
    const {timing} = this.#ledger.world.config;
    const settleMs = 2 * timing.deadMs + 2 * lookMsMax(service) + timing.graceMs;
    return this.#ledger.world.clock.nowMs() < this.#seenMs(node, service, sinceMs) + settleMs;
  }

  /**
   * If this start takes the service over from a failed owner, returns when that owner was last
   * heard. The surviving nodes check the service after that time. Otherwise -Infinity.
   */
  #noteStart(node: NodeName, service: ServiceConfig, {gone, left}: ScriptCall['plan']): number {
    const owner = this.#starters.get(service.name);
    this.#starters.set(service.name, node);
    if (owner === undefined || service.flex !== undefined || hasRoles(service)) return -Infinity;
    const hasFailed = gone?.includes(owner) === true && left?.includes(owner) !== true;
    return hasFailed ? this.#ledger.heardMs(node, owner) : -Infinity;
  }

  #noteFreeze(node: NodeName, effect: Effect, atMs: number): void {
    if (effect.type === 'persist-service') {
      const key = `${node}/${effect.service}`;
      if (this.#mark(key, effect.facts.frozen !== null)) this.#liftedMs.set(key, atMs);
    } else if (effect.type === 'persist-node') {
      const {frozen, clusterFrozen, drained} = effect.facts;
      const isFrozen = frozen !== null || clusterFrozen !== null || drained !== null;
      if (!this.#mark(node, isFrozen)) return;
      for (const {name} of this.#ledger.world.config.services) {
        this.#liftedMs.set(`${node}/${name}`, atMs);
      }
    }
  }

  /** Records whether a node or service is frozen. Returns true if its freeze has just ended. */
  #mark(key: string, isFrozen: boolean): boolean {
    if (isFrozen) this.#frozen.add(key);
    return !isFrozen && this.#frozen.delete(key);
  }

  /**
   * Returns when the service was started manually on `node`. Null if the service does not run on
   * `node`, or if a daemon started it.
   */
  #sinceMs(node: NodeName, service: ServiceName): number | null {
    const resources = this.#ledger.world.machine(node).resourcesOf(service);
    return resources.find((one) => one.foreignSinceMs !== null)?.foreignSinceMs ?? null;
  }

  /**
   * Returns the earliest time at which a probe on `node` could detect the service that was started
   * manually at `sinceMs`. A probe needs a working status script and a daemon that is running and
   * not paused.
   */
  #visibleMs(node: NodeName, {name}: ServiceConfig, sinceMs: number): number {
    const resources = this.#ledger.world.machine(node).resourcesOf(name);
    const muteMs = Math.max(...resources.map((one) => one.unaskableUntilMs));
    return Math.max(sinceMs, muteMs, this.#ledger.blind(node).untilMs);
  }

  /**
   * Returns the deadline for `node` to detect the manually started service. The deadline follows
   * from the end of a freeze, which triggers a probe, or else from the regular probe interval.
   * Infinity if neither leads to a probe.
   */
  #seenMs(node: NodeName, service: ServiceConfig, sinceMs: number): number {
    const fromMs = this.#visibleMs(node, service, sinceMs);
    const liftedMs = Math.max(
      ...service.nodes.map((one) => this.#liftedMs.get(`${one}/${service.name}`) ?? -Infinity),
    );
    const slackMs = 2 * lookMsMax(service) + this.#ledger.world.config.timing.graceMs;
    if (liftedMs >= fromMs) return liftedMs + slackMs;
    const {monitorMs} = service;
    return monitorMs === 0 ? Infinity : fromMs + restingFactor * monitorMs + slackMs;
  }
}

function lookMsMax({resources}: ServiceConfig): number {
  return Math.max(...resources.map(({probeMs}) => probeMs));
}
