/**
 * Recognizes a peer whose release is too old to work with this one.
 *
 * The nodes compare a *digest*, a hash of the settings on which they must agree. A peer that is too
 * old is given a digest that matches no configuration, so the rules for a node with a different
 * configuration apply to it. A *frame* is a heartbeat.
 */

import type {Frame} from '../heartbeat/types.ts';
import type {PeerRuntime} from './peer.ts';
import type {ClusterConfig} from '../config/types.ts';

const tooOldMark = 'too old: ';

/**
 * Returns the configuration digest that counts for the sender of a heartbeat. A peer whose release
 * is too old gets a digest that matches no configuration. Such a peer counts as alive while its
 * heartbeats arrive, no service starts alongside it, and neither its missing heartbeats nor its
 * expired lease prove anything.
 *
 * The oldest supported release is 0.6, which was the first to set the flag for `receipts`. It sets
 * that flag in every heartbeat, on a network link, a disk or a bucket, even if it has no receipts.
 */
export function digestOf(frame: Pick<Frame, 'configDigest' | 'receipts'>): string {
  return frame.receipts === undefined ? tooOldMark + frame.configDigest : frame.configDigest;
}

/** Returns true if the peer runs a release that is too old to work with this one. */
export function isTooOld({configDigest}: PeerRuntime): boolean {
  return configDigest.startsWith(tooOldMark);
}

/** Returns true if the peer has sent no heartbeat, and the witness shows that it is too old. */
export function isTooOldOnWitness({configReport, oldWitnessEntry}: PeerRuntime): boolean {
  return configReport === null && oldWitnessEntry?.isTooOld === true;
}

/** Returns true if this daemon has seen a heartbeat of the peer, and its release is not too old. */
export function hasSupportedRelease(peer: PeerRuntime): boolean {
  return peer.configDigest !== '' && !isTooOld(peer);
}

/**
 * Returns true if the cluster has a witness and the peer runs release 0.6. Such a peer neither
 * writes a slot on the witness nor reads ours.
 */
export function ignoresWitnessSlots({witness}: ClusterConfig, peer: PeerRuntime): boolean {
  return witness !== null && (!peer.usesWitnessSlots || peer.oldWitnessEntry !== null);
}
