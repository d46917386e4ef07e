/**
 * Surrounds the calls of an agent with queries to its server, so that no confirmed write is lost.
 * instance.ts calls it around each action, probe and readiness check.
 */

import type {AgentNotice} from '../../../../base/common/agent-news.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {isVacant} from '../../../../replica/roles.ts';
import {apart} from '../../../../base/host/faults.ts';
import {answer, notReady, stepOf, type ProbeOutcome, type Readiness} from '../../../kit.ts';
import type {Candidate} from './candidate.ts';
import {noteLastWrites, sendLastWrites} from './last-writes.ts';
import {promotionBar} from './promotion-bar.ts';
import type {Replication} from './replication.ts';
import {clearForOverwrite, surplusOver} from './resynchronisation.ts';
import {isApplying, isState, type OcfAct} from './servers/server.ts';
import {arrivalMs, checkStandby, type StandbyCheck} from './standby-check.ts';

type Findings = Pick<ProbeOutcome, 'replica' | 'confirmed' | 'volatile'>;
type After = (isDone: boolean) => Promise<void>;

/** The queries before an action may take this share of its time. */
const queryShare = 1 / 4;
const busyRecheckMs = 2_000;
/** For this long after its check for a switchover, a standby expects the final position. */
const switchoverMs = 120_000;

export class Supervisor {
  readonly #replication: Replication;
  readonly #candidate: Candidate;
  #findings: Findings = {};
  #kept: NonNullable<ProbeOutcome['kept']> = [];
  /** Counts the actions. What was read before an action says nothing about the time after it. */
  #actions = 0;
  #isWatching = false;
  #detaching: Promise<void> | undefined;
  #busySinceMs: number | null = null;
  #switchoverUntilMs = 0;
  /** The promotion for which the local data may be overwritten. */
  #cleared: string | null = null;
  /** Why the server does not follow the primary. It is empty if that is not decided yet. */
  held: string | null = null;

  constructor(replication: Replication, candidate: Candidate) {
    this.#replication = replication;
    this.#candidate = candidate;
  }

  state(act: OcfAct): Promise<unknown> {
    return this.#replication.own(act);
  }

  /** Returns true if the agent must not see a primary, because it would resynchronise from it. */
  hidesPrimary(): boolean {
    return this.#replication.server.storage !== undefined && this.#cleared !== this.#candidate.term;
  }

  /** Returns true once the server may turn to `primary`. Otherwise `held` says why not. */
  async mayFollow(act: OcfAct, primary: NodeName): Promise<boolean> {
    const term = this.#candidate.term;
    this.held = this.hidesPrimary()
      ? await clearForOverwrite(this.#replication, act, primary)
      : null;
    if (this.held === null) this.#cleared = term;
    return this.held === null;
  }

  /** Runs before an action of the agent. Returns what follows that action, or why it is refused. */
  async before(act: OcfAct, operation: AgentNotice['operation']): Promise<After | string> {
    this.#actions += 1;
    this.#findings = {};
    await this.#detaching;
    const step = stepOf(act, act.context.deadline.limitMs * queryShare);
    if (operation === 'promote') return this.#beforePromotion(act, step);
    if (operation === 'demote') return this.#beforeDemotion(act, step);
    return operation === 'start' ? this.#beforeStart(act, step) : this.#beforeStop(act, step);
  }

  async #beforeStart(act: OcfAct, step: OcfAct): Promise<After> {
    const replication = this.#replication;
    const {storage} = replication.server;
    if (storage === undefined) return async () => undefined;
    const [term, primary] = [this.#candidate.term, this.#candidate.primary(act)];
    const running = await replication.own(step);
    const end = isState(running) ? running.end : await storage.beforeStart(step);
    const isContained =
      primary !== null && (await surplusOver(replication, step, {primary, end})) === 'none';
    // Without notifications, the start is the agent's only occasion to turn to the primary.
    const isForGood = primary !== null && act.resource.promotable?.notifies !== true;
    this.#cleared = isContained || isForGood ? term : null;
    this.held = primary === null || this.#cleared !== null ? null : '';
    replication.isStarting = !isState(running);
    return async () => {
      replication.isStarting = false;
      // The first query ties the history of the files to the new process.
      await replication.own(act);
    };
  }

  async #beforeStop(act: OcfAct, step: OcfAct): Promise<After> {
    const {server} = this.#replication;
    const isAsked = server.storage !== undefined && act.context.hangs !== true;
    if (!isAsked || !isState(await this.#replication.own(step))) return async () => undefined;
    await server.detach?.(step);
    const note = await server.storage.beforeStop(act);
    return async (isDone) => (isDone ? note() : undefined);
  }

  async #beforePromotion(act: OcfAct, step: OcfAct): Promise<After | string> {
    const replication = this.#replication;
    const own = await replication.own(step);
    if (act.context.forced !== true && isState(own) && !own.isPrimary) {
      const bar = await promotionBar(replication, step, own);
      if (bar !== null) return bar;
    }
    return async (isDone) => {
      if (!isDone) return;
      [replication.adrift, replication.lacks, this.held] = [null, {}, null];
      if (isState(own) && own.isVolatile) this.#findings = {volatile: true};
      replication.noteWritten(act, {confirmed: {}, end: isState(own) ? own.end : {}});
    };
  }

  async #beforeDemotion(act: OcfAct, step: OcfAct): Promise<After> {
    const replication = this.#replication;
    const primary = this.#candidate.primary(act);
    this.#cleared = null;
    if (primary !== null) {
      // Somebody has promoted this server by hand, so it may have writes of its own.
      await replication.server.detach?.(step);
      await this.mayFollow(step, primary);
      return async () => undefined;
    }
    if (replication.agent.board.roleOf(replication.node) !== 'Promoted')
      return async () => undefined;
    await sendLastWrites(replication, step);
    const isNoted = await noteLastWrites(replication, stepOf(act, step.context.deadline.limitMs));
    return async (isDone) => void (isDone && !isNoted && (await noteLastWrites(replication, act)));
  }

