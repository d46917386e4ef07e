/**
 * Calls the agent of one promotable resource: one call at a time, as Pacemaker does, and each with
 * the shared values. It also exchanges these with the other nodes.
 */

import type {AgentNotice} from '../../../../base/common/agent-news.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import type {Roles} from '../../../../base/common/roles.ts';
import {readBootId} from '../../../../base/host/boot-id.ts';
import type {DriverHost} from '../../../kit/call.ts';
import type {OcfResource} from '../type.ts';
import type {Variables} from '../variables.ts';
import {Board, type Role} from '../board.ts';
import {AgentFiles} from './files.ts';
import {Deadline} from '../../../../base/os/deadline.ts';
import type {Act} from '../../../kit/act.ts';
import type {Ran} from '../../../kit/outcome.ts';

export type Action = AgentNotice['operation'] | 'monitor' | 'notify' | 'meta-data';

export interface AgentPorts {
  readonly host: DriverHost;
  call(act: Act<OcfResource>, action: Action, variables: Variables): Promise<Ran>;
  pathOf(resource: OcfResource): string;
  hasAction(act: Act<OcfResource>, action: Action): Promise<boolean>;
}

/** No call waits longer for the disk. The values are then saved later. */
const diskMs = 1_000;
const watchMs = 100;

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
  readonly #ports: AgentPorts;
  readonly #files: AgentFiles;
  #last: Promise<unknown> = Promise.resolve();
  #saveFault = '';

  constructor(ports: AgentPorts, name: string) {
    this.#ports = ports;
    this.#files = new AgentFiles(ports.host, name);
    this.loaded = this.#load();
  }

  async #load(): Promise<void> {
    this.board.merge(await this.#files.load());
    const boot = await readBootId({state: this.#files.state});
    if (boot.ok) this.board.set(`forever ${this.#ports.host.node} #boot`, boot.value);
  }

  /** What the daemon knows now, which may be newer than the order. */
  cluster({context}: Act<OcfResource>): Pick<Roles, 'living' | 'out' | 'primary' | 'promoting'> {
    const {agents, node} = this.#ports.host;
    const alone = {living: [node], out: [], primary: null, promoting: null};
    return agents?.roles(context.service.name) ?? alone;
  }

  /** The instance of a node that is not heard counts as stopped. */
  roles(act: Act<OcfResource>): ReadonlyMap<NodeName, Role> {
    const {living} = this.cluster(act);
    const roleOf = (node: NodeName) =>
      living.includes(node) ? this.board.roleOf(node) : 'Stopped';
    return new Map(act.context.service.nodes.map((node) => [node, roleOf(node)]));
  }

  /** Null if earlier calls have used up the time. */
  call(act: Act<OcfResource>, action: Action, variables: Variables): Promise<Ran | null> {
    const before = this.#last;
    const run = async (): Promise<Ran | null> => {
      if ((await act.context.deadline.race(before, null)) === null) return null;
      const tools = await this.#files.begin(this.#view(act));
      const result = await this.#ports.call(act, action, {...variables, ...tools});
      await this.#noteResult(act, action, result);
      return result;
    };
    const running = run();
    this.#last = Promise.allSettled([before, running]).then(() => true);
    return running;
  }

  async #noteResult(act: Act<OcfResource>, action: Action, {code}: Ran): Promise<void> {
    const {node} = this.#ports.host;
    const role = rolesAfter[action]?.[code ?? -1];
    const {primary, promoting} = this.cluster(act);
    // An agent that finds itself promoted may announce that. Only the owner is to be followed.
    const isStray = action === 'monitor' && role === 'Promoted' && (promoting ?? primary) !== node;
    for (const [key, value] of await this.#files.changes()) {
      if (isStray && key.startsWith('cluster ') && this.board.get(key) !== null) continue;
      if (!this.board.set(key, value)) act.context.log(`no room for the attribute ${key}`);
    }
    if (role !== undefined) this.board.set(`reboot ${node} #role`, role);
    await this.#save(act);
  }

  /** Takes the values of another node. A call that runs sees them too. */
  async merge(act: Act<OcfResource>, lines: unknown): Promise<void> {
    const before = this.board.lines().join();
    this.board.merge(lines);
    if (this.board.lines().join() === before) return;
    await this.#files.show(this.#view(act));
    await this.#save(act);
  }

  /** Exchanges the values with the living nodes. Returns those that have not answered. */
  async tell(act: Act<OcfResource>, notice?: AgentNotice): Promise<readonly NodeName[]> {
    const {agents, node: own} = this.#ports.host;
    const {service} = act.context;
    const about = {service: (service.current ?? service).name, rid: act.resource.rid};
    const news = {...about, lines: this.board.lines(), ...(notice && {notice})};

    const tellOne = async (node: NodeName): Promise<NodeName[]> => {
      const isWanted = (): boolean =>
        !act.context.deadline.isOver && this.cluster(act).living.includes(node);
      const lines = await asLongAs(act, isWanted, (signal) => agents!.tell(node, news, signal));
      await this.merge(act, lines);
      return lines === null ? [node] : [];
    };
    const others = this.cluster(act).living.filter((node) => node !== own);
    return (await Promise.all(others.map(tellOne))).flat();
  }

  #view(act: Act<OcfResource>): readonly string[] {
    const {living, out} = this.cluster(act);
    const nodes = [...this.roles(act)].map(([node, role]) => {
      const state = living.includes(node) ? 'online' : out.includes(node) ? 'offline' : 'unclean';
      return `node ${node} ${state} ${role}`;
    });
    return [...nodes, ...this.board.visible(living)];
  }

  async #save({context}: Act<OcfResource>): Promise<void> {
    const saving = this.#files.save(() => this.board.lines()).then(() => '', String);
    const fault = await Deadline.in(diskMs).race(saving, this.#saveFault);
    if (fault !== '' && fault !== this.#saveFault)
      context.log(`the attributes of the agent can not be saved: ${fault}`);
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
