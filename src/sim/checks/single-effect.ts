/**
 * Checks safety rule S1: at most one node runs a service. A service counts as running from the call
 * of its start script to the end of its stop script, whatever the daemons report.
 * A second instance is tolerated only in the cases below (see also docs/simulator.md).
 * For every class (class `data` has no other exceptions):
 * - A fence device has falsely reported a node as off.
 * - Somebody has started the service by hand (see `by-hand.ts`).
 * For class `exclusive`:
 * - The daemon is paused or not running, or has only just come back.
 * - The stop began in time, but is slow or has failed.
 * - The state directory is full.
 * - The service is frozen, and the other nodes have not learned of the freeze.
 * For the classes `address` and `none`:
 * - The two nodes have no contact. Soon after contact returns, one must begin to stop the service.
 */

import {leasesOf} from '../../config/inequalities.ts';
import type {ServiceConfig} from '../../config/types.ts';
import type {NodeName, ServiceName} from '../../kernel/ids.ts';
import type {Observer, ScriptCall} from '../observer.ts';
import type {ByHand} from './by-hand.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

/**
 * A service is allowed to run on two nodes only in the cases listed above. For as long as it runs
 * on two, the simulator checks at this interval, in ms, that one of those cases still applies.
 */
const lookMs = 50;
/** The timeout for a write to disk, in ms. */
const commitMsMax = 5_000;

interface Dual {
  readonly sinceMs: number;
  /**
   * Nodes that are exempt from rule S1 (a service runs on one node only) because the service is
   * frozen on them. A node is added if a second node also runs the service and that second node has
   * not heard of the freeze yet.
   */
  readonly frozen: Set<NodeName>;
}

export class SingleEffect implements Observer {
  readonly #ledger: Ledger;
  readonly #byHand: ByHand;
  readonly #report: Report;
  readonly #duals = new Map<ServiceName, Dual>();

  constructor(ledger: Ledger, byHand: ByHand, report: Report) {
    this.#ledger = ledger;
    this.#byHand = byHand;
    this.#report = report;
  }

  onTruth(_node: NodeName, name: ServiceName, atMs: number): void {
    const service = this.#ledger.world.config.services.find((one) => one.name === name);
    if (service !== undefined) this.#look(service, atMs);
  }

  /** Checks that two starts of the same resource never overlap, not even on the same node. */
  onScript({node, plan, action, rid}: ScriptCall): void {
    const resource = this.#ledger.world.machine(node).resource(plan.service, rid);
    if (action !== 'start' || resource.running('start') === 0) return;
    const text = `action ${plan.id} started ${rid} again before its previous start had finished`;
    this.#report({rule: 'S1', node, service: plan.service, text});
  }

