/**
 * Finds what `ha init` can suggest: the interfaces and empty disks of this machine, and the names
 * of its neighbours. Nothing is sent over the network.
 */

import {readFile} from 'node:fs/promises';
import type {InitialChoice} from '../../config/edit/initial.ts';
import {ownAddresses} from '../../base/host/own-addresses.ts';
import {isName} from '../../base/common/ids.ts';
import {familyOf, isLinkLocal} from '../../base/common/ip-address.ts';
import {emptyDisks} from './empty-disk.ts';
import {system} from '../../base/os/system.ts';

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

/** Nearly every interface has a link-local address, so these count only without any IPv4. */
export function interfaces(own = ownAddresses()): Sight['interfaces'] {
  const all = [...own].flatMap(([name, address]) => (inside.test(name) ? [] : [{name, address}]));
  const hasIpv4 = all.some(({address}) => familyOf(address) === 4);
  return hasIpv4 ? all.filter(({address}) => !isLinkLocal(address)) : all;
}

/** Notes which of the chosen interfaces have only IPv6. Without any IPv4, one must be named. */
export function withFamilies(choice: InitialChoice, own = ownAddresses()): InitialChoice {
  const seen = interfaces(own);
  const hasIpv4 = seen.some(({address}) => familyOf(address) === 4);
  const first = seen.find(({address}) => !isLinkLocal(address)) ?? seen[0];
  const {interfaces: named = []} = choice;
  const chosen = named.length > 0 || hasIpv4 || first === undefined ? named : [first.name];
  const ipv6 = chosen.filter((name) => familyOf(own.get(name) ?? '') === 6);
  return {...choice, interfaces: chosen, ipv6};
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
