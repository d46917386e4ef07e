/**
 * Finds what `ha init` can suggest: the interfaces and empty disks of this machine, and the names
 * of its neighbours. Nothing is sent over the network.
 */

import {readFile} from 'node:fs/promises';
import {networkInterfaces} from 'node:os';
import {isName} from '../../kernel/ids.ts';
import {emptyDisks} from './empty-disk.ts';
import {system} from '../../os/system.ts';

export interface Sight {
  readonly interfaces: readonly {readonly name: string; readonly address: string}[];
  /** The paths of the empty disks. */
  readonly disks: readonly string[];
  /** Names of machines that have recently communicated with this one. */
  readonly neighbours: readonly string[];
}

/** Interfaces of containers and tunnels. They do not connect the nodes. */
const inside = /^(?:docker|br-|veth|virbr|vnet|cni|flannel|cali|podman|lxc|lxd|tun|tap|wg)/;

export async function lookAround(): Promise<Sight> {
  const [hosts, neighbours, disks] = await Promise.all([
    readFile('/etc/hosts', 'utf8').catch(() => ''),
    system.network.files?.neighbours() ?? '',
    emptyDisks(),
  ]);
  return {interfaces: interfaces(), disks, neighbours: knownNeighbours(hosts, neighbours)};
}

export function interfaces(): Sight['interfaces'] {
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => {
    const own = addresses.find(({family, internal}) => family === 'IPv4' && !internal);
    return own === undefined || inside.test(name) ? [] : [{name, address: own.address}];
  });
}

/**
 * Finds machines that have recently communicated with this one: the kernel has their address in its
 * ARP table. Returns their names from /etc/hosts.
 */
export function knownNeighbours(hosts: string, arp: string): readonly string[] {
  const answered = new Set<string>();
  for (const line of arp.split('\n').slice(1)) {
    const [address = '', , flags = ''] = line.split(/\s+/);
    if ((Number(flags) & 2) !== 0) answered.add(address);
  }
  const names = hosts.split('\n').flatMap((line) => {
    const [address = '', name = ''] = line.replace(/#.*/, '').trim().split(/\s+/);
    return answered.has(address) && isName(name) ? [name] : [];
  });
  return [...new Set(names)];
}
