/** Keeps the lists of the connections that the services have on this node. */

import {hexOf} from '../../base/common/connection.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {collect, type OwnList, type OwnLists} from './lists.ts';
import type {WakePorts} from './ports.ts';

export interface Lister {
  readonly lists: () => OwnLists;
  /** Lists the connections of the services that run here, stop, or have just stopped. */
  readonly look: () => Promise<void>;
  /** Forgets the services that run on another node now, and ends their connections here. */
  readonly tidy: () => Promise<void>;
}

export function createLister(ports: WakePorts): Lister {
  const own = new Map<ServiceName, OwnList>();
  /** The services that were not stopped at their last look. */
  const open = new Set<ServiceName>();
  let said: string | null = null;

  async function look(): Promise<void> {
    const due = [...ports.services().keys()]
      .map((name) => ({name, ...ports.here(name)}))
      .filter(({name, phase}) => phase === 'up' || phase === 'leaving' || open.has(name));
    if (due.length === 0) return;
    const seats = await Promise.all(due.map(({name}) => ports.seatsOf(name)));
    const listed = due.map(({name, epoch, phase}, index) => ({
      name,
      epoch: phase === 'up' ? epoch : (own.get(name)?.epoch ?? epoch),
      addresses: seats[index]!.map(({address}) => hexOf(address.bytes)),
      isLeaving: phase !== 'up',
    }));
    const {take, lists} = collect(own, listed);
    const addresses = seats.flat().map(({address}) => address);
    const fault = await ports.system.list(addresses, take);
    const made = lists();
    const trouble = troubleOf(fault, made);
    // A number of connections that swings around the limit is said once.
    if (trouble !== null && trouble !== said) ports.warn((said = trouble));
    if (fault === null) for (const [name, list] of made) own.set(name, list);
    for (const {name, phase} of due) {
      if (phase === 'up' || phase === 'leaving') open.add(name);
      else open.delete(name);
    }
  }

  async function tidy(): Promise<void> {
    for (const name of own.keys()) {
      const isMoved = ports.here(name).phase === 'stopped' && ports.runsElsewhere(name);
      if (!isMoved && ports.services().has(name)) continue;
      own.delete(name);
      open.delete(name);
      if (isMoved) await endLeft(name, ports);
    }
  }

  return {lists: () => own, look, tidy};
}

/**
 * A server that outlives its service, such as that of NFS, keeps its sockets. If the service came
 * back, such a socket would keep the kernel from resetting a client that uses the same port again.
 */
async function endLeft(name: ServiceName, ports: WakePorts): Promise<void> {
  const seats = await ports.seatsOf(name);
  const gone = seats.map(({address}) => address).filter((address) => !ports.hasAddress(address));
  const fault = await ports.system.end(gone);
  if (fault !== null) ports.warn(`${name} has left connections on this node: ${fault}`);
}

function troubleOf(fault: string | null, lists: OwnLists): string | null {
  if (fault !== null) return `clients will not be woken after a takeover: ${fault}`;
  if (![...lists.values()].some(({isCut}) => isCut)) return null;
  const {most} = limits.running.wakeConnections;
  return `the services have more than ${most} connections: a takeover will not wake the others`;
}