  #look(service: ServiceConfig, atMs: number): void {
    const {world} = this.#ledger;
    const active = world.nodes.filter((node) => world.machine(node).isActive(service.name));
    if (active.length < 2) {
      this.#duals.delete(service.name);
      return;
    }
    const known = this.#duals.get(service.name);
    const dual = known ?? {sinceMs: atMs, frozen: new Set<NodeName>()};
    const bare = active.filter((node) => !this.#isExcused(service, node, {active, dual}));
    if (this.#clash(service, bare)) {
      const states = bare.map(
        (node) => `${node} ${this.#ledger.state(node, service.name)?.state ?? 'UNKNOWN'}`,
      );
      this.#report({
        rule: 'S1',
        node: null,
        service: service.name,
        text:
          `the service (class ${service.serviceClass}) is active on more than one node: ` +
          states.join(' and '),
      });
      return;
    }
    if (known !== undefined) return;
    this.#duals.set(service.name, dual);
    this.#watch(service, dual);
  }

  #watch(service: ServiceConfig, dual: Dual): void {
    const {clock} = this.#ledger.world;
    clock.at(clock.nowMs() + lookMs, () => {
      if (this.#duals.get(service.name) !== dual) return;
      this.#look(service, clock.nowMs());
      this.#watch(service, dual);
    });
  }

  /**
   * True if the service runs on two nodes in violation of rule S1 (docs/simulator.md). `bare` lists
   * the nodes that run the service and are not exempt from the rule. For the classes `data` and
   * `exclusive`, any two such nodes are a violation. For `address` and `none`, they are a violation
   * only after they have been in contact long enough to resolve the conflict.
   */
  #clash(service: ServiceConfig, bare: readonly NodeName[]): boolean {
    if (service.serviceClass === 'data' || service.serviceClass === 'exclusive') {
      return bare.length > 1;
    }
    return bare.some((node) =>
      bare.some(
        (other) => other !== node && this.#ledger.contactMs(node, other) >= this.#settleMs(),
      ),
    );
  }

  #isExcused(
    service: ServiceConfig,
    node: NodeName,
    seen: {readonly active: readonly NodeName[]; readonly dual: Dual},
  ): boolean {
    // A second instance is excused if the fence device has falsely reported `node` as off. The
    // other nodes can not know that `node` is still running.
    if (this.#ledger.isLiedAbout(node)) return true;
    if (this.#byHand.isExcused(service, node, seen.active)) return true;
    switch (service.serviceClass) {
      case 'data':
        return false;
      case 'exclusive':
        return this.#excusedExclusive(service, node, seen);
      case 'address':
      case 'none':
        return this.#excusedUnproven(service, node);
    }
  }

  #excusedExclusive(
    service: ServiceConfig,
    node: NodeName,
    seen: {readonly active: readonly NodeName[]; readonly dual: Dual},
  ): boolean {
    const {world} = this.#ledger;
    if (leasesOf(world.config).length === 0) return false;
    const nowMs = world.clock.nowMs();
    const blind = this.#ledger.blind(node);
    if (nowMs < blind.untilMs + this.#returnMs(service, node)) return true;
    if (nowMs < this.#ledger.storageFailedMs(node) + commitMsMax + this.#settleMs()) return true;
    return (
      this.#stopsTooLong(service, node, seen.dual) ||
      this.#isFrozenUnheard(service, node, seen) ||
      this.#cannotBeEnded(service, node) ||
      this.#cannotBeAsked(service, node)
    );
  }

  #excusedUnproven(service: ServiceConfig, node: NodeName): boolean {
    const known = this.#ledger.state(node, service.name);
    const state = known?.state;
    if (state === 'STOPPING' || state === 'STOP_FAILED' || state === 'FROZEN_START') return true;
    if (this.#ledger.undoingMs(node, service.name) !== null) return true;
    const nowMs = this.#ledger.world.clock.nowMs();
    if (nowMs - (known?.sinceMs ?? nowMs) < this.#settleMs()) return true;
    if (this.#cannotBeEnded(service, node) || this.#cannotBeAsked(service, node)) return true;
    return nowMs < this.#ledger.storageFailedMs(node) + commitMsMax + this.#settleMs();
  }

  /**
   * Returns how many ms a daemon has to begin stopping a service that now also runs on another
   * node. The time counts from the end of the daemon's pause, or from its restart. It is one lease
   * duration, plus one probe, plus a few seconds. If the previous daemon was killed during a start
   * or stop, the timeouts of all start and stop scripts are added.
   */
  #returnMs(service: ServiceConfig, node: NodeName): number {
    const leases = leasesOf(this.#ledger.world.config);
    const leaseMs = Math.max(0, ...leases.map((lease) => lease.leaseMs));
    const probeMs = Math.max(...service.resources.map((one) => one.probeMs));
    const underWay = this.#ledger.facts(node, service.name)?.underWay ?? null;
    const planMs = service.resources.reduce((sum, one) => sum + one.startMs + one.stopMs, 0);
    return leaseMs + this.#settleMs() + probeMs + (underWay === null ? 0 : planMs);
  }

  #settleMs(): number {
    const {beatMs, stallMs} = this.#ledger.world.config.timing;
    return 3 * beatMs + stallMs + 1_000;
  }

  /**
   * True if the service is still active on this node only because of a failed or slow stop. A slow
   * stop counts only if it began on time: early enough that it should have finished before the
   * node's lease expired (inequality I4 in docs/safety.md).
   */
  #stopsTooLong(service: ServiceConfig, node: NodeName, dual: Dual): boolean {
    const known = this.#ledger.state(node, service.name);
    if (known?.state === 'STOP_FAILED') return true;
    const undoingMs = this.#ledger.undoingMs(node, service.name);
    const sinceMs = known?.state === 'STOPPING' ? known.sinceMs : undoingMs;
    if (sinceMs === null) return false;
    if (sinceMs > dual.sinceMs) return true;
    const stopMs = service.resources.reduce((sum, one) => sum + one.stopMs, 0);
    const leaseMs = Math.min(...leasesOf(this.#ledger.world.config).map((lease) => lease.leaseMs));
    return dual.sinceMs - sinceMs >= 0.99 * Math.min(stopMs, leaseMs / 2);
  }

  /**
   * True if the service is frozen on `node` and also runs on another node, which has not yet heard
   * of the freeze. During this double run, the result stays true even after the other node has
   * heard, for as long as the service is frozen.
   */
  #isFrozenUnheard(
    service: ServiceConfig,
    node: NodeName,
    seen: {readonly active: readonly NodeName[]; readonly dual: Dual},
  ): boolean {
    const known = this.#ledger.state(node, service.name);
    if (known?.state !== 'FROZEN_START') return false;
    const unheard = seen.active.some(
      (other) => other !== node && this.#ledger.heardMade(other, node).turn < known.turn,
    );
    if (unheard) seen.dual.frozen.add(node);
    return seen.dual.frozen.has(node);
  }

  /**
   * True if an earlier daemon has left a script running that the current daemon can not find or
   * kill.
   */
  #cannotBeEnded(service: ServiceConfig, node: NodeName): boolean {
    const resources = this.#ledger.world.machine(node).resourcesOf(service.name);
    return resources.some((resource) => resource.lingers);
  }

  /**
   * True if the status script gives no answer, so the daemon does not know that the service runs.
   */
  #cannotBeAsked(service: ServiceConfig, node: NodeName): boolean {
    const state = this.#ledger.state(node, service.name)?.state ?? 'UNKNOWN';
    if (state !== 'UNKNOWN') return false;
    const {clock} = this.#ledger.world;
    const resources = this.#ledger.world.machine(node).resourcesOf(service.name);
    const probeMs = Math.max(...service.resources.map((one) => one.probeMs));
    // Allow extra time after the status script works again. The daemon only notices the recovery
    // when the hanging probe has timed out and the next probe has finished.
    return resources.some(
      (resource) => clock.nowMs() < resource.unaskableUntilMs + 3 * probeMs + this.#settleMs(),
    );
  }
}
