/**
 * The segment that wakes a client. Its numbers do not fit the connection, so the client answers
 * with the right ones (RFC 9293, 3.10.7.4). A node without that connection answers this with a
 * reset, which the client accepts. A node that has the connection answers nothing, and it lives on.
 */

import type {Connection} from '../../base/common/connection.ts';
import {internetChecksum} from '../../base/common/internet-checksum.ts';
import type {Segment} from '../../base/os/parts/connections.ts';

/**
 * The bare ACK that CTDB sends does not suit the connection tracking of Linux. That of the client
 * drops three of four as invalid. That of this node takes one for a connection in the wrong
 * direction, and then drops the client's next SYN from the same port. It notes nothing for these
 * two. A `syn-ack` also passes the client's tracking, but before version 6.0 Linux answers only
 * about 1,000 in a second. A `fin-ack` has no such limit.
 *
 * A filter on this node may drop both as invalid, or the answer as new without a SYN. A `syn` opens
 * a connection in its eyes, to which the answer and the reset belong. It is the second choice,
 * because the client's tracking finds it invalid, and the port stays taken here for 10 s.
 */
export type Tickle = 'syn-ack' | 'fin-ack' | 'syn';

const flags = {'syn-ack': 0x12, 'fin-ack': 0x11, 'syn': 0x02} as const;
const headerBytes = 20;
const protocolTcp = 6;
const window = 1_024;

export function tickle(connection: Connection, kind: Tickle): Segment {
  const addressesBytes = connection.length / 2 - 4;
  // The checksum also covers the addresses before the header, and protocol and length after it.
  const all = Buffer.allocUnsafe(addressesBytes + headerBytes + 4).fill(0);
  all.write(connection, 'hex');
  const bytes = all.subarray(addressesBytes, -4);
  bytes[12] = (headerBytes / 4) << 4;
  bytes[13] = flags[kind];
  bytes.writeUInt16BE(window, 14);
  all.writeUInt32BE((protocolTcp << 16) | headerBytes, all.length - 4);
  bytes.writeUInt16BE(internetChecksum(all), 16);
  return {to: all.subarray(addressesBytes / 2, addressesBytes), bytes};
}
