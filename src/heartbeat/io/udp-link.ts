/**
 * This node's end of a heartbeat link over UDP.
 *
 * A multicast link has one receiving socket per group, and one socket on the node's own address for
 * sending. Each heartbeat is also sent to every peer by unicast, in case a switch stops forwarding
 * multicast. These unicast copies arrive on the sending socket. Of two that arrive together, only
 * the first is passed on.
 *
 * A link with `loopback = yes` connects two daemons on one machine. It sends no unicast copies,
 * because both daemons would have to bind the same address.
 */

import {isIPv6} from 'node:net';
import type {Endpoint, LinkConfig, LinkEnd} from '../../config/types.ts';
import {apart} from '../../base/host/faults.ts';
import {assert} from '../../base/common/assert.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {withScope} from '../../base/common/ip-address.ts';
import {nodesMax} from '../../base/common/limits.ts';
import {InterfaceWatch, type InterfaceState} from './interface-watch.ts';
import {UdpSocket} from './udp-socket.ts';

export interface UdpLinkOptions {
  readonly link: Omit<LinkConfig, 'place'>;
  readonly node: NodeName;
  /** Called with each packet and the address of its sender. The caller may keep the bytes. */
  readonly onPacket: (bytes: Uint8Array, from: string) => void;
  /** Called when this node's end of the link gets a new fault, and with null when it recovers. */
  readonly onFault: (fault: string | null) => void;
}

/**
 * How often the node joins its multicast group again, ms. If no router asks for the members of the
 * group, a switch forgets a member after about 260 s (RFC 3376, 8.4).
 */
const rejoinMs = 60_000;

interface Packet {
  readonly bytes: Uint8Array;
  readonly from: string;
  /** True if it came on a socket of `#listeners`. */
  readonly isListened: boolean;
}

export class UdpLink {
  readonly #options: UdpLinkOptions;
  readonly #end: LinkEnd;
  readonly #family: 4 | 6;
  readonly #watch: InterfaceWatch;
  /**
   * The sockets that receive: one for each multicast group, or one for each local address of a
   * unicast link.
   */
  readonly #listeners: readonly UdpSocket[];
  /**
   * The sockets that send heartbeats. On a multicast link, they also receive the copy of each
   * heartbeat that the peers send by unicast. On a unicast link, they are the same sockets as
   * `#listeners`.
   */
  readonly #senders: readonly UdpSocket[];
  readonly #rejoinTimer: NodeJS.Timeout;
  readonly #peers = new Map<NodeName, string>();
  /** For each destination, the error code of the last send. Null if the send succeeded. */
  readonly #sendErrors: (string | null)[];
  readonly #listenFaults: (string | null)[];
  #watchFault: string | null;
  #fault: string | null = null;
  #closed = false;
  /** The last packet, until its copy has come. */
  #last: Packet | null = null;

