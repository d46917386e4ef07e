/**
 * Tracks holds. A hold exists when a node still uses an IP address, a disk or a similar object (a
 * `Thing`) for one service, although the configuration now assigns it to another.
 *
 * For example, an operator moves an address from `web` (the holder) to `api` (the successor) while
 * `web` runs on node1. Then node1 reports a hold in its heartbeats until it releases the address,
 * and `ownership/held-resources.ts` keeps the other nodes from starting `api`.
 *
 * `engine.holds` lists this node's holds, and `facts.holds` those that it knows or presumes on
 * peers. Our holds are computed from the *inventory*, which lists the resources in use on this
 * node. A resource has the field `older` if it runs with a definition that is now outdated.
 *
 * The `scope` of a thing says where it can have only one user. An address has one in the whole
 * `cluster`. A port has one on each `node`, so peers are not told of a hold on it. A script has the
 * scope `service`: several services may use it, and it is held only when it moves between them.
 *
 * A peer that has not reloaded yet knows nothing of the move, and reports no hold. So at a reload
 * this node presumes a hold on each peer that may run the holder (on-reload.ts), and drops it only
 * when the peer reports none under the new configuration. Two digests can show that:
 * - The *configuration digest* (`config.digest`) is in every heartbeat, and is normally enough.
 * - The *assignment digest* (`claimsDigest`) covers only which service has which thing. It is
 *   needed after an edit that moves a thing but leaves the configuration digest unchanged.
 *
 * After such an edit, the nodes compare their assignment digests:
 * 1. node2 reloads, flags its presumed hold on node1 with `isAsked`, and asks by sending its
 *    assignment digest in its heartbeats (`asks`).
 * 2. node1 stores that question in `holdQuestions.heard`. As long as its own assignment digest
 *    differs, it marks its reports as incomplete (`isWhole` is false).
 * 3. The answer is a complete report in a heartbeat that acknowledges the question. node2 then
 *    drops the presumed hold, and keeps only the holds that node1 has reported.
 */

