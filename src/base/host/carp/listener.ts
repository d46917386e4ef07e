/**
 * Receives the CARP packets on one interface, including those that the kernel of this host sends.
 * The kernel stores the packets until `take` reads them.
 */

import {Advertisers} from './advertisers.ts';
import {
  carpGroup,
  carpProtocol,
  decodeAdvertisement,
  isSignedWith,
  type CarpFault,
  type CarpSecret,
} from './packet.ts';
import type {LinkSocket} from '../../os/parts/sockets.ts';
import {system} from '../../os/system.ts';

/** Maximum number of packets that one call reads, so that a flood does not block the caller. */
const packetsMax = 2_000;

export class CarpListener {
  readonly advertisers = new Advertisers();
  /** Number of dropped packets by reason. */
  readonly dropped = new Map<CarpFault, number>();
  /**
   * The number of packets with a wrong signature. Their sender uses another password or other
   * addresses for the group.
   */
  missigned = 0;
  readonly #socket: LinkSocket;
  readonly #secrets = new Map<number, CarpSecret>();

  private constructor(socket: LinkSocket) {
    this.#socket = socket;
  }

  /**
   * Begins to receive packets on an interface. Works on Linux only. Returns an error message if the
   * socket can not be opened.
   */
  static async open(device: string): Promise<CarpListener | string> {
    const socket =
      (await system.network.packets?.openIpv4Tap(device, {
        protocol: carpProtocol,
        group: carpGroup,
      })) ?? null;
    if (socket === null) return 'ha can watch CARP packets only on Linux';
    return typeof socket === 'string' ? socket : new CarpListener(socket);
  }

  /**
   * Stores the password and the addresses of a group. From now on, the signatures of its packets
   * are checked.
   */
  know(vhid: number, secret: CarpSecret): void {
    this.#secrets.set(vhid, secret);
  }

  /** Reads the packets that have arrived. Returns the groups for which there were packets. */
  take(): ReadonlySet<number> {
    const heard = new Set<number>();
    for (let count = 0; count < packetsMax; count += 1) {
      const packet = this.#socket.receive();
      if (packet === null) break;
      const found = decodeAdvertisement(packet);
      if (typeof found === 'string') {
        this.dropped.set(found, (this.dropped.get(found) ?? 0) + 1);
        continue;
      }
      const secret = this.#secrets.get(found.vhid);
      const isSigned = secret === undefined ? null : isSignedWith(found, secret);
      if (isSigned === false) this.missigned += 1;
      this.advertisers.note(found, isSigned);
      heard.add(found.vhid);
    }
    return heard;
  }

  close(): void {
    this.#socket.close();
  }
}