  /**
   * Returns true if a notification has to wait. After the end of a primary, the agent `mariadb`
   * discards the relay log, in some cases before it has been applied.
   */
  async defers(act: OcfAct, {moment, operation, node}: AgentNotice): Promise<boolean> {
    if (moment !== 'post' || operation !== 'demote' || node === this.#replication.node)
      return false;
    const own = await this.#replication.own(act);
    return isState(own) && isApplying(own);
  }

  /**
   * Detaches a standby before the instance of its primary starts again. Redis always starts as a
   * primary, perhaps an empty one, and the standby would resynchronise from it.
   */
  async beforeStartOn(act: OcfAct, node: NodeName): Promise<void> {
    const {server} = this.#replication;
    const last = this.#replication.written(act)[0]?.node ?? this.#candidate.followed();
    if (server.storage === undefined || last !== node) return;
    [this.#cleared, this.held] = [null, ''];
    await (this.#detaching = server.detach?.(act));
  }

  /** Says what the server's data means for a promotion. Null if nothing is known against it. */
  async ready(act: OcfAct, silent: readonly NodeName[]): Promise<Readiness | null> {
    const replication = this.#replication;
    const roles = replication.agent.cluster(act);
    const isForMove = 'isForMove' in act.context;
    if (isForMove) this.#switchoverUntilMs = performance.now() + switchoverMs;
    const {readiness = null} = (await this.#checkStandby(act, isForMove)) ?? {};
    const {service} = act.context;
    const remedy = `ha restart ${service.name} --rid ${act.resource.rid} --node ${replication.node}`;
    if (replication.adrift !== null) return {...notReady(replication.adrift, remedy), bars: true};
    if (roles.promoting !== null && roles.promoting !== replication.node)
      return {word: 'behind', detail: `it does not follow ${roles.promoting} yet`};
    const bar = isVacant(roles) ? await this.#bar(act, silent) : null;
    return bar === null ? readiness : {...notReady(bar), bars: true};
  }

  async #bar(act: OcfAct, silent: readonly NodeName[]): Promise<string | null> {
    const [last] = this.#replication.written(act);
    const isAwaited = last?.isFinal !== true && performance.now() < this.#switchoverUntilMs;
    if (last !== undefined && isAwaited && silent.includes(last.node))
      return `${last.node} has not stated its final position`;
    const own = await this.#replication.own(act);
    if (isState(own)) return promotionBar(this.#replication, act, own);
    return last === undefined ? null : own.fault;
  }

  async #checkStandby(act: OcfAct, isForMove: boolean): Promise<StandbyCheck | null> {
    const {agent, node} = this.#replication;
    const {primary} = agent.cluster(act);
    if (primary === null || primary === node) return null;
    const isCurrent = (): boolean =>
      agent.cluster(act).primary === primary &&
      this.#candidate.primary(act) === primary &&
      this.#candidate.unfollowed(act) === null;
    const check = await checkStandby(this.#replication, act, {primary, isForMove, isCurrent});
    this.#findings = {replica: check.lag ?? {}};
    return check;
  }

  /** Queries the server beside a probe. No probe waits for that, so each gets the latest result. */
  watch(act: OcfAct): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    apart('a query to the server of an agent', () =>
      this.#watch(act).finally(() => (this.#isWatching = false)),
    );
  }

  get findings(): Findings & Pick<ProbeOutcome, 'kept'> {
    return {...this.#findings, ...(this.#kept.length > 0 && {kept: this.#kept})};
  }

  async #watch(act: OcfAct): Promise<void> {
    const replication = this.#replication;
    const {server, agent, node} = replication;
    const actions = this.#actions;
    this.#kept = (await server.storage?.kept(stepOf(act, arrivalMs))) ?? [];
    const {primary} = agent.cluster(act);
    if (primary === null || agent.board.roleOf(node) === 'Stopped') return;
    const own = primary === node ? await replication.own(act) : null;
    if (isState(own) && own.isPrimary && actions === this.#actions) {
      const confirmed = server.durable?.(own.end);
      this.#findings = {...(confirmed && {confirmed}), ...(own.isVolatile && {volatile: true})};
    }
    await this.#checkStandby(act, false);
    const noteHistory = await server.storage?.history(stepOf(act, arrivalMs));
    // The notes are made later, when the writes have had time to reach the disk and the standbys.
    const note = async (): Promise<void> => {
      if (actions !== this.#actions || act.context.signal.aborted) return;
      noteHistory?.();
      if (isState(own) && own.isPrimary && agent.cluster(act).primary === node) {
        const earlier = replication.written(act).find((one) => one.node === node && !one.isFinal);
        const confirmed = own.confirmed ?? earlier?.confirmed ?? {};
        replication.noteWritten(act, {confirmed, end: own.end});
      }
      await agent.share(act);
    };
    setTimeout(() => apart('a note of a position', note), arrivalMs).unref();
  }

  /**
   * Gives a second opinion after the agent's `monitor` has failed. Returns the outcome for a server
   * that is only busy, `again` if the server answers now, and null if the failure stands.
   */
  async excuse(act: OcfAct): Promise<ProbeOutcome | 'again' | null> {
    const {agent, node} = this.#replication;
    const own = await this.#replication.own(act);
    const role = agent.board.roleOf(node) === 'Promoted' ? 'primary' : 'standby';
    if (isState(own)) {
      // A restart would discard the writes that the standby has received.
      const detail = 'it is applying the writes that it has received';
      return isApplying(own) ? {...answer('up', detail), role} : 'again';
    }
    if (own.busy === undefined || agent.board.roleOf(node) === 'Stopped') return null;
    // A script that outlasts `check_timeout` counts as a hang, because it may never end.
    this.#busySinceMs ??= performance.now();
    const busyMs = performance.now() - this.#busySinceMs;
    if (own.busy === 'script' && busyMs > act.resource.probeMs) return null;
    const {name} = act.context.service.current ?? act.context.service;
    setTimeout(() => act.host.recheck?.(name, act.resource.rid), busyRecheckMs).unref();
    return {...answer('up', own.fault), role, unserved: own.fault};
  }

  /** Probes the server without the agent. Returns null unless it answers as a standby. */
  async probeStandby(act: OcfAct): Promise<ProbeOutcome | null> {
    const own = await this.#replication.own(act);
    if (!isState(own) || own.isPrimary) return null;
    return {...answer('up', 'it is turning to the new primary'), role: 'standby'};
  }

  /** Notes that the agent's `monitor` has got an answer from the server. */
  answered(): void {
    this.#busySinceMs = null;
  }
}
