/** What the drivers of this node ask those of the others. No usable answer in time is null. */

import type {NodeName} from '../../base/common/ids.ts';
import type {AgentPeers, DriverHost} from '../../drivers/kit/call.ts';
import type {Engine} from '../../engine/index.ts';
import {serviceOnHost} from '../../state/renamed-services.ts';
import {rolesOf} from '../../state/roles.ts';
import type {Operation} from '../../operator/control/types.ts';
import type {ServiceLine} from '../../failover/io/runner.ts';
import {askPeer, dataOf, type PeerPorts} from './ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {withScope} from '../../base/common/ip-address.ts';
import {anyText, entries, list, only, readOrNull} from '../../base/common/fields.ts';
import {readInterfaces} from '../../drivers/kit/network/read-interfaces.ts';

interface Ports extends PeerPorts {
  readonly log: (line: ServiceLine) => void;
  readonly engine: () => Engine | null;
}

const answersMs = {storage: 8_000, hardware: 1_000};
const storageIds = entries(only(anyText, 'an id', (id) => /^[\w:-]{1,80}$/.test(id)));
const hardware = only(list(anyText), 'an address', (all) => all.length > 0);

export function peersForDrivers(
  ports: Ports,
): Pick<DriverHost, 'storageOn' | 'dataOn' | 'hardwareOn' | 'addressesOf' | 'agents'> {
  const ask = async (node: NodeName, question: Operation, limitMs: number): Promise<unknown> =>
    dataOf(await askPeer(ports, node, question, {deadline: Deadline.in(limitMs)}));
  return {
    storageOn: async (node, service) =>
      readOrNull(storageIds, await ask(node, {op: 'storage-ids', service}, answersMs.storage)),
    dataOn: (node, service, rid) => ask(node, {op: 'stored-data', service, rid}, answersMs.storage),
    hardwareOn: async (node) =>
      readOrNull(hardware, await ask(node, {op: 'hardware'}, answersMs.hardware)),
    addressesOf: (node) => addressesOf(ports.engine(), node),
    agents: agentPeers(ports),
  };
}

function addressesOf(engine: Engine | null, node: NodeName): readonly string[] {
  const found = engine?.config.links.flatMap(({id, ends}) => {
    const [address, iface = null] = [ends.get(node)?.address, ends.get(engine.node)?.iface];
    return [engine.peers.get(node)?.addresses.get(id), address && withScope(address, iface)];
  });
  return [...new Set(found)].flatMap((one) => one || []);
}

/**
 * The hardware addresses of this node, by which its answers differ from those of other hosts. Null
 * if the interfaces can not be listed.
 */
export async function ownHardware(): Promise<readonly string[] | null> {
  const all = await readInterfaces();
  return typeof all === 'string' ? null : [...new Set(all.flatMap((one) => one.hardware ?? []))];
}

/** Connects the instances of a promotable OCF agent. */
function agentPeers(ports: Ports): AgentPeers {
  return {
    log: (service, rid, line) => ports.log({service, rid, level: 'info', line}),
    roles(name) {
      const engine = ports.engine();
      const service = engine && serviceOnHost(engine, name);
      return engine && service ? rolesOf(engine, service) : undefined;
    },
    async tell(node, news, signal) {
      if (signal.aborted) return null;
      // The signal has the caller's time limit.
      const asking = {deadline: Deadline.in(Infinity), signal, withdraws: true};
      return dataOf(await askPeer(ports, node, {op: 'agent-news', ...news}, asking));
    },
  };
}
