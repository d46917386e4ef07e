/**
 * Checks safety rule S5: if a node takes over because a peer's lease has expired, that lease must
 * really have expired (inequality I5 in docs/safety.md). The clocks of the nodes drift apart, so
 * the check measures the lease on the peer's clock. That clock is the one that matters, because the
 * peer uses it to decide when to stop its services.
 */

import {isLeased, Rights} from '../../ownership/rights.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Observer, ScriptCall} from '../observer.ts';
import type {Circumstances} from './circumstances.ts';
import type {Ledger} from './ledger.ts';
import {startsService, type Report} from './rule.ts';

const leaseReasons: ReadonlySet<string> = new Set([
  'disk-lease-expired',
  'arbiter-granted',
  'quorum-granted',
]);

export class LeaseMonotony implements Observer {
  readonly #ledger: Ledger;
  readonly #circumstances: Circumstances;
  readonly #report: Report;

  constructor(ledger: Ledger, circumstances: Circumstances, report: Report) {
    this.#circumstances = circumstances;
    this.#ledger = ledger;
    this.#report = report;
  }

  onScript(call: ScriptCall): void {
    const {node, plan} = call;
    if (call.action !== 'start' || !startsService(plan) || this.#ledger.isFlex(plan.service))
      return;
    const verdicts = this.#ledger.verdicts(node, plan.service);
    for (const verdict of verdicts) {
      if (verdict.epoch !== plan.epoch || !leaseReasons.has(verdict.reason)) continue;
      this.#checkHolder(call, verdict.over as NodeName);
    }
  }

  #checkHolder(call: ScriptCall, holder: NodeName): void {
    const {world} = this.#ledger;
    const machine = world.machine(holder);
    const engine = world.daemon(holder)?.engine;
    const service = engine?.byName.get(call.plan.service);
    if (engine === undefined || service === undefined) return;
    if (!machine.isActive(call.plan.service) || !isLeased(engine, service)) return;
    const state = this.#ledger.state(holder, call.plan.service)?.state;
    if (state !== 'STARTED' && state !== 'STARTING') return;
    // Skip the check if the daemon that holds the lease was recently paused or restarted. It could
    // not act during that time, so it gets about one lease duration afterwards to renew the lease.
    // Rule S1 reports it if the service runs twice meanwhile.
    if (this.#ledger.blind(holder).untilMs > call.atMs - returnMs(world.config)) return;
    // If the two do not share their disk, they do not speak of the same lease. Rule
    // S1 judges what comes of that.
    const start = this.#circumstances.start(world.machine(call.node), call.plan.service);
    const sight = start?.sights.get(machine);
    if (sight?.hasUnseenCopy === true) return;
    // The holder was told that this node is dead, and so needs no lease: see `excuses.ts`.
    if (sight?.believesUsDead === true && !sight.isHeard) return;
    const restMs = machine.virtualMs(new Rights(engine).untilMs(service)) - call.atMs;
    if (restMs <= 0) return;
    this.#report({
      rule: 'S5',
      node: call.node,
      service: call.plan.service,
      text:
        `the service was started too early (action ${call.plan.id}): ${holder} is still allowed ` +
        `to run it for another ${Math.round(restMs)} ms`,
    });
  }
}

function returnMs({disks, arbiter, quorum}: ClusterConfig): number {
  const ttlMs = Math.max(arbiter?.ttlMs ?? 0, quorum?.leaseMs ?? 0);
  return Math.max(2 * ttlMs, ...disks.map((disk) => disk.leaseMs + disk.waitMs));
}
