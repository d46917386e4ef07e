/** How this daemon asks another one. Only a client's request and a stream are sent otherwise. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Deadline} from '../../base/os/deadline.ts';
import {settled} from '../../base/host/faults.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {Reply} from '../../operator/control/io/session.ts';
import {protocolVersion, type Operation} from '../../operator/control/types.ts';

export interface PeerPorts {
  readonly node: NodeName;
  /** The client for another node. Null if it is unknown, or this daemon has only just started. */
  readonly peer: (node: NodeName) => Pick<PeerClient, 'request' | 'forget'> | null;
}

export interface PeerAnswer {
  readonly exit: number;
  readonly text: string;
  readonly data: unknown;
}

interface Asking {
  readonly deadline: Deadline;
  /** Ends the wait early. The exit code is then `timeout`, as at the deadline. */
  readonly signal?: AbortSignal;
  /** True if the peer must not carry the request out once the wait has ended. */
  readonly withdraws?: boolean;
  /** Who the peer's journal names. By default this daemon. */
  readonly actor?: string;
}

/** Never rejects. */
export function askPeer(
  ports: PeerPorts,
  node: NodeName,
  question: Operation,
  {deadline, signal, withdraws = false, actor = `daemon of ${ports.node}`}: Asking,
): Promise<PeerAnswer> {
  const none = (text: string): PeerAnswer => ({exit: exitCodes.unreachable, text, data: null});
  const ask = async (): Promise<PeerAnswer> => {
    const client = ports.peer(node);
    if (client === null) return none(`this node is not connected to ${node}`);
    const {promise, resolve} = Promise.withResolvers<PeerAnswer>();
    const listener = (reply: Reply): void => {
      if (reply.kind === 'end') resolve(reply);
    };
    client.request({v: protocolVersion, id: 0, node: null, actor, ...question}, listener);
    const answer = await deadline.race(promise, null, signal);
    if (answer !== null) return answer;
    if (withdraws) client.forget(listener);
    const text = `${node} did not answer within ${deadline.limitMs} ms`;
    return {exit: exitCodes.timeout, text, data: null};
  };
  return settled(`asking ${node}`, ask, none);
}

/** Null unless the request has succeeded. */
export function dataOf({exit, data}: PeerAnswer): unknown {
  return exit === exitCodes.done ? data : null;
}
