/** Connects the instances of a promotable OCF agent with those on the other nodes. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {AgentPeers} from '../../drivers/kit/call.ts';
import type {Engine} from '../../engine/index.ts';
import {serviceOnHost} from '../../state/host-names.ts';
import {rolesOf} from '../../state/roles.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import {protocolVersion} from '../../operator/control/types.ts';
import type {ServiceLine} from '../../failover/io/runner.ts';

interface Ports {
  readonly log: (line: ServiceLine) => void;
  readonly node: NodeName;
  readonly engine: () => Engine | null;
  readonly peer: (node: NodeName) => PeerClient | null;
}

export function agentPeers(ports: Ports): AgentPeers {
  return {
    log: (service, rid, line) => ports.log({service, rid, level: 'info', line}),
    roles(name) {
      const engine = ports.engine();
      const service = engine && serviceOnHost(engine, name);
      return engine && service ? rolesOf(engine, service) : undefined;
    },
    tell(node, news, signal) {
      const peer = ports.peer(node);
      if (peer === null || signal.aborted) return Promise.resolve(null);
      const {promise, resolve} = Promise.withResolvers<unknown>();
      const base = {v: protocolVersion, id: 0, node: null, actor: ports.node} as const;
      const listener: Parameters<PeerClient['forget']>[0] = (reply) => {
        if (reply.kind === 'end') resolve(reply.exit === exitCodes.done ? reply.data : null);
      };
      signal.addEventListener('abort', () => {
        peer.forget(listener);
        resolve(null);
      });
      peer.request({...base, op: 'agent-news', ...news}, listener, () => !signal.aborted);
      return promise;
    },
  };
}
