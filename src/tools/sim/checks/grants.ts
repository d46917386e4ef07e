/**
 * Checks the preconditions for starting or stopping a service.
 * - S2: an action and its reason are saved before the first script is called. A node never takes
 *   over from a peer that it still hears. A takeover also needs a saved verdict with enough proof.
 * - S3: each start has a higher epoch than earlier starts.
 * - S9: in a planned move, the new node starts the service only after the old node has really
 *   stopped it.
 * - S10: after a failed stop, another node may start the service only with the strongest proof
 *   (P4).
 */

import {proofNeeded, proofRank, type ProofClass} from '../../../judge/types.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {Command} from '../../../state/commands.ts';
import type {Effect, RecordEntry} from '../../../state/effects.ts';
import type {ActionPlan} from '../../../failover/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Observer, ScriptCall, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {flexService, isExcused, repair, startsService} from './rule.ts';
import type {Excuse, Report} from './rule.ts';
import type {RuleId} from './rule-id.ts';
import {storesOf} from '../../../lease/groups.ts';

/** A tolerance in ms. It allows for a heartbeat in transit, and for an engine that runs late. */
const slackMs = 100;
/** The number of starts that are remembered for each service. */
const startsKept = 16;

/** A start, and another node of its service. */
interface Passed {
  readonly ledger: Ledger;
  readonly service: ServiceConfig;
  readonly node: NodeName;
  readonly other: NodeName;
  /** Of the verdict about the other node, if there is one. */
  readonly proof: ProofClass | undefined;
  readonly reason: string | undefined;
}

/** The starts that take a service from nobody. */
export const ownStarts = [repair, flexService];

export const unrecorded: readonly Excuse<ActionPlan>[] = [
  {
    when:
      'A stop is carried out without a record, because stopping must work even while the local ' +
      'disk is failing.',
    covers: ({kind}) => kind === 'stop',
  },
  {
    when:
      'A suspended service gets its addresses back without a record, because the local disk is ' +
      'failing. The service continues under its saved epoch.',
    covers: ({resumes}) => resumes === true,
  },
];

export const unproved: readonly Excuse<Passed>[] = [
  {
    when:
      'A node at the main site needs no verdict about a node at the disaster recovery site, ' +
      'because the service starts there only on an operator command.',
    covers: ({service: {drpnodes}, node, other}) =>
      drpnodes.includes(other) && !drpnodes.includes(node),
  },
];

export const heardLately: readonly Excuse<Passed>[] = [
  {
    when:
      'The verdict is about a node that was reachable until recently, but that has since shut ' +
      'down, was confirmed dead, or was fenced and has not started a new daemon yet.',
    covers: ({ledger, other, reason}) =>
      reason === 'clean-leave' ||
      reason === 'operator-confirmed-dead' ||
      (reason === 'fenced' && ledger.wasSwitchedOff(other)),
  },
  {
    when: 'A fence device has wrongly reported a running node as powered off.',
    covers: ({ledger, other, reason}) => reason === 'fenced' && ledger.isLiedAbout(other),
  },
];

export const unstopped: readonly Excuse<Passed>[] = [
  {
    when:
      'The program has survived its stop command, and its health check wrongly ' +
      'reports it as down.',
    covers: ({ledger, other, service}) =>
      ledger.world
        .machine(other)
        .resourcesOf(service.name)
        .some((one) => one.isHidden),
  },
  {
    when:
      "A cloned machine has handed the service over under a node's name, while the real node, " +
      'which runs the service, is unreachable.',
    covers: ({ledger, node, other, service}) => {
      const {machines, clock, config} = ledger.world;
      const duplicates = machines.filter((one) => one.node === other && one.isClone);
      const isHeard = clock.nowMs() - ledger.heardMs(node, other) < config.timing.deadMs;
      const isStopped = duplicates.every((one) => !one.isActive(service.name));
      return ledger.isCloneRemembered() && isStopped && !isHeard;
    },
  },
];

export const pastFailedStop: readonly Excuse<Passed & {readonly latchedTurn: number}>[] = [
  {
    when: 'The node on which the stop failed is known to be powered off (P4).',
    covers: ({proof}) => proof === 'P4',
  },
  {
    when: 'No heartbeat has informed the starting node of the failed stop.',
    covers: ({ledger, node, other, latchedTurn}) =>
      ledger.heardMade(node, other).turn < latchedTurn,
  },
];

export const unknownEpoch: readonly Excuse<
  Known & {readonly node: NodeName; readonly earlier: Start}
>[] = [
  {
    when: 'No heartbeat has informed the node of the earlier start.',
    covers: ({node, earlier, heardMs}) =>
      earlier.node !== node && heardMs.get(earlier.node)! <= earlier.atMs + slackMs,
  },
  {
    when: 'The earlier epoch was lost together with a state directory.',
    covers: ({node, earlier, epochs}) =>
      earlier.plan.epoch > (earlier.node === node ? epochs.own : epochs.highest),
  },
];

