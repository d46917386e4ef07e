/**
 * Recognizes a peer whose release is too old to work with this one.
 *
 * The nodes compare a *digest*, a hash of the settings on which they must agree. A peer that is too
 * old is given a digest that matches no configuration, so the rules for a node with a different
 * configuration apply to it. A *frame* is a heartbeat, and an *incarnation* is one run of a daemon.
 */

import type {Frame} from '../heartbeat/types.ts';
import type {PeerRuntime} from './peer.ts';

const tooOldMark = 'too old: ';

/**
 * Returns the configuration digest that counts for the sender of a heartbeat. A peer whose release
 * is too old gets a digest that matches no configuration. Such a peer counts as alive while its
 * heartbeats arrive, no service starts alongside it, and neither its missing heartbeats nor its
 * expired lease prove anything.
 *
 * peer 0.4: release 0.4 is supported and 0.3 is too old, but their heartbeats look the same. So a
 * peer is recognized as 0.3 only when it fails to understand a request on the TCP connection
 * between the nodes. The code that keeps its data safe until then is also marked "peer 0.4", like
 * all code that is needed only while a peer may run release 0.4. Later releases are recognized by
 * the flag `storesClaims` in their heartbeats.
 */
export function digestOf(
  {tooOldIncarnation}: PeerRuntime,
  frame: Pick<Frame, 'configDigest' | 'incarnation' | 'orders'>,
): string {
  // The peer is too old if its heartbeats lack the field `orders`, as in release 0.2, or if this
  // run of its daemon was found to be release 0.3.
  const isOld = frame.orders === undefined || frame.incarnation === tooOldIncarnation;
  return isOld ? tooOldMark + frame.configDigest : frame.configDigest;
}

/** Returns true if the peer runs a release that is too old to work with this one. */
export function isTooOld({configDigest}: PeerRuntime): boolean {
  return configDigest.startsWith(tooOldMark);
}
