/**
 * Tracks the replication of an agent whose server the daemon can query (servers/server.ts).
 *
 * Each node queries only its own server, and asks the other daemons about theirs. The findings that
 * must outlive a primary are saved among the shared values (board.ts):
 * - `#written`: how far a primary had written. It is *final* if it was read after the demotion.
 * - `#lacks`: the writes that a standby was seen to lack while its primary ran.
 * - `#adrift`: why a standby has stopped replicating.
 */

import {setTimeout as delay} from 'node:timers/promises';
import type {NodeName} from '../../../../base/common/ids.ts';
import {stepOf} from '../../../kit.ts';
import type {OcfResource} from '../type.ts';
import {asLongAs, type Agent} from './agent.ts';
import {mariadb} from './servers/mariadb.ts';
import {isPosition, type Position} from './servers/position.ts';
import {Redis} from './servers/redis.ts';
import {readAnswer} from './servers/server.ts';
import type {NoState, OcfAct, Server, ServerState} from './servers/server.ts';

export interface Written {
  readonly node: NodeName;
  readonly epoch: number;
  /** The writes that were confirmed to clients, which a standby must have. */
  readonly confirmed: Position;
  /** The end of the primary's own data, which it must still have after a restart. */
  readonly end: Position;
  readonly isFinal?: true;
}

/** The time limit of one query, to the local server or to another node. */
const queryMs = 3_000;
const pollMs = {first: 10, most: 200};

export class Replication {
  readonly server: Server;
  readonly agent: Agent;
  readonly node: NodeName;
  /**
   * True while the agent starts a Redis server. That server is a primary until the agent demotes
   * it, and its position during that moment would look like a write that no other node has.
   */
  isStarting = false;

  constructor(server: Server, agent: Agent, node: NodeName) {
    this.server = server;
    this.agent = agent;
    this.node = node;
  }

  /** Returns null if the daemon cannot query the server of this agent. */
  static of(resource: OcfResource, agent: Agent, node: NodeName): Replication | null {
    if (resource.provider !== 'heartbeat') return null;
    if (resource.agent === 'mariadb') return new Replication(mariadb, agent, node);
    // The files of a Redis inside a container are out of reach.
    if (resource.agent !== 'redis' || resource.encap) return null;
    const key = `forever ${node} #history`;
    const {board} = agent;
    const redis = new Redis({get: () => board.get(key), set: (text) => void board.set(key, text)});
    return new Replication(redis, agent, node);
  }

  async own(act: OcfAct): Promise<ServerState | NoState> {
    if (this.isStarting) return {fault: 'the server is starting'};
    return this.server.state(stepOf(act, queryMs));
  }

  /** Returns the state of the server on another node, or null if that node does not tell. */
  async on(act: OcfAct, node: NodeName): Promise<ServerState | NoState | null> {
    const {service, deadline} = stepOf(act, queryMs).context;
    const rid = act.resource.rid.replace(/\.primary$/, '') as OcfResource['rid'];
    // A failover must not wait for the answer of the node that has failed.
    const isLiving = (): boolean => this.agent.cluster(act).living.includes(node);
    if (!isLiving()) return null;
    const asked = act.host.dataOn?.(node, (service.current ?? service).name, rid);
    return readAnswer(
      await asLongAs(act, isLiving, (signal) => deadline.race(asked, null, signal)),
    );
  }

  /** Returns what each node noted when it was last the primary, the newest note first. */
  written({context}: OcfAct): readonly Written[] {
    const notes = context.service.nodes.flatMap((node) => {
      const note = this.#read(node, 'written') as Omit<Written, 'node'> | null;
      return isPosition(note?.confirmed) && isPosition(note.end) ? [{...note, node}] : [];
    });
    return notes.toSorted((one, other) => other.epoch - one.epoch);
  }

  /** Notes the position of this node's server, unless another node is the cluster's last primary. */
  noteWritten(act: OcfAct, note: Omit<Written, 'node' | 'epoch'>): void {
    const {writer = this.node, epoch = 0} = this.agent.cluster(act).record ?? {};
    if (writer === this.node) this.#write('written', {epoch, ...note});
  }

  get lacks(): Position {
    const lacks = this.#read(this.node, 'lacks');
    return isPosition(lacks) ? lacks : {};
  }

  set lacks(position: Position) {
    this.#write('lacks', Object.keys(position).length === 0 ? null : position);
  }

  get adrift(): string | null {
    return this.agent.board.get(`forever ${this.node} #adrift`);
  }

  set adrift(why: string | null) {
    this.agent.board.set(`forever ${this.node} #adrift`, why);
  }

  #read(node: NodeName, name: string): unknown {
    try {
      return JSON.parse(this.agent.board.get(`forever ${node} #${name}`) ?? 'null');
    } catch {
      return null;
    }
  }

  #write(name: string, value: object | null): void {
    this.agent.board.set(`forever ${this.node} #${name}`, value && JSON.stringify(value));
  }
}

/** Repeats `look` until its result is `isEnough` or `limitMs` have passed, and returns the result. */
export async function poll<Value>(
  {context}: OcfAct,
  limitMs: number,
  look: () => Promise<Value>,
  isEnough: (value: Value) => boolean,
): Promise<Value> {
  const deadline = context.deadline.atMost(limitMs);
  for (let pauseMs = pollMs.first; ; pauseMs = Math.min(2 * pauseMs, pollMs.most)) {
    const value = await look();
    if (isEnough(value) || deadline.leftMs <= pauseMs || context.signal.aborted) return value;
    await delay(pauseMs);
  }
}