export class Grants implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  readonly #starts = new Map<ServiceName, readonly Start[]>();
  readonly #decided = new Map<string, Known>();
  readonly #begun = new Set<string>();
  /**
   * When each service entered STOP_FAILED, as a value of the logical clock `Ledger.turn`. The key
   * is `node/service`.
   */
  readonly #latched = new Map<string, number>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  /**
   * Forgets a failed stop once an operator has confirmed that the service is completely stopped.
   */
  onAsked(_node: NodeName, _id: number, command: Command): void {
    if (command.verb !== 'clear' || !command.confirmStopped) return;
    for (const node of this.#ledger.world.nodes) {
      this.#latched.delete(`${node}/${command.service}`);
    }
  }

  onDecision({node, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'record') this.#noteTransition(node, effect.entry);
      if (effect.type !== 'run-plan' || !startsService(effect.plan)) continue;
      const {plan} = effect;
      const record = recordOf(plan, effects);
      const isRepair = record?.data['repair'] === true;
      if (isExcused(ownStarts, {isRepair, service: this.#ledger.first(plan.service)})) continue;
      const heardMs = this.#ledger.world.nodes.map(
        (other) => [other, this.#ledger.heardMade(node, other).atMs] as const,
      );
      const all = this.#ledger.world.nodes.map((one) => this.#durableEpoch(one, plan.service));
      const epochs = {own: this.#durableEpoch(node, plan.service), highest: Math.max(...all)};
      this.#decided.set(`${node}/${plan.id}`, {heardMs: new Map(heardMs), epochs});
      this.#checkPeers({node, plan, atMs}, record?.cause.reason ?? '', effects);
    }
  }

  /**
   * Checks that the daemon has saved an action and its reason before it calls the action's first
   * script. For a start that is not a repair, the epoch must have been saved too.
   */
  onScript({node, plan, atMs}: ScriptCall): void {
    const key = `${node}/${plan.id}`;
    if (this.#begun.has(key)) return;
    this.#begun.add(key);
    const start = {node, plan, atMs};
    const record = this.#ledger.plan(node, plan.id);
    if (record === undefined && isExcused(unrecorded, plan)) return;
    noteJudged('S2');
    if (record === undefined) {
      this.#fail('S2', start, 'the first start script ran before the decision to start was saved');
    } else if (record.cause.detail === '')
      this.#fail('S2', start, 'the journal record of this action gives no reason');
    const isStart = startsService(plan) && record?.data['repair'] !== true;
    // After a rename the plan has the old name, for as long as a standby resource runs.
    const facts = this.#ledger.facts(node, record?.service ?? plan.service);
    if (isStart && (facts?.epoch ?? 0) < plan.epoch) {
      this.#fail(
        'S2',
        start,
        `the first start script ran before the new epoch (start number ${plan.epoch}) was saved`,
      );
    }
    const known = this.#decided.get(key);
    if (isStart && known !== undefined) this.#checkEpoch(start, known);
  }

  #checkPeers(start: Start, reason: string, effects: readonly Effect[]): void {
    const {world} = this.#ledger;
    const {services} = world.configured(start.node).config;
    const service = services.find((one) => one.name === start.plan.service);
    if (service === undefined) return;
    for (const other of service.nodes) {
      if (other === start.node) continue;
      const verdict = verdictOver(other, start.plan, effects);
      const proof = verdict?.data['proof'] as ProofClass | undefined;
      const {node} = start;
      const passed = {
        ledger: this.#ledger,
        service,
        node,
        other,
        proof,
        reason: verdict?.cause.reason,
      };
      this.#checkPeer(start, passed);
      this.#checkFailedStop(start, passed);
      if (reason === 'handed-over') this.#checkHandover(start, passed);
    }
  }

  #checkHandover(start: Start, passed: Passed): void {
    const {service, other} = passed;
    const isActive = this.#ledger.world.machine(other).isActive(service.name);
    if (isActive && isExcused(unstopped, passed)) return;
    noteJudged('S9');
    if (!isActive) return;
    const text = `the service was started after a handover, but is still active on ${other}`;
    this.#fail('S9', start, text);
  }

  #checkFailedStop(start: Start, passed: Passed): void {
    const {service, other} = passed;
    const latchedTurn = this.#latched.get(`${other}/${service.name}`);
    if (latchedTurn === undefined || isExcused(pastFailedStop, {...passed, latchedTurn})) return;
    this.#fail('S10', start, `the service was started although ${other} could not stop it`);
  }

  #checkPeer(start: Start, passed: Passed): void {
    const {world} = this.#ledger;
    const {service, other, proof} = passed;
    // Use the dead times configured on the starting node, because configurations may differ between
    // nodes.
    const inForce = world.daemon(start.node)?.engine.config ?? world.config;
    const {links, lease} = inForce;
    const media = [...links, ...storesOf(inForce)];
    const silentMs =
      start.atMs - this.#ledger[lease === 'short' ? 'latestMs' : 'heardMs'](start.node, other);
    if (proof === undefined) {
      const unseenMs = start.atMs - this.#ledger.seenMs(start.node, other);
      if (unseenMs < longestDeadMs(media) + slackMs || isExcused(unproved, passed)) return;
      this.#fail(
        'S2',
        start,
        `the service was started without a recorded proof, although ${other} has been silent ` +
          `for ${Math.round(unseenMs)} ms`,
      );
      return;
    }
    if (proofRank(proof) < proofRank(proofNeeded[service.serviceClass])) {
      this.#fail(
        'S2',
        start,
        `the service was taken over from ${other} with proof ${proof}, but ` +
          `class ${service.serviceClass} needs proof ${proofNeeded[service.serviceClass]}. ` +
          'Proofs range from P0 (the node is silent) to P4 (it is off)',
      );
    }
    const heard = silentMs < Math.min(...media.map((one) => one.deadMs)) * 0.999 - slackMs;
    if (heard && !isExcused(heardLately, passed)) {
      this.#fail(
        'S2',
        start,
        `the service was taken over although a heartbeat from ${other} arrived ` +
          `${Math.round(silentMs)} ms ago`,
      );
    }
  }

  #checkEpoch({node, plan, atMs}: Start, decided: Known): void {
    const known = this.#starts.get(plan.service) ?? [];
    for (const earlier of known) {
      const {epoch} = earlier.plan;
      const isHigher = plan.epoch > epoch;
      if (!isHigher && isExcused(unknownEpoch, {...decided, node, earlier})) continue;
      noteJudged('S3');
      if (isHigher) continue;
      const before = `epoch ${epoch} on ${earlier.node}`;
      const text =
        `the service was started with epoch ${plan.epoch}, but an earlier start already had ` +
        `${before}; the epoch must grow with each start`;
      this.#report({rule: 'S3', node, service: plan.service, text});
    }
    this.#starts.set(plan.service, [...known, {node, plan, atMs}].slice(-startsKept));
  }

  /**
   * Returns the service's epoch as saved in the node's state directory. It can be out of date if
   * the directory was restored from a backup.
   */
  #durableEpoch(node: NodeName, service: ServiceName): number {
    const {services} = this.#ledger.world.machine(node).storage.facts();
    return services.get(service)?.epoch ?? 0;
  }

  #noteTransition(node: NodeName, entry: RecordEntry): void {
    if (entry.kind !== 'transition') return;
    const key = `${node}/${entry.service}`;
    const to = entry.data['to'];
    if (to === 'STOP_FAILED') {
      // Rule S10 is obeyed by doing nothing, so each failed stop counts as one case.
      noteJudged('S10');
      this.#latched.set(key, this.#ledger.turn);
    } else if (to !== 'STOPPING' && to !== 'UNKNOWN') this.#latched.delete(key);
  }

  #fail(rule: RuleId, {node, plan}: Start, text: string): void {
    this.#report({rule, node, service: plan.service, text: `${plan.id}: ${text}`});
  }
}

