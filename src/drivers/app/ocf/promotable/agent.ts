/**
 * Calls the agent of one promotable resource: one call at a time, as Pacemaker does, and each with
 * the shared values. It also exchanges these with the other nodes.
 */

import {setTimeout as delay} from 'node:timers/promises';
import type {AgentNews, AgentNotice} from '../../../../base/common/agent-news.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import type {Roles} from '../../../../replica/roles.ts';
import {readBootId} from '../../../../base/host/boot-id.ts';
import {intervalOf} from '../../../../config/service/repair-policy.ts';
import {Deadline, quotedOutput, stepOf, type Act, type DriverHost, type Ran} from '../../../kit.ts';
import type {OcfResource} from '../type.ts';
import {meta, type Variables} from '../variables.ts';
import {exitReason} from '../codes.ts';
import {Board, type Role} from '../board.ts';
import {AgentFiles, type Ask} from './files.ts';

/** `recover` is a notification in which the agent may start its server, to stop it cleanly. */
export type Action = AgentNotice['operation'] | 'monitor' | 'notify' | 'recover' | 'meta-data';

export interface AgentPorts {
  readonly host: DriverHost;
  call(act: Act<OcfResource>, action: Action, variables: Variables): Promise<Ran>;
  pathOf(resource: OcfResource): string;
  hasAction(act: Act<OcfResource>, action: Action): Promise<boolean>;
}

/** No call waits longer for the disk. The values are then saved later. */
const diskMs = 1_000;
const watchMs = 100;
const askMs = 40;
/** The time for an exchange of values without a notification. */
export const exchangeMs = 2_000;
/** A value waits for its node for this share of the call, and less long than bin/ha-crm does. */
const publishShare = 1 / 4;
const publishMsMax = 30_000;

/** The role after an action, by its exit code. */
const rolesAfter: Partial<Record<Action, Readonly<Record<number, Role>>>> = {
  start: {0: 'Unpromoted'},
  stop: {0: 'Stopped'},
  promote: {0: 'Promoted'},
  demote: {0: 'Unpromoted', 7: 'Stopped'},
  monitor: {0: 'Unpromoted', 190: 'Unpromoted', 7: 'Stopped', 8: 'Promoted', 191: 'Promoted'},
};

export class Agent {
  readonly board = new Board();
  readonly loaded: Promise<void>;
  readonly scoreName: string;
  readonly #ports: AgentPorts;
  readonly #files: AgentFiles;
  #last: Promise<unknown> = Promise.resolve();
  #saveFault = '';
  #isTrial = false;
  /** Names the last call of the agent that bin/ha-crm could not answer. Else it is empty. */
  unsupported = '';
  /** While this returns true, the agent is shown the primary on another node as a standby. */
  hidesPrimary = (): boolean => false;

  constructor(ports: AgentPorts, name: string) {
    this.#ports = ports;
    this.scoreName = `master-${name}`;
    this.#files = new AgentFiles(ports.host, name);
    this.loaded = this.#load();
  }

  async #load(): Promise<void> {
    this.board.merge(await this.#files.load());
    const boot = await readBootId({state: this.#files.state});
    if (boot.ok) this.board.set(`forever ${this.#ports.host.node} #boot`, boot.value);
  }

  /** What the daemon knows now, which may be newer than the order. */
  cluster({context}: Act<OcfResource>): Roles {
    const {agents, node} = this.#ports.host;
    const alone = {living: [node], out: [], primary: null, promoting: null, demoting: null};
    return agents?.roles(context.service.name) ?? alone;
  }

  /** The instance of a node that is not heard counts as stopped. */
  roles(act: Act<OcfResource>): ReadonlyMap<NodeName, Role> {
    const {living} = this.cluster(act);
    const roleOf = (node: NodeName) =>
      living.includes(node) ? this.board.roleOf(node) : 'Stopped';
    return new Map(act.context.service.nodes.map((node) => [node, roleOf(node)]));
  }

  /** The score that the agent has given to this node. `values` default to the shared ones. */
  score(values: {get(key: string): string | null | undefined} = this.board): string | null {
    const own = `${this.#ports.host.node} ${this.scoreName}`;
    return values.get(`reboot ${own}`) ?? values.get(`forever ${own}`) ?? null;
  }

  /** Null if earlier calls have used up the time. */
  call(act: Act<OcfResource>, action: Action, variables: Variables): Promise<Ran | null> {
    return this.#inTurn(act, async () => {
      // The end of a primary must not depend on the network.
      const asks =
        this.#ports.host.agents !== undefined && !['demote', 'stop', 'recover'].includes(action);
      const tools = await this.#files.begin(this.#view(act), {asks});
      const running = this.#ports.call(act, action, {...variables, ...tools});
      if (asks) await this.#answerAsks(act, action, running);
      return this.#noteResult(act, action, await running);
    });
  }

