/** The interface through which the replication code uses the rest of the daemon. */

import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {Reply} from '../../operator/control/io/session.ts';
import {protocolVersion, type Operation, type Request} from '../../operator/control/types.ts';
import {settled} from '../../base/host/faults.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';

export interface SyncPorts {
  readonly node: NodeName;
  /** The configuration directory. */
  readonly directory: string;
  /** The state directory. */
  readonly state: string;
  readonly wallMs: () => number;
  readonly config: () => ClusterConfig;
  /** True if the service runs here, is being started or stopped, or may still run. */
  readonly mayRun: (service: ServiceName) => boolean;
  /** True if the service is up here. */
  readonly isUp: (service: ServiceName) => boolean;
  /**
   * Returns the node on which the service runs, as far as this node knows. Null if it runs nowhere.
   */
  readonly ownerOf: (service: ServiceName) => NodeName | null;
  /** The client for another node. Null if there is no connection to it. */
  readonly peer: (node: NodeName) => PeerClient | null;
  readonly reload: (actor: string) => Promise<End>;
  readonly log: (service: ServiceName, rid: string, text: string) => void;
}

export interface End {
  readonly exit: number;
  readonly text: string;
}

type ReplyEnd = Extract<Reply, {readonly kind: 'end'}>;

/**
 * Sends one request to another node, with a timeout, so that a hung daemon can not hold up a
 * transfer. Never rejects.
 */
export function askPeer(
  {node: own, peer}: Pick<SyncPorts, 'node' | 'peer'>,
  node: NodeName,
  question: Operation,
  deadlineMs: number,
): Promise<ReplyEnd> {
  const client = peer(node);
  const none = {kind: 'end', exit: exitCodes.unreachable, data: null} as const;
  if (client === null)
    return Promise.resolve({...none, text: `this node is not connected to ${node}`});
  const actor = `daemon of ${own}`;
  const request: Request = {v: protocolVersion, id: 0, node: null, actor, ...question};
  const asking = async (): Promise<ReplyEnd> =>
    new Promise((resolve) => {
      const text = `${node} did not answer within ${deadlineMs} ms`;
      const timer = setTimeout(() => resolve({...none, exit: exitCodes.timeout, text}), deadlineMs);
      client.request(request, (reply) => {
        if (reply.kind !== 'end') return;
        clearTimeout(timer);
        resolve(reply);
      });
    });
  return settled(`asking ${node}`, asking, (text) => ({...none, text}));
}

/**
 * Returns the nodes that get a service's files and data: the service's own nodes, and those of its
 * disaster recovery site.
 */
export function membersOf({nodes, drpnodes}: ServiceConfig): readonly NodeName[] {
  return [...new Set([...nodes, ...drpnodes])];
}

/**
 * Returns the answer of another node. If the transfer is cancelled before the answer arrives,
 * returns null at once, so that a stop of the service does not wait for the other node.
 */
export async function unlessEnded<Answer>(
  answer: Promise<Answer>,
  signal: AbortSignal,
): Promise<Answer | null> {
  const over = new AbortController();
  const ended = new Promise<null>((resolve) => {
    if (signal.aborted) resolve(null);
    signal.addEventListener('abort', () => resolve(null), {signal: over.signal});
  });
  try {
    return await Promise.race([answer, ended]);
  } finally {
    over.abort();
  }
}
