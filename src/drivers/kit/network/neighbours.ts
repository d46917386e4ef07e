/** What is needed to send ARP packets and neighbour advertisements on an interface. */

import type {Interface} from './interfaces.ts';
import {hardwareBytes, type Bytes} from './neighbour-packets.ts';

export interface Neighbours {
  /** Number of the interface in the kernel. */
  readonly index: number;
  readonly own: Bytes;
  /** Hardware address for broadcasts. */
  readonly everybody: Bytes;
}

/**
 * Returns what is needed to send packets on this interface. Returns an error message if the
 * interface does not use ARP, or if ha can not send packets on it.
 */
export function neighboursOn(on: Interface): Neighbours | string {
  const {name, index, hardware, broadcast} = on;
  // These interfaces do not use ARP: loopback, tunnels, point-to-point links and dummies.
  if (!on.hasNeighbours) return `the interface ${name} does not use ARP`;
  const own = hardware === null ? null : hardwareBytes(hardware);
  const everybody = broadcast === null ? null : hardwareBytes(broadcast);
  if (index === null || own === null || everybody?.length !== own.length) {
    return `${name} is neither Ethernet nor InfiniBand`;
  }
  return {index, own, everybody};
}