  constructor(options: UdpLinkOptions) {
    this.#options = options;
    const {link, node} = options;
    const end = link.ends.get(node);
    assert(end !== undefined, 'the link has no settings for this node');
    this.#end = end;
    const anyAddress = end.listen[0]?.address ?? end.sendTo[0]?.address ?? '';
    this.#family = isIPv6(anyAddress) ? 6 : 4;
    this.#watch = new InterfaceWatch({
      iface: end.iface,
      address: end.address,
      family: this.#family,
      isRouted: link.ttl > 1,
      onChange: (now, before) => this.#interfaceChanged(now, before),
    });
    this.#watchFault = this.#watch.state.fault;
    this.#sendErrors = end.sendTo.map(() => null);
    this.#listenFaults = end.listen.map(() => null);
    this.#listeners = end.listen.map((endpoint, index) => this.#openListener(endpoint, index));
    const copyPorts = link.kind === 'multicast' ? this.#copyPorts() : [];
    this.#senders =
      link.kind === 'unicast' ? this.#listeners : copyPorts.map((port) => this.#openSender(port));
    this.#rejoinTimer = setInterval(() => this.#rejoin(), rejoinMs);
    this.#reportFault();
  }

  /** The fault of the link on this node, or null. */
  get fault(): string | null {
    return this.#fault;
  }

  /**
   * Sends to every destination of the link, and also directly to each known node. Returns at once.
   */
  send(bytes: Uint8Array): void {
    // Use the first open sending socket. If none could be opened, for example because another
    // process uses the port, send from a receiving socket instead.
    const sender = this.#senders.find(isOpen) ?? this.#listeners.find(isOpen);
    if (sender === undefined) return;
    this.#end.sendTo.forEach((endpoint, index) => {
      sender.send(bytes, this.#scoped(endpoint), (errorCode) => this.#sent(index, errorCode));
    });
    const port = this.#end.sendTo[0]?.port;
    if (port === undefined) return;
    for (const address of this.#peers.values()) {
      // An error is ignored here, because the other node may be down.
      sender.send(bytes, {address, port});
    }
  }

  /**
   * Call this when a valid heartbeat from `node` has arrived from `address`. From then on, a
   * unicast copy of each heartbeat is sent to that address.
   */
  learnPeer(node: NodeName, address: string): void {
    const {kind, loopback} = this.#options.link;
    if (kind !== 'multicast' || loopback || node === this.#options.node) return;
    if (this.#peers.has(node) || this.#peers.size < nodesMax) this.#peers.set(node, address);
  }

  /** Closes the link. After this, no callback in the options is called any more. */
  close(): void {
    this.#closed = true;
    clearInterval(this.#rejoinTimer);
    apart('stopping the monitoring of a network interface', () => this.#watch.close());
    this.#each('closing a socket', (socket) => socket.close());
  }

  #openListener(endpoint: Endpoint, index: number): UdpSocket {
    const {link} = this.#options;
    const isGroup = link.kind === 'multicast';
    return new UdpSocket({
      bindTo: () => this.#scoped(endpoint),
      family: this.#family,
      share: isGroup && link.loopback,
      group: isGroup ? endpoint.address : null,
      multicast: isGroup ? link : null,
      via: () => this.#via(),
      onPacket: (bytes, from) => this.#receive({bytes, from, isListened: true}),
      onFault: (fault) => {
        this.#listenFaults[index] = fault;
        this.#reportFault();
      },
    });
  }

  #openSender(port: number): UdpSocket {
    return new UdpSocket({
      bindTo: () => this.#scoped({address: this.#watch.state.address ?? this.#anyAddress(), port}),
      family: this.#family,
      share: false,
      group: null,
      multicast: this.#options.link,
      via: () => this.#via(),
      onPacket: (bytes, from) => this.#receive({bytes, from, isListened: false}),
      // The link works without the copies, so a fault of this socket is none of the link.
      onFault: () => undefined,
    });
  }

  /**
   * Returns the ports for the sending sockets. Normally these are the link's own ports, so that the
   * sockets also receive the peers' unicast copies of multicast heartbeats. In two cases the result
   * is [0], which means any free port, and no copies are received:
   * - The link is a loopback link.
   * - Neither an address nor an interface is configured. The socket is then bound to the wildcard
   *   address, so on the link's port it would receive the multicast packets too.
   */
  #copyPorts(): readonly number[] {
    const hasAddress = this.#end.address !== null || this.#end.iface !== null;
    if (this.#options.link.loopback || !hasAddress) return [0];
    return [...new Set(this.#end.listen.map((endpoint) => endpoint.port))];
  }

  #receive(packet: Packet): void {
    const isKnown = this.#last !== null && isCopy(packet, this.#last);
    this.#last = isKnown ? null : packet;
    if (!isKnown && !this.#closed) this.#options.onPacket(packet.bytes, packet.from);
  }

  #sent(index: number, errorCode: string | null): void {
    if (this.#sendErrors[index] === errorCode) return;
    this.#sendErrors[index] = errorCode;
    this.#reportFault();
  }

  #interfaceChanged(now: InterfaceState, before: InterfaceState): void {
    this.#watchFault = now.fault;
    // Reopen the sockets if the address or interface has changed. If the address is gone, do not
    // reopen them until this node has an address for the link again.
    const moved = now.address !== before.address || now.iface !== before.iface;
    if (moved && now.address !== null) {
      this.#each('opening a socket again', (socket) => socket.reopen());
    } else if (now.fault === null) this.#rejoin();
    this.#reportFault();
  }

  #rejoin(): void {
    for (const socket of this.#listeners) apart('joining a group', () => socket.rejoin());
  }

  /** Calls `work` for each socket. A failure does not affect the other sockets. */
  #each(what: string, work: (socket: UdpSocket) => void): void {
    for (const socket of new Set([...this.#listeners, ...this.#senders])) {
      apart(what, () => work(socket));
    }
  }

  /**
   * Calls `onFault` if the link's fault has changed. Of several faults, the most basic one is
   * reported: first a fault of the interface, then of a receiving socket, then a send error.
   */
  #reportFault(): void {
    if (this.#closed) return;
    const {sendTo} = this.#end;
    const failed = sendTo.length > 0 && this.#sendErrors.every((errorCode) => errorCode !== null);
    const sendFault = failed ? `cannot send heartbeats: ${this.#sendErrors[0]}` : null;
    const listenFault = this.#listenFaults.find((fault) => fault !== null) ?? null;
    const fault = this.#watchFault ?? listenFault ?? sendFault;
    if (fault === this.#fault) return;
    this.#fault = fault;
    this.#options.onFault(fault);
  }

  #scoped(endpoint: Endpoint): Endpoint {
    if (this.#family === 4) return endpoint;
    return {...endpoint, address: withScope(endpoint.address, this.#watch.state.iface)};
  }

  #via(): string | null {
    const {iface, address} = this.#watch.state;
    return this.#family === 4 ? address : iface && `::%${iface}`;
  }

  #anyAddress(): string {
    return this.#family === 4 ? '0.0.0.0' : '::';
  }
}

function isCopy(one: Packet, other: Packet): boolean {
  if (one.isListened === other.isListened || one.from !== other.from) return false;
  return Buffer.compare(one.bytes, other.bytes) === 0;
}

const isOpen = (socket: UdpSocket): boolean => socket.isOpen;
