/**
 * The instance of a promotable agent on this node: its actions, and the notifications around them.
 *
 * A node waits for the notifications of the others, except for the one after a promotion, in which
 * a standby may copy all data. Each standby makes that one for itself when it learns of the
 * promotion, however late, and is not ready before.
 */

import type {AgentNews, AgentNotice} from '../../../../base/common/agent-news.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {isVacant} from '../../../../replica/roles.ts';
import {apart} from '../../../../base/host/faults.ts';
import {intervalOf} from '../../../../config/service/repair-policy.ts';
import {actOf, answer, notReady, outcomeOf, refused, stepOf, unsure} from '../../../kit.ts';
import type {Act, ProbeOutcome, Readiness, Untimed} from '../../../kit.ts';
import {ocfSentence, ocfVerdict} from '../codes.ts';
import {meta, noticeVariables, type Step, type Variables} from '../variables.ts';
import {Agent, asLongAs, exchangeMs, type Action, type AgentPorts} from './agent.ts';
import {Candidate, promotionKey} from './candidate.ts';
import {Replication} from './replication.ts';
import {Supervisor} from './supervisor.ts';
import type {OcfResource} from '../type.ts';

/** The notifications before an action may take this share of its time, and so may those after. */
const noticeShare = 1 / 4;
/** `monitor` is repeated if it has failed although the server answers, as after a long script. */
const monitorTries = 2;
const busy = 'the agent is still busy with an earlier call';

export class Instance {
  readonly #ports: AgentPorts;
  readonly #name: string;
  readonly #node: NodeName;
  readonly #agent: Agent;
  readonly #candidate: Candidate;
  /** Null if the daemon cannot query the server of this agent. */
  readonly #supervisor: Supervisor | null;
  readonly #closed = new AbortController();
  #monitoring: Promise<ProbeOutcome> | null = null;
  #wasUp = false;
  /** What `monitor` has answered last, until the next action. */
  #code: number | null = null;
  /** The last notification of a promotion or a demotion that the agent has carried out. */
  #heard = '';
  /** The promotion whose end the agent was not told of, because the server was still applying. */
  #deferredTerm: string | null = null;
  #isActing = false;
  #isFollowing = false;
  #isExchanging = false;
  #losses: Promise<void> | null = null;