import {hashName} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isRetired} from '../../config/service/as-started.ts';
import {claimsDigest, successorsOf} from '../../config/service/successors.ts';
import {heldReportsMax} from '../../heartbeat/layout.ts';
import type {Frame} from '../../heartbeat/types.ts';
import type {Hold, HoldElsewhere} from '../../state/inventory.ts';
import {isOff, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';
import {probeAnew, setInventory} from './update-items.ts';
import {updatePeerHolds} from './on-reload.ts';

/**
 * Recomputes this node's holds if the inventory has changed. Call this before any decision, and
 * before a heartbeat is sent.
 */
export function refreshHolds(engine: Engine): void {
  if (!engine.areHoldsStale && engine.holds.length === 0) return;
  const known = new Map(engine.holds.map((hold) => [keyOf(hold), hold]));
  const found = engine.areHoldsStale
    ? engine.services.flatMap((one) => holdsOf(engine, one))
    : engine.holds;
  const successors = new Set([...engine.holds, ...found].map(({successor}) => successor));
  // Keep the existing objects, because they count the attempts to stop the resource.
  engine.holds = found.map((hold) => known.get(keyOf(hold)) ?? hold);
  const hasChanged = found.length !== known.size || found.some((hold) => !known.has(keyOf(hold)));
  for (const name of successors) {
    const successor = engine.byName.get(name);
    if (successor === undefined) continue;
    // An empty change makes `setInventory` recompute which of the successor's resources are
    // blocked.
    const blockedBefore = blockedRids(successor);
    if (hasChanged || engine.areHoldsStale) setInventory(engine, successor, {});
    if (hasChanged || blockedBefore !== blockedRids(successor)) probeAnew(engine, successor);
  }
  engine.announce ||= hasChanged;
  engine.areHoldsStale = false;
}

/**
 * Returns the ids of the successor's resources that wait for an occupied thing, as one comparable
 * string. These have `older: 'taken'`, as the address of `api` has while `web` still holds it.
 */
function blockedRids({config}: ServiceRuntime): string {
  return config.resources.flatMap(({rid, older}) => (older === 'taken' ? rid : [])).join();
}

function keyOf({holder, rid, thing, successor}: Hold): string {
  return `${holder} ${rid} ${successor} ${thing.id}`;
}

/** Returns the holds in which this service is the holder. */
function holdsOf({config}: Engine, service: ServiceRuntime): readonly Hold[] {
  const {config: holder, inventory} = service;
  const isRemoved = holder.removed === true;
  const outdated = inventory.items.filter(
    ({resource}) => isRemoved || resource.older !== undefined,
  );
  // `sharers` are the services that already used the same thing before the change. They do not
  // normally count as successors.
  const holdsIgnoring = (duplicates: readonly string[]): readonly Hold[] =>
    outdated.flatMap(({resource, things, sharers: all = []}) => {
      const sharers = () => all.filter((one) => !duplicates.includes(one.service));
      const holding = {holder, isRetired: isRemoved || isRetired(resource), sharers};
      return things
        .flatMap((thing) => successorsOf(config, thing, holding))
        .map((one) => ({holder: holder.name, rid: resource.rid, ...one}));
    });
  // A removed service that duplicated another is a special case. For example, `web2` was a copy of
  // `web`, with the same address and script, and is removed while it runs. As a sharer, `web` would
  // not wait for the script. But the common address (scope `cluster`) shows that the script
  // controls the same program in both. So search again, without counting `web` as a sharer.
  const found = holdsIgnoring([]);
  const duplicates = found
    .filter(({thing}) => thing.scope === 'cluster')
    .map(({successor}) => successor);
  return isRemoved && duplicates.length > 0 ? holdsIgnoring(duplicates) : found;
}

/**
 * Returns the field `held` of our next heartbeat, or `{}` if there is nothing to report. It has:
 * - `words`: our holds, as hashes of the two service names. If they do not all fit, each heartbeat
 *   carries a different subset.
 * - `asks`: our assignment digest, while we wait for a peer's answer.
 * - `isWhole`: true if `words` lists all our holds, and no peer is asking with an assignment digest
 *   that differs from ours.
 */
export function heldReport(engine: Engine): Pick<Frame, 'held'> {
  const {holds, sequence, config, facts, holdQuestions} = engine;
  if (holds.length + holdQuestions.heard.size + (facts.holds?.length ?? 0) === 0) return {};
  const sent = holds.filter(({thing}) => thing.scope !== 'node');
  const pairs = [...new Map(sent.map((one) => [`${one.successor} ${one.holder}`, one])).values()];
  const doAssignmentsDiffer = [...holdQuestions.heard.values()].some(
    (one) => one !== claimsDigest(config),
  );
  const asks = facts.holds?.some(({isAsked}) => isAsked) === true && {asks: claimsDigest(config)};
  if (pairs.length === 0 && !doAssignmentsDiffer && asks === false) return {};
  const isWhole = pairs.length <= heldReportsMax && !doAssignmentsDiffer;
  const from = pairs.length <= heldReportsMax ? 0 : hashName(`${sequence}`) % pairs.length;
  const words = [...pairs.slice(from), ...pairs.slice(0, from)]
    .slice(0, heldReportsMax)
    .map(({successor, holder}) => ({successor: hashName(successor), holder: hashName(holder)}));
  return {held: {isWhole, ...asks, words}};
}

/**
 * Updates the known holds of a peer from its heartbeat, and stores the peer's question if it asks
 * one. Any heartbeat can add a hold, but only a complete report under our own configuration digest
 * can remove one. `ackedSequence` is the sequence number of our latest heartbeat that the peer
 * acknowledges, so a value above 0 shows that its report is recent.
 */
export function hearHolds(
  engine: Engine,
  peer: PeerRuntime,
  {frame, heard: ackedSequence}: {readonly frame: Frame; readonly heard: number},
): void {
  const {heard: questions, sequence: askedSequence} = engine.holdQuestions;
  if (frame.held?.asks === undefined) questions.delete(peer.name);
  else questions.set(peer.name, frame.held.asks);
  if (frame.held === undefined && (engine.facts.holds ?? []).length === 0) return;
  const {isWhole = true, words = []} = frame.held ?? {};
  // Convert the hashes back to service names. `heir` is the saved name for the successor.
  const reported = words.flatMap((word): readonly HoldElsewhere[] => {
    const [successor, holder] = [word.successor, word.holder].map(
      (hash) => engine.byHash.get(hash)?.config.name,
    );
    return successor === undefined
      ? []
      : [{node: peer.name, heir: successor, ...(holder && {holder})}];
  });
  const canRemoveHolds = isWhole && ackedSequence > 0 && peer.configDigest === engine.config.digest;
  const isReleased = ({node, holder, isAsked}: HoldElsewhere): boolean => {
    // If we have asked the peer about this hold, wait until it has received the question.
    if (isAsked === true && ackedSequence < askedSequence) return false;
    // Keep the hold while the holder is frozen or UNKNOWN on the peer, because the peer may have
    // lost its inventory.
    const state = holder === undefined ? undefined : peer.claims.get(holder)?.state;
    const isDoubtful = state === 'FROZEN_START' || state === 'UNKNOWN';
    return (
      node === peer.name &&
      canRemoveHolds &&
      !(isDoubtful && engine.config.services.some(({name}) => name === holder))
    );
  };
  if (updatePeerHolds(engine, reported, isReleased)) wakeSuccessors(engine);
}

/** Forgets the holds and questions of nodes that are powered off or have left the cluster. */
export function dropEndedHolds(engine: Engine): void {
  const {heard: questions} = engine.holdQuestions;
  const isGone = (node: NodeName): boolean => {
    const peer = engine.peers.get(node);
    return peer === undefined || isOff(peer);
  };
  for (const node of questions.keys()) {
    if (isGone(node) || engine.peers.get(node)!.left) questions.delete(node);
  }
  if ((engine.facts.holds ?? []).length === 0) return;
  if (updatePeerHolds(engine, [], ({node}) => isGone(node))) wakeSuccessors(engine);
}

/**
 * Re-evaluates the services after a hold has changed. A successor that is already running is
 * probed, and then starts the resources that have become free.
 */
function wakeSuccessors(engine: Engine): void {
  markAllDirty(engine);
  for (const service of engine.services) {
    if (service.waiting?.reason === 'thing-held') service.probes.planAt(engine.nowMs);
  }
}
