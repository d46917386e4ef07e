/**
 * Exchanges holds with the peers through heartbeats. A *hold* exists when a node still uses an
 * address, a disk or a similar object for one service (the holder), although the configuration now
 * assigns it to another (the successor). holds.ts computes this node's holds.
 *
 * A peer that has not reloaded yet knows nothing of the move, and reports no hold. So at a reload
 * this node presumes a hold on each peer that may run the holder (on-reload.ts), and drops it only
 * when the peer reports none under the new configuration. The *configuration digest*
 * (`config.digest`), which is in every heartbeat, normally shows whether the peer has reloaded.
 *
 * Some edits move an object but leave that digest unchanged. For example, an operator swaps the
 * devices of the raw disks (`disk.raw`) of `web` and `api`, and the digest covers only how many
 * devices each has. After such an edit the nodes compare their *assignment digests*, which cover
 * which service has which object:
 * 1. node2 reloads, flags its presumed hold on node1 with `isAsked`, and asks a *question* by
 *    sending its assignment digest in its heartbeats (`asks`).
 * 2. node1 stores that question. As long as its own assignment digest differs, it marks its reports
 *    as incomplete (`isWhole` is false).
 * 3. The answer is a complete report in a heartbeat that acknowledges the question. node2 then
 *    drops the presumed hold, and keeps only the holds that node1 has reported.
 */

import {hashName} from '../../base/common/hash.ts';
import {assignmentDigest} from '../../config/service/successors.ts';
import {heldReportsMax} from '../../heartbeat/layout.ts';
import type {Frame} from '../../heartbeat/types.ts';
import type {HoldElsewhere} from '../../state/inventory.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {wakeSuccessors} from './holds.ts';
import {updatePeerHolds} from './on-reload.ts';

/**
 * Builds the report that tells the peers which services they must not start yet, because this node
 * still holds something that those services need. The report also carries our question, and our
 * answer to theirs. Returns the field `held` of our next heartbeat, or `{}` if there is nothing to
 * report. The field has these parts:
 * - `words` lists our holds, as hashes of the two service names. If they do not all fit, each
 *   heartbeat carries a different subset.
 * - `asks` is our assignment digest, and is present while we wait for a peer's answer.
 * - `isWhole` is true if `words` lists all our holds, and no peer is asking with an assignment
 *   digest that differs from ours.
 */
export function heldReport(engine: Engine): Pick<Frame, 'held'> {
  const {holds, sequence, config, facts} = engine;
  // `questions` maps each peer that is asking to the assignment digest that it has sent.
  const {heard: questions} = engine.holdQuestions;
  if (holds.length + questions.size + (facts.holds?.length ?? 0) === 0) return {};
  const sent = holds.filter(({thing}) => thing.scope !== 'node');
  const pairs = [...new Map(sent.map((one) => [`${one.successor} ${one.holder}`, one])).values()];
  const doAssignmentsDiffer = [...questions.values()].some(
    (peerDigest) => peerDigest !== assignmentDigest(config),
  );
  const asks = facts.holds?.some(({isAsked}) => isAsked) === true && {
    asks: assignmentDigest(config),
  };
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
    const state = holder === undefined ? undefined : peer.reports.get(holder)?.state;
    const isDoubtful = state === 'FROZEN_START' || state === 'UNKNOWN';
    return (
      node === peer.name &&
      canRemoveHolds &&
      !(isDoubtful && engine.config.services.some(({name}) => name === holder))
    );
  };
  if (updatePeerHolds(engine, reported, isReleased)) wakeSuccessors(engine);
}