  constructor(ports: AgentPorts, name: string, resource: OcfResource) {
    this.#ports = ports;
    this.#name = name;
    this.#node = ports.host.node;
    this.#agent = new Agent(ports, name);
    this.#candidate = new Candidate(this.#agent, this.#node);
    // The guard has no peers, and must end a primary without delay.
    const replication = ports.host.agents && Replication.of(resource, this.#agent, this.#node);
    this.#supervisor = replication ? new Supervisor(replication, this.#candidate) : null;
    this.#agent.hidesPrimary = () => this.#supervisor?.hidesPrimary() === true;
  }

  /** Returns the state of the local server for another node, or null if it cannot be queried. */
  async state(act: Act<OcfResource>): Promise<unknown> {
    await this.#agent.loaded;
    return this.#supervisor?.state(act) ?? null;
  }

  close(): void {
    this.#closed.abort();
  }

  async probe(act: Act<OcfResource>): Promise<ProbeOutcome> {
    await this.#agent.loaded;
    if (act.resource.part === 'instance' && !this.#isActing)
      this.#supervisor?.watch(this.unasked(act));
    // An agent may wait for its new primary until its deadline, and `monitor` would queue behind
    // it.
    const direct = this.#isFollowing ? await this.#supervisor?.probeStandby(act) : null;
    const seen = direct ?? (await this.#monitor(act));
    const {confirmed, ...findings} = this.#supervisor?.findings ?? {};
    if (act.resource.part === 'primary')
      return seen.role === 'standby'
        ? {...seen, state: 'down'}
        : {...seen, ...(confirmed && {confirmed})};
    apart('an exchange with the other instances', () => this.#keepUp(this.unasked(act)));
    return {...seen, ...findings};
  }

  async ready(act: Act<OcfResource>): Promise<Readiness> {
    const {roles, deadline} = act.context;
    await this.#agent.loaded;
    const exchange = stepOf(act, Math.min(exchangeMs, deadline.limitMs * noticeShare));
    const silent = await this.#agent.tell(exchange);
    // Agents work out their scores in `monitor`.
    if (roles !== undefined && isVacant(roles)) {
      const seen = await this.#monitor(act);
      if (seen.state !== 'up') return {word: 'not-ready', detail: seen.detail, bars: true};
    }
    const primary = this.#unfollowed(act);
    if (primary === null)
      return this.#candidate.ready(act, (await this.#supervisor?.ready(act, silent)) ?? null);
    if (this.#supervisor?.held) return notReady(this.#supervisor.held);
    return {word: 'behind', detail: `its agent has not yet turned to the new primary ${primary}`};
  }

  async act(act: Act<OcfResource>, operation: AgentNotice['operation']): Promise<Untimed> {
    this.#isActing = true;
    try {
      await this.#agent.loaded;
      return await this.#act(act, operation);
    } finally {
      this.#isActing = false;
    }
  }

  async #act(act: Act<OcfResource>, operation: AgentNotice['operation']): Promise<Untimed> {
    const {board} = this.#agent;
    const node = this.#node;
    const share = (): Act<OcfResource> => stepOf(act, act.context.deadline.limitMs * noticeShare);
    if (operation === 'promote') await this.#tellLosses(share());
    if (operation === 'promote') await this.#leavePrimary(share());
    await this.#announce(share(), {moment: 'pre', operation, node});
    const ban = operation === 'promote' ? this.#candidate.ban(act) : null;
    if (ban !== null) return refused(ban.detail);
    const wasPrimary = this.#role() === 'Promoted' && !this.#isSecond(act);
    const after = await this.#supervisor?.before(act, operation);
    if (typeof after === 'string') return refused(after);
    const known = board.get(promotionKey);
    const seesPrimary =
      [...this.#agent.roles(act).values()].includes('Promoted') && !this.#agent.hidesPrimary();
    const lists = this.#lists(act, [{operation, node}]);
    const result = await this.#agent.call(act, operation, lists);
    this.#code = null;
    await after?.(result?.code === 0);
    if (result === null) return unsure(busy, 'timed-out');
    if (result.code === 0) {
      if (operation === 'start') board.set(`reboot ${node} #followed`, seesPrimary ? known : null);
      if (operation === 'promote') this.#candidate.promoted(act);
      if (operation === 'stop') board.set(`forever ${node} #ban`, null);
      this.#candidate.setSteppedDown(operation === 'demote' && wasPrimary);
      this.#wasUp = operation !== 'stop';
      await Promise.all([
        this.#agent.save(act),
        this.#announce(share(), {moment: 'post', operation, node}),
      ]);
    }
    const program = this.#program(act, operation);
    const outcome = {...outcomeOf(program, result), detail: ocfSentence(program, result)};
    if (operation !== 'promote' || result.kind !== 'exited' || result.code === 0) return outcome;
    // An agent may refuse because another copy is better. That one must not count as behind now.
    const isRefused = (await this.#look(act)).role === 'standby';
    return isRefused ? {...outcome, kind: 'failed', untouched: true} : outcome;
  }

  /** Answers another node. */
  async hear(act: Act<OcfResource>, {lines, notice}: AgentNews): Promise<readonly string[]> {
    await this.#agent.loaded;
    await this.#agent.merge(act, lines);
    if (notice === undefined) apart('a notification', () => this.#follow(act));
    else {
      const isIdleStandby = !this.#isActing && this.#role() === 'Unpromoted';
      if (notice.moment === 'pre' && notice.operation === 'start' && isIdleStandby)
        await this.#supervisor?.beforeStartOn(stepOf(act, exchangeMs), notice.node);
      const isHeard = (): boolean => this.#agent.cluster(act).living.includes(notice.node);
      await this.#notify(stepOf(act, act.context.deadline.limitMs * noticeShare), notice, isHeard);
    }
    return this.#agent.board.lines();
  }

  /** An order for work that no plan and no probe waits for. */
  unasked({
    resource,
    context: {service},
  }: {
    resource: Act<OcfResource>['resource'];
    context: Pick<Act<OcfResource>['context'], 'service'>;
  }): Act<OcfResource> {
    const log = (line: string): void =>
      this.#ports.host.agents?.log(service.name, resource.rid, line);
    const {signal} = this.#closed;
    const context = {service, epoch: 0, deadlineMs: resource.startMs, signal, log};
    return actOf(this.#ports.host, resource, context);
  }

  /** The probes of the instance and of the primary share one call. */
  #monitor(act: Act<OcfResource>): Promise<ProbeOutcome> {
    return (this.#monitoring ??= this.#look(act).finally(() => (this.#monitoring = null)));
  }

  async #look(act: Act<OcfResource>, tries = monitorTries): Promise<ProbeOutcome> {
    await this.#agent.loaded;
    const wasUp = this.#wasUp;
    const interval = Math.max(1, intervalOf(act.context.service, act.resource));
    const recurring = wasUp ? meta({interval, role: this.#role()}) : {};
    const result = await this.#agent.call(act, 'monitor', recurring);
    if (result === null) return {...answer('unknown', busy, 'timed-out'), waited: true};
    const excuse = result.code === 1 ? await this.#supervisor?.excuse(act) : null;
    if (excuse === 'again' && tries > 1) {
      // The agent fails on the errors of the link to a dead primary until it has been notified.
      if (this.#deferredTerm === this.#candidate.term) await this.#leavePrimary(act);
      return this.#look(act, tries - 1);
    }
    if (excuse && excuse !== 'again') return excuse;
    if (result.code !== 1) this.#supervisor?.answered();
    this.#code = result.code;
    const seen = ocfVerdict(this.#program(act, 'monitor'), result, {wasUp});
    if (seen.state !== 'unknown') this.#wasUp = seen.state === 'up';
    if (seen.state !== 'up') return seen;
    return {...seen, role: result.code === 8 || result.code === 191 ? 'primary' : 'standby'};
  }

  async #keepUp(act: Act<OcfResource>): Promise<void> {
    if (this.#isExchanging) return;
    this.#isExchanging = true;
    await this.#agent.tell(stepOf(act, exchangeMs)).finally(() => (this.#isExchanging = false));
    await this.#tellLosses(stepOf(act, act.context.deadline.limitMs * noticeShare));
    await this.#follow(this.unasked(act));
  }

  /** The primary to which this instance has yet to turn. */
  #unfollowed(act: Act<OcfResource>): NodeName | null {
    const isHeld = typeof this.#supervisor?.held === 'string' && this.#role() === 'Unpromoted';
    return this.#candidate.unfollowed(act) ?? (isHeld ? this.#candidate.primary(act) : null);
  }

  async #follow(act: Act<OcfResource>): Promise<void> {
    const node = this.#unfollowed(act);
    if (node === null || this.#isFollowing || this.#isActing) return;
    const {board} = this.#agent;
    const promotion = board.get(promotionKey);
    // An agent may wait for ever for a primary that is gone.
    const isWanted = (): boolean =>
      !this.#isActing &&
      board.get(promotionKey) === promotion &&
      this.#agent.roles(act).get(node) === 'Promoted';
    this.#isFollowing = true;
    try {
      if ((await this.#supervisor?.mayFollow(act, node)) === false || !isWanted()) return;
      const notify = (moment: AgentNotice['moment']) =>
        this.#notify(act, {moment, operation: 'promote', node}, isWanted);
      if (!this.#heard.endsWith(`-promote ${node}`)) await notify('pre');
      if (await notify('post')) board.set(`reboot ${this.#node} #followed`, promotion);
    } finally {
      this.#isFollowing = false;
    }
  }

  /**
   * A primary may end without a demotion. Its standby must still hear of one before it is promoted:
   * only then do some agents apply all that they have received.
   */
  async #leavePrimary(act: Act<OcfResource>): Promise<void> {
    const node = this.#candidate.followed();
    if (node === null || this.#heard === `post-demote ${node}`) return;
    await this.#notify(act, {moment: 'post', operation: 'demote', node});
  }

  /** True if another instance is promoted. */
  #isSecond(act: Act<OcfResource>): boolean {
    return this.#candidate.primary(act) !== null;
  }

  /** The instance of a node that is out counts as demoted and stopped. */
  #tellLosses(act: Act<OcfResource>): Promise<void> {
    const {board} = this.#agent;
    const tell = async (): Promise<void> => {
      for (const node of [...this.#agent.cluster(act).out, ...(act.context.gone ?? [])]) {
        const key = `reboot ${this.#node} #lost:${node}`;
        const life = String(board.versionOf(`reboot ${node} #role`));
        if (board.roleOf(node) === 'Stopped' || board.get(key) === life || !board.set(key, life))
          continue;
        const isReplaced = [...this.#agent.roles(act).values()].includes('Promoted');
        const after = (operation: 'demote' | 'stop') =>
          this.#notify(act, {moment: 'post', operation, node});
        if (board.roleOf(node) === 'Promoted' && !isReplaced) await after('demote');
        await after('stop');
      }
    };
    return (this.#losses ??= tell().finally(() => (this.#losses = null)));
  }

  async #announce(act: Act<OcfResource>, notice: AgentNotice): Promise<void> {
    const isLeftToThem = notice.moment === 'post' && notice.operation === 'promote';
    // The standbys would take it for the end of their primary.
    const isMisleading = notice.operation === 'demote' && this.#isSecond(act);
    const isTold = !isLeftToThem && !isMisleading && act.resource.promotable?.notifies === true;
    const [silent] = await Promise.all([
      isTold ? this.#agent.tell(act, notice) : this.#agent.tell(stepOf(act, exchangeMs)),
      this.#notify(act, notice),
    ]);
    if (silent.length === 0) return;
    act.context.log(`${notice.moment}-${notice.operation}: no answer from ${silent.join(', ')}`);
  }

  /** Returns false if the agent has failed. As in Pacemaker, that stops nothing. */
  async #notify(
    act: Act<OcfResource>,
    notice: AgentNotice,
    isWanted = (): boolean => true,
  ): Promise<boolean> {
    const recovery = this.#recovery(act, notice);
    const isRunning = recovery !== null || this.#role() !== 'Stopped';
    if (act.resource.promotable?.notifies !== true || !isRunning) return true;
    if ((await this.#supervisor?.defers(act, notice)) === true) {
      this.#deferredTerm = this.#candidate.term;
      return false;
    }
    if (!(await this.#ports.hasAction(act, 'notify'))) return true;
    const {moment, operation, node} = notice;
    const isSwitch = moment === 'pre' && operation === 'promote';
    const old = isSwitch ? this.#candidate.steppedDown(act) : null;
    const before: Step[] = old === null || old === node ? [] : [{operation: 'demote', node: old}];
    const action = recovery === null ? 'notify' : 'recover';
    const variables = {
      ...this.#lists(act, [...before, notice, ...(recovery === null ? [] : [recovery])]),
      ...meta({notify_type: moment, notify_operation: operation}),
    };
    const result = await asLongAs(act, isWanted, (signal) =>
      this.#agent.call({...act, context: {...act.context, signal}}, action, variables),
    );
    const text = result === null ? busy : ocfSentence(this.#program(act, 'notify'), result);
    act.context.log(`${moment}-${operation} of ${node}: ${text}`);
    if (result?.code !== 0) return false;
    const isOfRole = operation === 'promote' || operation === 'demote';
    if (isOfRole || node === this.#node) this.#heard = `${moment}-${operation} ${node}`;
    return true;
  }

  /**
   * Pacemaker repairs a failed instance in one change, which ends with its start or promotion. Some
   * agents can only stop a crashed server if they see that step: they first start it once more. A
   * primary writes meanwhile, so that needs a permit.
   */
  #recovery(act: Act<OcfResource>, {moment, operation, node}: AgentNotice): Step | null {
    if (moment !== 'pre' || node !== this.#node) return null;
    if (operation === 'stop' && this.#code === 1) return {operation: 'start', node};
    const isCrashed = operation === 'demote' && this.#code === 9;
    return isCrashed && act.context.mayRecover === true ? {operation: 'promote', node} : null;
  }

  #lists(act: Act<OcfResource>, steps: readonly Step[]): Variables {
    if (act.resource.promotable?.notifies !== true) return {};
    const {living} = this.#agent.cluster(act);
    return noticeVariables(steps, {name: this.#name, roles: this.#agent.roles(act), living});
  }

  #role(): string {
    return this.#agent.board.roleOf(this.#node);
  }

  #program({resource}: Act<OcfResource>, action: Action): string {
    return `${this.#ports.pathOf(resource)} ${action}`;
  }
}
