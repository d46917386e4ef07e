/** Which packets to an address of a service are dropped while the service is not whole. */

import type {IpAddress} from './ip-address.ts';

export interface HeldPorts {
  /** All packets of TCP and UDP to these ports, also those of open connections. */
  readonly shares: readonly number[];
  /**
   * New TCP connections and UDP datagrams to these ports. `all` means TCP alone, because a datagram
   * may be the answer to one of the service's own. Open connections go on, so a stop can end them.
   */
  readonly programs: readonly number[] | 'all';
  /** New TCP connections to these ports, even from this node, where a standby would accept them. */
  readonly databases: readonly number[];
}

export interface Hold extends HeldPorts {
  readonly address: Pick<IpAddress, 'family' | 'text'>;
}

export function holdsAny({shares, programs, databases}: HeldPorts): boolean {
  return shares.length > 0 || databases.length > 0 || programs === 'all' || programs.length > 0;
}
