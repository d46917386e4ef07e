/**
 * Says from the state of the engine which addresses this node may announce, and when the
 * neighbours may have learned another node's hardware address.
 */

import {performance} from 'node:perf_hooks';
import type {ClusterConfig} from '../../config/types.ts';
import {apart} from '../../base/host/faults.ts';
import {Announcer} from '../../drivers/kit/network/announce.ts';
import {currentNameOf, type Engine} from '../../engine/index.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {findRival, outranks} from '../../ownership/rival.ts';
import type {Log} from '../log/log.ts';
import {clusterKeys} from '../../config/options/cluster-keys.ts';

const intervalMsDefault = clusterKeys.announce_interval.default;

interface AnnouncementPorts {
  readonly log: Log;
  readonly config: () => ClusterConfig;
  readonly engine: () => Engine | null;
}

export class Announcements {
  readonly announcer: Announcer;
  readonly #engine: AnnouncementPorts['engine'];
  readonly #changes = new PeerChanges();

  constructor({log, config, engine}: AnnouncementPorts) {
    this.#engine = engine;
    this.announcer = new Announcer({
      mayHold: (service) => mayHold(engine(), service, performance.now()),
      warn: (text) => log.warn(text),
    });
    this.apply(config());
  }

  apply({announceIntervalMs = intervalMsDefault}: ClusterConfig): void {
    this.announcer.repeatEvery(announceIntervalMs);
  }

  /** Call this after each step of the engine. */
  follow(): void {
    apart('tracking the other nodes for address announcements', () => {
      const engine = this.#engine();
      const concerns = engine && this.#changes.since(engine);
      if (concerns !== null) this.announcer.again(concerns);
    });
  }
}

const running: readonly ServiceState[] = ['STARTING', 'STARTED', 'FROZEN_START'];
const mayHaveAddress: readonly ServiceState[] = [...running, 'STOPPING', 'STOP_FAILED', 'UNKNOWN'];

/** True if the service runs here, and the engine knows of nothing that ends that. */
export function mayHold(engine: Engine | null, name: ServiceName, nowMs: number): boolean {
  const service = engine?.byName.get(currentNameOf(engine, name));
  if (engine === null || service === undefined || !isCurrent(engine, nowMs)) return false;
  if (!running.includes(service.state) || service.lease.isLost) return false;
  if (service.plan?.aborted === true) return false;
  const rival = findRival(engine, service);
  return rival === null || (service.state !== 'FROZEN_START' && outranks(engine, service, rival));
}

/** False after a stall or the start of a daemon, until the other nodes could have their say. */
function isCurrent(engine: Engine, nowMs: number): boolean {
  const {stallMs, deadMs} = engine.config.timing;
  if (engine.stall.isDraining || nowMs - engine.dueMs > stallMs) return false;
  if (nowMs < engine.stall.graceEndsMs) return false;
  return [...engine.peers.values()].every((peer) => {
    const isNew = isAlive(peer) && !peer.complete && nowMs - peer.daemonSinceMs < deadMs;
    return peer.state !== 'joining' && !isNew;
  });
}

interface Seen extends Pick<PeerRuntime, 'state' | 'incarnation' | 'knownDigest'> {
  /** The services whose addresses the node may have. */
  readonly holds: ReadonlyMap<ServiceName, ServiceState>;
}

export class PeerChanges {
  readonly #seen = new WeakMap<PeerRuntime, Seen>();

  /**
   * Returns which services need announcements because of what the other nodes did since the last
   * call: all if one has returned, else those that one is giving up or has lost. Null if none does.
   */
  since(engine: Engine): ((service: ServiceName) => boolean) | null {
    let isAll = false;
    const given: ServiceName[] = [];
    for (const peer of engine.peers.values()) {
      const before = this.#seen.get(peer);
      const {state, incarnation, knownDigest} = peer;
      const isSameIncarnation = before?.incarnation === incarnation;
      if (isSameIncarnation && before.state === state && before.knownDigest === knownDigest)
        continue;
      const holds = holdsOf(peer);
      this.#seen.set(peer, {state, incarnation, knownDigest, holds});
      const isBetter = before?.state !== state && before?.state !== 'alive';
      isAll ||= isAlive(peer) && (isBetter || !isSameIncarnation);
      for (const [name, was] of before?.holds ?? []) if (holds.get(name) !== was) given.push(name);
    }
    if (isAll) return () => true;
    if (given.length === 0) return null;
    const names = new Set(given);
    return (service) => names.has(currentNameOf(engine, service));
  }
}

function holdsOf(peer: PeerRuntime): Seen['holds'] {
  const reports = isAlive(peer) ? [...peer.reports] : [];
  const held = reports.filter(([, {state}]) => mayHaveAddress.includes(state));
  return new Map(held.map(([name, {state}]) => [name, state]));
}
