/**
 * Loads and saves `StoreTrust`, which is what this node has verified about each *store* of leases
 * (a heartbeat disk, a bucket or the witness). The saved data lets the next daemon detect a store
 * that was replaced or restored in the meantime (history.ts).
 *
 * Each node writes its own *slot* on a store. A slot's *version* grows with each write. `seen`
 * holds the newest version that this node has read from each writer, so an older one reveals a
 * restore. `brokenMs` is when such a loss of data was last found. `verified` lists the peers whose
 * writes this node has been shown to see (receipts.ts).
 */

import type {NodeName} from '../../base/common/ids.ts';
import {remember} from '../../ownership/epoch.ts';
import {isOlderVersion, noVersion} from '../../state/store-trust.ts';
import type {StoreFacts, StoreTrust, PeerOnStore} from '../../state/store-trust.ts';
import {isAlive} from '../../state/peer.ts';
import {mediumOf, type Engine} from '../../state/state.ts';
import {storesOf} from '../../lease/groups.ts';
import {mediumHash} from '../../heartbeat/medium-hash.ts';

/**
 * How often the versions of running nodes' slots are saved. They change at every lease renewal, so
 * saving each change would be too expensive. As a result, after a power loss this node cannot
 * detect a restore from a backup that is more recent than the last save.
 */
const saveEveryMs = 300_000;

/**
 * Creates or drops the trust data to match the configured stores. Call this at the start and after
 * each reload. A store that is new, or is configured at another location, begins without a history.
 */
export function adoptStores(engine: Engine): void {
  const {config, node, trust, facts, nowMs} = engine;
  const wanted = new Map<string, string>(
    storesOf(config).map(({id, device}) => [id, device.get(node) ?? '']),
  );
  for (const [id, known] of trust) {
    if (wanted.get(id) !== known.location) trust.delete(id);
    // Discard the peers' unchecked reports of their last write (receipts), because they may refer
    // to a store that was used before the reload.
    for (const onMedium of known.peers.values()) onMedium.awaited = null;
    forgetRemovedNodes(engine, known);
  }
  for (const [id, location] of wanted) {
    if (trust.has(id)) continue;
    const saved = facts.media?.find((one) => one.id === id && one.location === location);
    trust.set(id, trustFrom(saved ?? {id, location, seen: [], verified: []}, !saved, nowMs));
  }
}

/**
 * Forgets the data about removed nodes, because a node that is added later under the same name may
 * be another machine with another disk.
 */
function forgetRemovedNodes({config}: Engine, {peers, verified, seen}: StoreTrust): void {
  for (const node of [...peers.keys(), ...verified]) {
    if (config.nodes.includes(node)) continue;
    for (const known of [peers, verified, seen]) known.delete(node);
  }
}

/** Builds the trust data for one store from its saved form. */
function trustFrom(facts: StoreFacts, isFirstUse: boolean, nowMs: number): StoreTrust {
  const {id, location, identity = null, disqualified = null, replaced = null} = facts;
  return {
    id,
    hash: mediumHash(id),
    location,
    identity,
    isFirstUse,
    seen: new Map(facts.seen.map(({writer, ...version}) => [writer, version])),
    brokenMs: isFirstUse || facts.isBroken === true ? nowMs : -Infinity,
    replaced,
    verified: new Set(facts.verified),
    disqualified,
    peers: new Map(),
    position: 0,
    isTestDue: false,
    nextTestMs: nowMs,
    nextSaveMs: nowMs + saveEveryMs,
  };
}

/** Returns what is known about one peer's use of the store, and creates that entry if necessary. */
export function peerStateOnStore({peers}: StoreTrust, node: NodeName): PeerOnStore {
  const known = peers.get(node);
  if (known !== undefined) return known;
  const unchecked = {hasPassed: false, missedAt: null};
  const created = {reported: null, awaited: null, shown: null, ...unchecked};
  peers.set(node, created);
  return created;
}

/** Saves the trust data of all stores with this node's state. */
export function saveTrust(engine: Engine): void {
  const media = [...engine.trust.values()].map((trust): StoreFacts => {
    const {id, location, identity, disqualified, replaced} = trust;
    trust.nextSaveMs = engine.nowMs + saveEveryMs;
    return {
      id,
      location,
      seen: [...trust.seen].map(([writer, version]) => ({writer, ...version})),
      verified: [...trust.verified],
      ...(identity !== null && {identity}),
      ...(disqualified !== null && {disqualified}),
      ...(replaced !== null && {replaced}),
      ...(doesBreakMatter(engine, trust) && {isBroken: true}),
    };
  });
  remember(engine, {media});
}

/** Saves the trust data if a save is due. Called at each heartbeat. */
export function saveTrustIfDue(engine: Engine): void {
  for (const trust of engine.trust.values()) {
    if (isSaveDue(engine, trust)) return saveTrust(engine);
  }
}

/**
 * Returns true if the store's trust data must be saved now. Apart from the regular interval, a
 * version is saved as soon as its writer or the store fails, because it is then the last one seen.
 */
function isSaveDue(engine: Engine, trust: StoreTrust): boolean {
  const {facts, peers, nowMs} = engine;
  const saved = facts.media?.find(({id}) => id === trust.id);
  if (saved === undefined) return trust.seen.size > 0;
  if (saved.isBroken === true && !doesBreakMatter(engine, trust)) return true;
  const {fault} = mediumOf(engine, trust.id);
  // If the interval is over or the store has failed, a newer version from any writer needs a save.
  // Otherwise only one from an unreachable peer does.
  const coversAllWriters = nowMs >= trust.nextSaveMs || fault !== null;
  for (const [writer, version] of trust.seen) {
    const peer = peers.get(writer as NodeName);
    if (!coversAllWriters && (peer === undefined || isAlive(peer))) continue;
    if (isOlderVersion(saved.seen.find((one) => one.writer === writer) ?? noVersion, version))
      return true;
  }
  return false;
}

/**
 * Returns true if the next daemon must know that the store was replaced or lost data. That is
 * unnecessary once every peer has acknowledged a later heartbeat, and no service is still suspended
 * from before that event.
 */
function doesBreakMatter({peers, peerView, services}: Engine, {brokenMs}: StoreTrust): boolean {
  if (brokenMs === -Infinity) return false;
  // `echoSentMs` is when we sent the newest heartbeat that the peer has acknowledged.
  const isUnheard = (node: NodeName): boolean =>
    (peerView.echoSentMs(node) ?? -Infinity) < brokenMs;
  return (
    [...peers.keys()].some(isUnheard) ||
    services.some(({lease}) => (lease.suspension?.endMs ?? Infinity) <= brokenMs)
  );
}
