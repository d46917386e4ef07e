/**
 * This node's TCP connections to the other nodes: one server for all of them, and one client for
 * each.
 */

import {performance} from 'node:perf_hooks';
import {alarmOf} from '../../base/common/problem-codes.ts';
import {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {PeerAddress} from '../../operator/control/io/peer-path.ts';
import {listenPeers} from '../../operator/control/io/peer-server.ts';
import type {PeerServer, PeerServerOptions} from '../../operator/control/io/peer-server.ts';
import type {PeerIdentity} from '../../operator/control/io/peer-tls.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {apart} from '../../base/host/faults.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {AlarmView, EngineView} from '../../state/view.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {withScope} from '../../base/common/ip-address.ts';
import type {Log} from '../log/log.ts';

/** The pause before the next attempt to open the port, ms. */
const retryMs = 10_000;
/** A daemon opens its port a moment after its first heartbeat. This is the time allowed, ms. */
const openingMs = 5_000;
/** A new daemon listens for the other nodes for less than this (ownership/listening.ts), ms. */
const soughtMs = 60_000;

export interface PeersOptions {
  readonly config: ClusterConfig;
  readonly identity: PeerIdentity;
  readonly log: Log;
  /** What the heartbeats have told about a node. */
  heard(node: NodeName): PeerRuntime | undefined;
  readonly handle: PeerServerOptions['handle'];
  /** Called when a node has become reachable. */
  readonly reached: (node: NodeName) => void;
  /** Called when the daemon of a node does not accept this node. */
  readonly turnedAway: (node: NodeName) => void;
}

export class Peers {
  readonly #options: PeersOptions;
  readonly #clients = new Map<NodeName, PeerClient>();
  #config: ClusterConfig;
  #server: PeerServer | null = null;
  #port = 0;
  #timer: NodeJS.Timeout | null = null;
  #refusedCount = 0;
  #closed = false;

  constructor(options: PeersOptions) {
    this.#options = options;
    this.#config = options.config;
  }

  /** Number of handshakes that have failed since the start. */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  get(node: NodeName): PeerClient | null {
    const isPeer = node !== this.#options.identity.node && this.#config.nodes.includes(node);
    if (isPeer && !this.#closed && !this.#clients.has(node)) {
      this.#clients.set(node, this.#open(node));
    }
    return this.#clients.get(node) ?? null;
  }

  /** An alarm for each node that is heard, but to which TCP works over no link. */
  alarms({nodes, media}: EngineView): readonly AlarmView[] {
    return nodes.flatMap(({name, state, stateAgeMs}) => {
      const trouble = this.#clients.get(name)?.trouble ?? null;
      if (trouble === null || this.#portOf(name) === 0) return [];
      const links = media.filter(({kind}) => kind !== 'disk').flatMap(({peers}) => peers);
      const isOnLink = links.some((one) => one.node === name && one.state === 'up');
      const isHeard = state === 'alive' || (state === 'degraded' && isOnLink);
      const ageMs = Math.min(trouble.ageMs, stateAgeMs) - openingMs;
      if (!isHeard || ageMs < 0) return [];
      const heard = `${name} sends heartbeats,`;
      const text = `${heard} but cannot be reached over TCP on any link: ${trouble.why}`;
      return [{...alarmOf('PEER_CHANNEL', text, []), node: name, ageMs}];
    });
  }

  /** Applies a new configuration: new and removed nodes, and the port of this node. */
  async apply(config: ClusterConfig): Promise<void> {
    this.#config = config;
    const {node} = this.#options.identity;
    for (const [name, client] of this.#clients) {
      if (config.nodes.includes(name)) continue;
      client.close();
      this.#clients.delete(name);
    }
    for (const name of config.nodes) this.get(name)?.review();
    this.#server?.review();
    const port = config.peerPort.get(node) ?? 0;
    if (port === this.#port) return;
    const former = this.#server;
    this.#server = null;
    // `#port` stays 0 until the old server is closed. If closing throws, no new server is started.
    // The next reload then finds that `#port` differs from the configured port, and tries again.
    this.#port = 0;
    await former?.close();
    this.#port = port;
    await this.#listen();
  }

  async close(): Promise<void> {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const client of this.#clients.values()) client.close();
    await this.#server?.close();
  }

  #open(node: NodeName): PeerClient {
    const {identity, reached, turnedAway} = this.#options;
    return new PeerClient({
      node,
      identity,
      addresses: () => this.addressesOf(node),
      presence: () => this.#presence(node),
      onConnected: () => reached(node),
      onTurnedAway: () => turnedAway(node),
    });
  }

  #presence(node: NodeName): 'starting' | 'heard' | 'sought' | 'absent' {
    const peer = this.#options.heard(node);
    if (peer === undefined || this.#portOf(node) === 0) return 'absent';
    if (isAlive(peer)) {
      return performance.now() - peer.stateSinceMs < openingMs ? 'starting' : 'heard';
    }
    if (this.addressesOf(node).length === 0) return 'starting';
    return peer.greeting === null && performance.now() < soughtMs ? 'sought' : 'absent';
  }

  #portOf(node: NodeName): number {
    return this.#options.heard(node)?.peerPort || (this.#config.peerPort.get(node) ?? 0);
  }

  /**
   * Returns the addresses to try for a peer: first the source addresses of its heartbeats, then the
   * configured ones.
   */
  addressesOf(node: NodeName): readonly PeerAddress[] {
    const port = this.#portOf(node);
    if (port === 0) return [];
    const hosts = new Set(this.#options.heard(node)?.addresses.values());
    for (const link of this.#config.links) {
      const address = link.ends.get(node)?.address;
      const iface = link.ends.get(this.#options.identity.node)?.iface ?? null;
      if (address) hosts.add(withScope(address, iface));
    }
    return [...hosts].map((host) => ({host, port}));
  }

  async #listen(): Promise<void> {
    // Cancel any pending retry, which may be for the old port.
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    if (this.#closed || this.#port === 0) return;
    const result = await listenPeers({
      port: this.#port,
      identity: this.#options.identity,
      isMember: (node) => this.#config.nodes.some((name) => name === node),
      handle: this.#options.handle,
      onRefused: () => {
        this.#refusedCount += 1;
      },
    });
    if (result.ok) {
      this.#server = result.value;
      return;
    }
    this.#options.log.warn(`${result.error.message}; retrying every ${retryMs} ms`);
    this.#timer = setTimeout(
      () => apart('opening the TCP port for the peers', () => this.#listen()),
      retryMs,
    );
  }
}
