/**
 * A UDP socket that reopens itself after a failure, with exponential backoff. Errors are reported
 * to `onFault` and never thrown. Host names are never resolved.
 */

import {createSocket, type Socket} from 'node:dgram';
import {isIP} from 'node:net';
import {backoff} from '../../base/common/backoff.ts';
import type {Endpoint} from '../../config/types.ts';
import {attempt} from '../../base/host/faults.ts';
import {frameBytesMax} from '../../base/common/limits.ts';

export interface UdpSocketOptions {
  /** Called each time the socket is opened, because the address may have changed. */
  readonly bindTo: () => Endpoint;
  readonly family: 4 | 6;
  /**
   * True to let other processes bind the same port. Use this only for two daemons on one machine,
   * because any local user can then receive our packets.
   */
  readonly share: boolean;
  /** The multicast group to join, or null. */
  readonly group: string | null;
  /** The options for sending multicast packets, or null if none are sent. */
  readonly multicast: {readonly ttl: number; readonly loopback: boolean} | null;
  /**
   * The interface for multicast packets: its address for IPv4, or `::%iface` for IPv6. Null if the
   * routing table decides.
   */
  readonly via: () => string | null;
  readonly onPacket: (bytes: Uint8Array, from: string) => void;
  /**
   * Called with the error when the socket can not be opened or has failed, and with null when it is
   * open.
   */
  readonly onFault: (fault: string | null) => void;
}

/**
 * The pause before the socket is opened again, ms. It doubles after each failure, from
 * `reopenMsMin` up to `reopenMsMax`.
 */
const reopenMsMin = 250;
const reopenMsMax = 10_000;
/**
 * The size of the receive buffer. It must hold the packets that arrive while the event loop is
 * busy. The kernel may use a smaller one.
 */
const bufferBytes = 256 * 1_024;

export class UdpSocket {
  readonly #options: UdpSocketOptions;
  #socket: Socket | null = null;
  #open = false;
  #timer: NodeJS.Timeout | null = null;
  #attempts = 0;
  #closed = false;

  constructor(options: UdpSocketOptions) {
    this.#options = options;
    this.#start();
  }

  get isOpen(): boolean {
    return this.#open;
  }

  /** The port of the socket. 0 while it is not open. */
  get port(): number {
    return this.#open ? this.#socket!.address().port : 0;
  }

  /**
   * Sends a packet. `done` gets the error code, or null when the system has accepted the packet.
   */
  send(bytes: Uint8Array, to: Endpoint, done?: (errorCode: string | null) => void): void {
    if (this.#socket === null || !this.#open) {
      done?.('ENOTCONN');
      return;
    }
    try {
      this.#socket.send(
        bytes,
        to.port,
        to.address,
        done && ((error) => done(error && codeOf(error))),
      );
    } catch (error) {
      done?.(codeOf(error));
    }
  }

  /**
   * Leaves the group and joins it again, so that switches learn again that this node is a member.
   */
  rejoin(): void {
    const {group} = this.#options;
    if (group === null || !this.#open) return;
    const via = this.#options.via() ?? undefined;
    try {
      this.#socket!.dropMembership(group, via);
    } catch {
      // Leaving fails if the membership was already lost. That is harmless: we join again below.
    }
    try {
      this.#socket!.addMembership(group, via);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Opens the socket again at once, because the address has changed. */
  reopen(): void {
    this.#attempts = 0;
    this.#stop();
    this.#start();
  }

  /**
   * Closes the socket. If a packet is still being sent, the `done` callback of its `send` can still
   * be called afterwards.
   */
  close(): void {
    this.#closed = true;
    this.#stop();
  }

  #start(): void {
    const {family, share, bindTo} = this.#options;
    const socket = createSocket({
      type: family === 4 ? 'udp4' : 'udp6',
      ipv6Only: family === 6,
      reuseAddr: share,
      lookup: literalLookup,
    });
    this.#socket = socket;
    // Every handler checks whether its socket is still in use, because a closed socket may still
    // cause events.
    socket.on('error', (error) => socket === this.#socket && this.#fail(error));
    socket.on(
      'message',
      (bytes, {address}) => socket === this.#socket && this.#take(bytes, address),
    );
    socket.on('listening', () => socket === this.#socket && this.#prepare(socket));
    const {address, port} = bindTo();
    try {
      socket.bind({address, port, exclusive: true});
    } catch (error) {
      this.#fail(error);
    }
  }

  #startAgain(): void {
    attempt(
      'opening a socket',
      () => this.#start(),
      (why) => this.#fail(why),
    );
  }

  #prepare(socket: Socket): void {
    const {group, multicast} = this.#options;
    const via = this.#options.via();
    try {
      socket.setRecvBufferSize(bufferBytes);
      if (group !== null) socket.addMembership(group, via ?? undefined);
      if (multicast !== null) {
        socket.setMulticastTTL(multicast.ttl);
        socket.setMulticastLoopback(multicast.loopback);
        if (via !== null) socket.setMulticastInterface(via);
      }
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.#open = true;
    this.#attempts = 0;
    this.#options.onFault(null);
  }

  /**
   * Passes a packet on without copying it. This is safe because Node.js uses a new buffer for each
   * packet.
   */
  #take(bytes: Buffer, from: string): void {
    // Truncate an oversized packet to one byte more than the limit. The decoder then still sees
    // that the packet is too large, and rejects it.
    const length = Math.min(bytes.length, frameBytesMax + 1);
    const own = length === bytes.length ? bytes : Buffer.from(bytes.subarray(0, length));
    this.#options.onPacket(new Uint8Array(own.buffer, own.byteOffset, length), from);
  }

  #fail(error: unknown): void {
    const {address, port} = this.#options.bindTo();
    this.#stop();
    if (this.#closed) return;
    const delayMs = backoff(reopenMsMin, this.#attempts, reopenMsMax);
    this.#attempts += 1;
    this.#timer = setTimeout(() => this.#startAgain(), delayMs);
    this.#options.onFault(`socket ${address}:${port}: ${explain(codeOf(error))}`);
  }

  #stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#open = false;
    const socket = this.#socket;
    this.#socket = null;
    try {
      socket?.close();
    } catch {
      // The socket was never opened.
    }
  }
}

/**
 * Node.js calls a socket's DNS lookup function even if the host is already an IP address. This
 * function replaces that lookup: it returns an IP address unchanged, and fails for a host name.
 */
function literalLookup(
  host: string,
  _options: unknown,
  done: (error: NodeJS.ErrnoException | null, address: string, family: number) => void,
): void {
  const family = isIP(host.split('%')[0]!);
  const error = family === 0 ? Object.assign(new Error(host), {code: 'ENOTFOUND'}) : null;
  done(error, host, family);
}

/** Explains the common error codes. */
function explain(code: string): string {
  if (code === 'EADDRINUSE') return 'in use by another process (EADDRINUSE)';
  if (code === 'EADDRNOTAVAIL') return 'no such address on this host (EADDRNOTAVAIL)';
  if (code === 'ENODEV') return 'no such interface (ENODEV)';
  return code;
}

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? String(error);
}
