/** A mirror chooses by itself which copies it awaits. It drops one only if the daemon vouches. */

import {allOf} from '../../replica/record.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Copy} from './copies/copy.ts';
import type {Daemon} from './daemon.ts';

export interface MirrorPorts {
  readonly nodes: readonly NodeName[];
  daemon(node: NodeName): Daemon | null;
  firstName(service: ServiceName): ServiceName;
}

/** Above the ids of the operator's commands. */
const firstId = 1_000_000;

export class Mirror {
  readonly #world: MirrorPorts;
  readonly #service: ServiceName;
  readonly #asked = new Map<number, {readonly writer: Copy; readonly node: NodeName}>();
  #lastId = firstId;

  constructor(world: MirrorPorts, service: ServiceName) {
    this.#world = world;
    this.#service = service;
  }

  tend(writer: Copy): void {
    const world = this.#world;
    const {copies} = writer.awaited;
    writer.await(allOf(world.nodes.filter((node) => copies.includes(node) || writer.isNear(node))));
    const daemon = world.daemon(writer.node);
    const service = daemon?.engine.services.find(
      ({config}) => world.firstName(config.name) === this.#service,
    );
    if (daemon?.paused !== false || service === undefined) return;
    for (const node of copies.filter((one) => !writer.streams.has(one))) {
      this.#lastId += 1;
      this.#asked.set(this.#lastId, {writer, node});
      const command = {verb: 'vouch', service: service.config.name, node, writes: true} as const;
      daemon.command(this.#lastId, command, 'drbd');
    }
  }

  /** Like DRBD, a mirror ignores an answer about a peer that has reconnected since the question. */
  forgetReconnected(): void {
    for (const [id, {writer, node}] of this.#asked)
      if (writer.streams.has(node)) this.#asked.delete(id);
  }

  onReply(id: number, exit: number): void {
    const asked = this.#asked.get(id);
    this.#asked.delete(id);
    if (asked === undefined || exit !== exitCodes.done) return;
    const {writer, node} = asked;
    writer.await(allOf(writer.awaited.copies.filter((one) => one !== node)));
  }
}