/**
 * A start of a service on a node. Depending on the check, `atMs` is the time of the engine's
 * decision or the time at which the first script was called.
 */
interface Start {
  readonly node: NodeName;
  readonly plan: ActionPlan;
  readonly atMs: number;
}

/** What the starting node knew at the moment when it decided to start the service. */
interface Known {
  /**
   * For each peer: the time at which that peer created the newest heartbeat that the starting node
   * had received from it.
   */
  readonly heardMs: ReadonlyMap<NodeName, number>;
  /**
   * The saved epochs of the service: `own` is the one on the starting node, and `highest` is the
   * maximum over all nodes.
   */
  readonly epochs: {readonly own: number; readonly highest: number};
}

function recordOf(plan: ActionPlan, effects: readonly Effect[]): RecordEntry | undefined {
  return entries(effects).find(({kind, data}) => kind === 'plan' && data['plan'] === plan.id);
}

function verdictOver(
  other: NodeName,
  plan: ActionPlan,
  effects: readonly Effect[],
): RecordEntry | undefined {
  return entries(effects).find(
    ({kind, service, data}) =>
      kind === 'verdict' &&
      service === plan.service &&
      data['over'] === other &&
      data['epoch'] === plan.epoch,
  );
}

function entries(effects: readonly Effect[]): readonly RecordEntry[] {
  return effects.flatMap((effect) => (effect.type === 'record' ? [effect.entry] : []));
}

function longestDeadMs(media: readonly {readonly deadMs: number}[]): number {
  return Math.max(...media.map((medium) => medium.deadMs));
}