  /**
   * Asks `monitor` which score it would give if this instance alone were left of it and `last`, the
   * last primary. What the agent sets is thrown away.
   */
  trial(act: Act<OcfResource>, last: NodeName): Promise<string | null> {
    const {node: own} = this.#ports.host;
    return this.#inTurn(act, async () => {
      const nodes = act.context.service.nodes.map(
        (node) => `node ${node} ${node === own ? 'online Unpromoted' : 'offline Stopped'}`,
      );
      const values = this.board
        .visible([own])
        .filter((line) => line.split(' ')[2] !== this.scoreName);
      const interval = Math.max(1, intervalOf(act.context.service, act.resource));
      const variables = meta({interval, role: 'Unpromoted', clone_max: last === own ? 1 : 2});
      this.#isTrial = true;
      try {
        const tools = await this.#files.begin([...nodes, ...values], {asks: false});
        const {code} = await this.#ports.call(act, 'monitor', {...variables, ...tools});
        const isStandby = rolesAfter.monitor![code ?? -1] === 'Unpromoted';
        return isStandby ? this.score((await this.#files.changes()).values) : null;
      } finally {
        this.#isTrial = false;
      }
    });
  }

  #inTurn<Value>(act: Act<OcfResource>, work: () => Promise<Value>): Promise<Value | null> {
    const before = this.#last;
    const running = act.context.deadline
      .race(before, null)
      .then((turn) => (turn === null ? null : work()));
    this.#last = Promise.allSettled([before, running]).then(() => true);
    return running;
  }

  /** Ends with the call, and never before it. */
  async #answerAsks(act: Act<OcfResource>, action: Action, call: Promise<Ran>): Promise<void> {
    const over = new AbortController();
    const ended = Promise.allSettled([call]).then(() => over.abort());
    const during = {...act, context: {...act.context, signal: over.signal}};
    const answered = new Set<string>();
    try {
      while (!over.signal.aborted) {
        await Promise.race([ended, delay(askMs)]);
        const ask = (await this.#files.asks()).find((one) => !answered.has(JSON.stringify(one)));
        if (ask === undefined || over.signal.aborted) continue;
        answered.add(JSON.stringify(ask));
        const mayBeStray = action === 'monitor' && this.#isForOwner(act, ask.key);
        await this.#files.answer(ask, mayBeStray || (await this.#publish(during, ask)));
      }
    } catch (error) {
      act.context.log(`the attributes of the agent cannot be passed on: ${String(error)}`);
    }
    await ended;
  }

  /**
   * Brings a value to the living nodes. One that is about another node counts only when that node
   * has it: a primary bars a standby in this way, and then confirms writes without it.
   */
  async #publish(act: Act<OcfResource>, {key, value}: Ask): Promise<boolean> {
    const node = key.split(' ')[1] as NodeName;
    const step = stepOf(act, Math.min(publishMsMax, act.context.deadline.limitMs * publishShare));
    const draft = this.board.draft(key, value);
    while (node !== this.#ports.host.node && this.cluster(act).living.includes(node)) {
      if (step.context.deadline.isOver || act.context.signal.aborted) {
        act.context.log(`the attribute ${key} is not set, because ${node} does not answer`);
        return false;
      }
      if (await this.#tellOne(step, node, {lines: [...this.board.lines(), draft]})) break;
      await delay(watchMs);
    }
    if (!this.board.set(key, value)) return false;
    await this.share(step);
    return true;
  }

  /** An agent that finds itself promoted may announce that. Only the owner is to be followed. */
  #isForOwner(act: Act<OcfResource>, key: string): boolean {
    const {primary, promoting} = this.cluster(act);
    const isOwner = (promoting ?? primary) === this.#ports.host.node;
    return !isOwner && key.startsWith('cluster ') && this.board.get(key) !== null;
  }

  async #noteResult(act: Act<OcfResource>, action: Action, result: Ran): Promise<Ran> {
    const role = rolesAfter[action]?.[result.code ?? -1];
    const {values, unsupported} = await this.#files.changes();
    for (const [key, value] of values) {
      if (action === 'monitor' && role === 'Promoted' && this.#isForOwner(act, key)) continue;
      if (!this.board.set(key, value)) act.context.log(`no room for the attribute ${key}`);
    }
    if (role !== undefined) this.board.set(`reboot ${this.#ports.host.node} #role`, role);
    await this.save(act);
    if (unsupported === undefined) return result;
    const text = `ha does not support the call: ${quotedOutput(unsupported, 120)}`;
    if (text !== this.unsupported) act.context.log(text);
    this.unsupported = text;
    const reason = [text, exitReason(result.stderr)].filter((one) => one !== '').join('; ');
    return {...result, stderr: `${result.stderr}\nocf-exit-reason:${reason}\n`};
  }

  /** Takes the values of another node. A call that runs sees them too. */
  async merge(act: Act<OcfResource>, lines: unknown): Promise<void> {
    const before = this.board.lines().join();
    this.board.merge(lines);
    if (this.board.lines().join() === before) return;
    if (!this.#isTrial) await this.#files.show(this.#view(act));
    await this.save(act);
  }

  /** Saves the values, and sends them to the living nodes. */
  async share(act: Act<OcfResource>): Promise<void> {
    await Promise.all([this.save(act), this.tell(stepOf(act, exchangeMs))]);
  }

  /** Exchanges the values with the living nodes. Returns those that have not answered. */
  async tell(act: Act<OcfResource>, notice?: AgentNotice): Promise<readonly NodeName[]> {
    const news = {lines: this.board.lines(), ...(notice && {notice})};
    const others = this.cluster(act).living.filter((node) => node !== this.#ports.host.node);
    const answers = await Promise.all(others.map((node) => this.#tellOne(act, node, news)));
    return others.filter((_, at) => !answers[at]);
  }

  async #tellOne(act: Act<OcfResource>, node: NodeName, news: AgentNews): Promise<boolean> {
    const {service, deadline} = act.context;
    const about = {service: (service.current ?? service).name, rid: act.resource.rid};
    const isWanted = (): boolean => !deadline.isOver && this.cluster(act).living.includes(node);
    const lines = await asLongAs(act, isWanted, (signal) =>
      this.#ports.host.agents!.tell(node, {...about, ...news}, signal),
    );
    await this.merge(act, lines);
    return lines !== null;
  }

  #view(act: Act<OcfResource>): readonly string[] {
    const {living, out} = this.cluster(act);
    const nodes = [...this.roles(act)].map(([node, role]) => {
      const state = living.includes(node) ? 'online' : out.includes(node) ? 'offline' : 'unclean';
      const isHidden = role === 'Promoted' && node !== this.#ports.host.node && this.hidesPrimary();
      return `node ${node} ${state} ${isHidden ? 'Unpromoted' : role}`;
    });
    return [...nodes, ...this.board.visible(living)];
  }

  async save({context}: Act<OcfResource>): Promise<void> {
    const saving = this.#files.save(() => this.board.lines()).then(() => '', String);
    const fault = await Deadline.in(diskMs).race(saving, this.#saveFault);
    if (fault !== '' && fault !== this.#saveFault)
      context.log(`the attributes of the agent cannot be saved: ${fault}`);
    this.#saveFault = fault;
  }
}

/** Gives `work` a signal that fires with that of the order, or when it is no longer wanted. */
export function asLongAs<Value>(
  {context}: Act<OcfResource>,
  isWanted: () => boolean,
  work: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> {
  const own = new AbortController();
  const timer = setInterval(() => {
    if (context.signal.aborted || !isWanted()) own.abort();
  }, watchMs).unref();
  return work(own.signal).finally(() => clearInterval(timer));
}
