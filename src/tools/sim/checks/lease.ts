/**
 * Checks safety rule S5: if a node takes over because a peer's lease has expired, that lease must
 * really have expired (inequality I5 in docs/reference/rules.md). The clocks of the nodes drift
 * apart, so the check measures the lease on the peer's clock. That clock is the one that matters,
 * because the peer uses it to decide when to stop its services.
 */

import {isLeased} from '../../../ownership/needs-lease.ts';
import {NodeLease} from '../../../ownership/node-lease.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Observer, ScriptCall} from '../observer.ts';
import type {Circumstances, Sight} from './circumstances.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {flexService, isExcused, startsService, type Excuse, type Report} from './rule.ts';

const leaseReasons: ReadonlySet<string> = new Set([
  'disk-lease-expired',
  'arbiter-granted',
  'quorum-granted',
]);

interface Holder {
  readonly service: ServiceConfig;
  /** How the starting node saw it. */
  readonly sight: Sight | undefined;
}

/** Rule S1 judges what comes of these. */
export const earlyStart: readonly Excuse<Holder>[] = [
  flexService,
  {
    when:
      'One of the nodes is attached to a copy of the shared disk, and the nodes have not had ' +
      'time to notice that.',
    covers: ({sight}) => sight?.hasUnseenCopy === true,
  },
  {
    when:
      'An operator has told the owner that the starting node is dead, and the two nodes cannot ' +
      'reach each other.',
    covers: ({sight}) => sight?.believesUsDead === true && !sight.isHeard,
  },
];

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
    if (call.action !== 'start' || !startsService(plan)) return;
    const verdicts = this.#ledger.verdicts(node, plan.service);
    for (const verdict of verdicts) {
      if (verdict.epoch !== plan.epoch || !leaseReasons.has(verdict.reason)) continue;
      this.#checkHolder(call, verdict.over as NodeName);
    }
  }

  #checkHolder(call: ScriptCall, holder: NodeName): void {
    const {world} = this.#ledger;
    const restMs = this.#restMs(call, holder);
    if (restMs > 0) {
      const start = this.#circumstances.start(world.machine(call.node), call.plan.service);
      const sight = start?.sights.get(world.machine(holder));
      const service = world.daemon(holder)!.engine.byName.get(call.plan.service)!.config;
      if (isExcused(earlyStart, {service, sight})) return;
    }
    noteJudged('S5');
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

  /** Returns how much longer the holder may run the service, or 0 if it does not run it. */
  #restMs(call: ScriptCall, holder: NodeName): number {
    const {world} = this.#ledger;
    const machine = world.machine(holder);
    const engine = world.daemon(holder)?.engine;
    const service = engine?.byName.get(call.plan.service);
    if (engine === undefined || service === undefined) return 0;
    if (!machine.isActive(call.plan.service) || !isLeased(engine, service)) return 0;
    const state = this.#ledger.state(holder, call.plan.service)?.state;
    if (state !== 'STARTED' && state !== 'STARTING') return 0;
    return machine.virtualMs(new NodeLease(engine).mustBeStoppedMs(service)) - call.atMs;
  }
}
