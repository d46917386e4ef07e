/** What waking the clients needs from the daemon, and how that is read from the engine. */

import {networkInterfaces} from 'node:os';
import type {IpResource} from '../../drivers/ip/address/type.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {DriverRegistry} from '../../drivers/registry.ts';
import {lastPrimaryOf, type Engine, type RecordEntry} from '../../engine/index.ts';
import {isAlive} from '../../state/peer.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {parseAddress, type IpAddress} from '../../base/common/ip-address.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {askKillTarget} from '../guard/ask-kill-target.ts';
import type {Source} from './exchange.ts';
import type {RoundPorts, Seat} from './rounds.ts';
import {isPlainAddress} from '../../drivers/traits.ts';

export type Phase = 'up' | 'leaving' | 'stopped' | 'other';

export interface WakePorts extends RoundPorts {
  readonly node: NodeName;
  /** The services of this node whose clients are woken, with the nodes that may run them. */
  readonly services: () => ReadonlyMap<ServiceName, readonly NodeName[]>;
  readonly here: (name: ServiceName) => {readonly phase: Phase; readonly epoch: number};
  /** True if that node is heard, and says that it has the service or is about to. */
  readonly holds: (node: NodeName, name: ServiceName) => boolean;
  readonly runsElsewhere: (name: ServiceName) => boolean;
  readonly seatsOf: (name: ServiceName) => Promise<readonly Seat[]>;
  readonly hasAddress: (address: IpAddress) => boolean;
  readonly peer: (node: NodeName) => Source | null;
  readonly nowMs: () => number;
  readonly warn: (line: string) => void;
  readonly record: (entry: Pick<RecordEntry, 'service' | 'cause' | 'data'>) => void;
}

export interface Surroundings {
  readonly node: NodeName;
  readonly config: () => ClusterConfig;
  readonly engine: () => Engine | null;
  readonly driverFor: DriverRegistry['driverFor'];
}

const phases: Partial<Record<ServiceState, Phase>> = {
  STARTED: 'up',
  FROZEN_START: 'up',
  STOPPING: 'leaving',
  STOP_FAILED: 'leaving',
  STOPPED: 'stopped',
};
const without: readonly ServiceState[] = ['STOPPED', 'FROZEN_STOP', 'START_FAILED', 'UNKNOWN'];

function isWoken(one: ResourceConfig): one is IpResource {
  return isPlainAddress(one) && !one.disabled && !one.encap && !one.standby && !one.leavesClients;
}

export function factsOf({node, config, engine, driverFor}: Surroundings) {
  let read: {config: ClusterConfig; services: ReturnType<WakePorts['services']>} | null = null;
  const nodesOf = ({nodes, drpnodes}: ServiceConfig): NodeName[] => [...nodes, ...drpnodes];
  return {
    services() {
      if (read?.config === config()) return read.services;
      const own = config().services.filter(
        (one) =>
          one.flex === undefined && nodesOf(one).includes(node) && one.resources.some(isWoken),
      );
      read = {config: config(), services: new Map(own.map((one) => [one.name, nodesOf(one)]))};
      return read.services;
    },
    here(name) {
      const service = engine()?.byName.get(name);
      return {phase: phases[service?.state ?? 'UNKNOWN'] ?? 'other', epoch: service?.epoch ?? 0};
    },
    holds(other, name) {
      const peer = engine()?.peers.get(other);
      if (peer === undefined || !isAlive(peer)) return false;
      return !without.includes(peer.reports.get(name)?.state ?? 'UNKNOWN');
    },
    runsElsewhere(name) {
      const live = engine();
      return live !== null && (lastPrimaryOf(live, name)?.node ?? node) !== node;
    },
    async seatsOf(name) {
      const service = engine()?.byName.get(name);
      const seats: Seat[] = [];
      for (const one of service?.config.resources.filter(isWoken) ?? []) {
        const killTarget =
          one.address === null ? await askKillTarget(driverFor, one, service!) : null;
        const address = one.address ?? parseAddress(killTarget?.addresses?.[0]?.address ?? '');
        if (address !== null) seats.push({address, device: one.device});
      }
      return seats;
    },
    hasAddress: ({text}) =>
      Object.values(networkInterfaces()).some((all) =>
        all?.some(({address}) => parseAddress(address)?.text === text),
      ),
  } satisfies Partial<WakePorts>;
}
