/**
 * Decides whether the peer has lost quorum, and has therefore stopped its services (rule D22 in
 * docs/safety.md). A node may run services only while a majority of the nodes acknowledges its
 * heartbeats. So if a majority, including this node, has not heard the peer for long enough, the
 * peer must have stopped. Each node reports in its heartbeats which peers it hears.
 */

import {formatAge} from '../base/common/duration.ts';
import type {Part} from './part.ts';
import {restOfPromise} from './promise-rest.ts';
import type {PeerEvidence} from './types.ts';

/**
 * Permits the takeover if the peer must have lost quorum, and otherwise waits. Loss of quorum is a
 * proof only if it makes a node stop its services. So this returns null unless the option
 * `no_quorum` is `stop` or `self-fence`.
 */
export function judgeQuorum(peer: PeerEvidence): Part | null {
  const {quorum} = peer;
  if (quorum === null) return null;
  const {needed, waitMs, stopMs, stepMs} = quorum;
  const longestFirst = quorum.quietMs.toSorted((left, right) => right - left);
  const quietMs = longestFirst[needed - 1];
  const wait = {decision: 'wait', reason: 'quorum-wait', clauses: ['D22']} as const;
  if (quietMs === undefined) {
    const count = longestFirst.length;
    const detail =
      `a takeover needs ${needed} nodes to confirm ` +
      `that ${peer.node} is silent (so far: ${count})`;
    return {...wait, detail};
  }
  const restMs = Math.max(waitMs - quietMs, restOfPromise(peer, stopMs));
  if (restMs > 0) {
    const age = formatAge(restMs);
    const detail =
      `${peer.node} was recently in contact with a majority, so its services might run for ` +
      `another ${age}`;
    // Wait at least one heartbeat interval, because only new heartbeats from the other nodes can
    // change the result.
    return {...wait, detail, waitMs: Math.max(restMs, stepMs)};
  }
  const detail =
    `${needed} nodes have not heard from ${peer.node} for ${formatAge(quietMs)}, ` +
    `so ${peer.node} has lost its majority`;
  return {
    decision: 'take',
    proof: 'P2',
    reason: 'quorum-granted',
    detail,
    clauses: ['D22', 'D7'],
  };
}
