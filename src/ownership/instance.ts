/**
 * Decides whether this node may start an instance of a clone, which is a service that runs on
 * several nodes at once (`config.flex`). The only limit is `flex_max`, the maximum number of
 * instances. Each peer that would block the start of an ordinary failover service, because it runs
 * the service or might run it, counts as one instance.
 *
 * A start is checked twice, so that nodes that start at the same time cannot exceed the limit:
 * 1. `checkPeersAllowStart` checks that there is room. This node then announces its start with the
 *    state START_READY. For a failover service, the function only calls `checkPeersStopped`.
 * 2. `refuseUnacknowledgedInstance` waits until the peers have acknowledged the announcement, and
 *    counts again.
 *
 * `checkPeerStopped` returns a refusal for a peer that may run the service.
 */

import {hasReceivedStates} from '../state/reports.ts';
import {cause} from '../state/emit.ts';
import {isAlive, isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';
import type {TurnEvidence} from './evidence.ts';
import {refuseIfDirectivesMissing} from './directives-rule.ts';
import {checkPeerStopped, checkPeersStopped, confirmDeadHint} from './peers-stopped.ts';
import {no, asLocalRefusal, type StoppedPeer, type Refusal} from './refusal.ts';

interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  /** The evidence about the peers, from which it is decided whether they have stopped. */
  readonly reading: TurnEvidence;
}

/** The peers of a clone, sorted by whether they may run an instance. */
interface Census {
  /** The peers that may run an instance, each with the reason for that assumption. */
  readonly holders: ReadonlyMap<PeerRuntime, Refusal>;
  /** The remaining peers that have announced that they are about to start an instance. */
  readonly ready: readonly PeerRuntime[];
  /** The unreachable peers that are proven to run no instance, each with its proof. */
  readonly over: readonly StoppedPeer[];
}

/** Determines for each peer of a clone whether it may run an instance. */
export function censusOf({engine, service, reading}: Question): Census {
  const holders = new Map<PeerRuntime, Refusal>();
  const ready: PeerRuntime[] = [];
  const over: StoppedPeer[] = [];
  for (const peer of peersOf(engine, service)) {
    const passed =
      refuseIfInstanceOutlivesLease(service, peer) ??
      checkPeerStopped({engine, service, peer, reading});
    if (!passed.ok) holders.set(peer, passed);
    else if (passed.judged !== null) over.push({peer, ...passed.judged});
    else if (reportOf(service, peer)?.state === 'START_READY') ready.push(peer);
  }
  return {holders, ready, over};
}

/** Returns the other nodes of the service, in the order of its `nodes`. */
export function peersOf({peers}: Engine, {config}: ServiceRuntime): readonly PeerRuntime[] {
  return config.nodes.flatMap((node) => peers.get(node) ?? []);
}

/**
 * Checks whether the state of the other nodes allows a start on this node, for a failover service
 * as well as for a clone. Returns a refusal, or the peers for which a proof was used.
 */
export function checkPeersAllowStart(question: Question): ReturnType<typeof checkPeersStopped> {
  const {engine, service, reading} = question;
  const {flex, nodes} = service.config;
  if (flex === undefined) return checkPeersStopped(engine, service, reading);
  // No instance starts before this node has received all cluster-wide directives, such as stops.
  const unlearned = refuseIfDirectivesMissing(engine);
  if (unlearned !== null) return unlearned;
  const {holders, ready, over} = censusOf(question);
  for (const [peer, refusal] of holders) {
    // Two cases cannot be counted as one instance. With a different configuration the service may
    // not be a clone on the peer, and two machines with the same name may run two instances.
    const isUncountable = ['config-skew', 'duplicate-node'].includes(refusal.cause.reason);
    if (isUncountable || (!isAlive(peer) && peer.isSkewed)) return refusal;
  }
  // If several nodes announce a start at the same time, those that come first in `nodes` win.
  const ahead = ready.filter(({name}) => nodes.indexOf(name) < nodes.indexOf(engine.node));
  if (holders.size + ahead.length < flex.max) return {ok: true, over};
  // There is no room. If some peer only might run an instance, report that peer's refusal, because
  // resolving it could make room.
  const full = `flex_max = ${flex.max} allows no further instance`;
  const [doubt] = [...holders.values()]
    .filter((one) => one.cause.reason !== 'peer-runs-it')
    .toSorted((one, other) => urgency(one) - urgency(other));
  if (doubt === undefined) return no('enough-instances', full);
  return {...doubt, cause: cause(doubt.cause.reason, `${full}, and ${doubt.cause.detail}`)};
}

/**
 * Returns a sort key that selects which refusal to report. The refusal that expires first comes
 * first, followed by those that fencing can resolve, and then by all others.
 */
function urgency({waitMs, cause: {reason}}: Refusal): number {
  const canFencingResolve = reason === 'fencing' || reason === 'peer-stop-failed';
  // Both powers of two are simply larger than any real wait.
  return waitMs ?? (canFencingResolve ? 2 ** 40 : 2 ** 41);
}

/**
 * Makes the last check before an instance starts: the peers must have acknowledged our
 * announcement, and there must still be room under `flex_max`.
 *
 * Unlike in `checkPeersAllowStart`, EVERY announced start counts here. The node that announces last
 * learns of all other announcements together with the acknowledgements, so `flex_max` cannot be
 * exceeded. This node does not wait for a peer that does not receive our heartbeats (`proven` is
 * false), because such a peer already counts as an instance.
 */
export function refuseUnacknowledgedInstance(question: Question): Refusal | null {
  const {engine, service} = question;
  const {holders, ready} = censusOf(question);
  const isFull = holders.size + ready.length >= service.config.flex!.max;
  const late = peersOf(engine, service).filter(
    (peer) =>
      isAlive(peer) &&
      peer.proven &&
      !hasReceivedStates(engine, peer, service.announcement.sequence),
  );
  if (!isFull && late.length === 0) return null;
  const who = (isFull ? ready : late).map(({name}) => name).join(', ');
  return no('unacknowledged', `this node will start an instance when it has the consent of ${who}`);
}

/**
 * Refuses if an unreachable peer once reported an instance that keeps running after its lease has
 * expired, and this daemon has no newer report from that peer.
 */
function refuseIfInstanceOutlivesLease(service: ServiceRuntime, peer: PeerRuntime): Refusal | null {
  const hasNewerReport =
    peer.wasEverConnected && (reportOf(service, peer)?.state ?? 'UNKNOWN') !== 'UNKNOWN';
  if (
    hasNewerReport ||
    isAlive(peer) ||
    isOff(peer) ||
    !service.holders.outlasting.includes(peer.name)
  )
    return null;
  const what = `the instance on ${peer.name} was frozen or unguarded, or failed to stop`;
  return asLocalRefusal(no('peer-state-unknown', `${what}; ${confirmDeadHint(peer)}`));
}
