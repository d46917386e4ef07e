/**
 * Finds out, in place of an absent daemon, whether another node has taken a suspended service over.
 * This runs in the suspension watcher (suspension-watch.ts).
 *
 * The evidence is of the kinds for which the daemon gives a service up (`takeoverEvidence` in
 * ownership/resume.ts). The passing of time alone is no evidence, because a service that nobody has
 * taken over must be able to resume.
 */

import {hashName} from '../base/common/hash.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {ServiceState} from '../base/common/words.ts';
import type {DiskConfig} from '../config/types.ts';
import {verifyTag} from '../heartbeat/decode-frame.ts';
import {readFrame} from '../heartbeat/read-frame.ts';
import {peekLiveness, readPages} from '../heartbeat/read-slot.ts';
import type {Authenticator} from '../heartbeat/types.ts';
import {heartbeatIn, slotKey, type WatchInstructions} from './lease-watcher.ts';
import {mediumHash} from '../heartbeat/medium-hash.ts';

/** What the daemon tells the lookout in advance. */
export interface LookoutInstructions extends Pick<WatchInstructions, 'node' | 'config'> {
  /** The `flex_max` of each clone. */
  readonly clones: ReadonlyMap<ServiceName, number>;
  /** Where the daemon of each other node accepts requests. */
  readonly peers: ReadonlyMap<NodeName, readonly {readonly host: string; readonly port: number}[]>;
}

interface LookoutPorts {
  readonly auth: Authenticator;
  nowMs(): number;
  taken(service: ServiceName): void;
}

type StateOf = (service: ServiceName) => ServiceState | undefined;

export class TakeoverLookout {
  readonly #order: LookoutInstructions;
  readonly #services: readonly ServiceName[];
  readonly #ports: LookoutPorts;
  /** The last report of each peer. */
  readonly #reports = new Map<NodeName, {readonly stateOf: StateOf; readonly atMs: number}>();
  /** The newest heartbeat that was read from each slot, by `slotKey`. */
  readonly #newest = new Map<string, {readonly incarnation: number; readonly sequence: number}>();

  constructor(order: LookoutInstructions, services: readonly ServiceName[], ports: LookoutPorts) {
    this.#order = order;
    this.#services = services;
    this.#ports = ports;
  }

  /** Takes a peer's current report of the states that the services have there. */
  hearPeer(peer: NodeName, stateOf: StateOf): void {
    const atMs = this.#ports.nowMs();
    this.#reports.set(peer, {stateOf, atMs});
    const recent = [...this.#reports.values()].filter(
      (one) => atMs - one.atMs < this.#order.config.timing.deadMs,
    );
    for (const service of this.#services) {
      const max = this.#order.clones.get(service);
      const running = recent.filter((one) => {
        const state = one.stateOf(service);
        if (state === 'STARTING') return max === undefined;
        return state === 'STARTED' || state === 'FROZEN_START';
      });
      if (running.length >= (max ?? 1)) this.#ports.taken(service);
    }
  }

  /**
   * Takes a peer's slot on a store. It counts only if it is newer than at an earlier read,
   * because the slot of a node that crashed long ago still says that the service runs there.
   */
  hearSlot({id}: Pick<DiskConfig, 'id'>, peer: NodeName, slot: Uint8Array): void {
    const {auth} = this.#ports;
    const record = heartbeatIn(slot);
    const names = {self: hashName(this.#order.node), owner: hashName(peer), disk: mediumHash(id)};
    const header = peekLiveness(record, names, auth);
    if (typeof header === 'string' || verifyTag(record, header, auth) !== 'ok') return;
    const {incarnation, sequence} = header;
    const known = this.#newest.get(slotKey(id, peer));
    if (known && (incarnation - known.incarnation || sequence - known.sequence) <= 0) return;
    this.#newest.set(slotKey(id, peer), {incarnation, sequence});
    const first = readFrame(header);
    if (known === undefined || typeof first === 'string') return;
    const reports = [first, ...readPages(header, slot, auth).frames].flatMap((one) => one.reports);
    const states = new Map(reports.map(({service, state}) => [service, state]));
    this.hearPeer(peer, (service) => states.get(hashName(service)));
  }
}
