/**
 * Turns the state of an unreachable peer's leases (lease/peer-lease.ts) into a decision with its
 * reason and message. Every group of stores, and the quorum if it acts as a lease, must permit the
 * takeover.
 *
 * An expired lease is a proof of level P2, which means that the peer must have stopped its
 * services. It becomes P3 once the peer's watchdog must have reset the peer. The `clauses` of a
 * decision, such as D5, are the rules in docs/reference/rules.md that it applies.
 */

import {formatAge} from '../base/common/duration.ts';
import {refusal, storeName, take} from './types.ts';
import type {RuleDecision, PeerEvidence} from './types.ts';
import {groupsOf, inEveryGroup, type Stores} from '../lease/groups.ts';
import type {DiskEvidence} from '../lease/evidence.ts';
import {
  isAccessible,
  isUsable,
  leaseOfQuorum,
  leaseOnStores,
  seenUnchangedMs,
} from '../lease/peer-lease.ts';
import {unreachable} from '../base/common/assert.ts';

/**
 * Combines the decisions from each group of stores and from the quorum into one. The most
 * cautious one wins: a refusal comes first, then a wait. If all permit the takeover, the weakest of
 * their proofs is used. Returns null if no lease is configured.
 */
export function judgeLeases(peer: PeerEvidence): RuleDecision | null {
  const parts = [
    ...groupsOf(storesIn(peer)).map((group) => judgeGroup(peer, group)),
    judgeQuorum(peer),
  ];
  const leases = parts.filter((part) => part !== null);
  const refused = leases.find((part) => part.decision === 'refuse');
  if (refused !== undefined) return refused;
  // A wait without a time ends only with an event, so it counts as the longest.
  const waits = leases.filter((part) => part.decision === 'wait');
  const longest = waits.find((part) => part.waitMs === undefined) ?? waits[0];
  if (longest !== undefined) {
    const waitMs = Math.max(0, ...waits.map((part) => part.waitMs ?? 0));
    return longest.waitMs === undefined ? longest : {...longest, waitMs};
  }
  const [first, ...others] = leases;
  if (first === undefined) return null;
  return others.reduce((weaker, part): RuleDecision => {
    const isWeaker = (part.proof ?? 'P0') < (weaker.proof ?? 'P0');
    const base = isWeaker ? part : weaker;
    const clauses = [...new Set([...weaker.clauses, ...part.clauses])];
    return {...base, detail: `${weaker.detail}; ${part.detail}`, clauses};
  }, first);
}

/**
 * Returns true if this node may fence the peer without the delay that keeps two nodes from powering
 * each other off. That is so if this node still has its own leases and has seen the peer lose its
 * leases, because only one of two nodes can reach that conclusion. The result does not prove that
 * the peer has stopped its services, which only `judgeLeases` decides.
 *
 * The peer has lost a store if its short lease has ended, or if its slot has been unchanged both
 * for `leaseMs` and for the dead time of that store. Where quorum acts as the lease, it decides
 * alone: a majority must have received no heartbeat from the peer for `deadMs`.
 */
export function mayFenceWithoutDelay(
  peer: PeerEvidence,
  {leaseMs, deadMs}: {readonly leaseMs: number; readonly deadMs: number},
): boolean {
  const {quorum, short} = peer;
  if (quorum !== null) return quorum.quietMs.filter((ms) => ms >= deadMs).length >= quorum.needed;
  return inEveryGroup(
    storesIn(peer),
    (store) =>
      isUsable(store) &&
      (short?.onDisks === true || seenUnchangedMs(store) >= Math.max(leaseMs, store.deadMs)),
  );
}

function storesIn({disks: all}: PeerEvidence): Stores<DiskEvidence> {
  return {
    disks: all.filter(({isWitness}) => isWitness !== true),
    witness: all.find(({isWitness}) => isWitness === true) ?? null,
  };
}

/** The two groups follow the same rules, but have their own reason codes. */
function reasonsFor([first]: readonly DiskEvidence[]) {
  return first?.isWitness === true
    ? ({unusable: 'arbiter-unreachable', wait: 'arbiter-wait', take: 'arbiter-granted'} as const)
    : ({unusable: 'disk-unreadable', wait: 'disk-wait', take: 'disk-lease-expired'} as const);
}

/** Decides from the peer's slots in one group of stores whether to take over, wait or refuse. */
function judgeGroup(peer: PeerEvidence, group: readonly DiskEvidence[]): RuleDecision {
  const lease = leaseOnStores(peer, group);
  const usable = group.filter(isUsable);
  const reasons = reasonsFor(group);
  switch (lease.state) {
    case 'unknown':
      return refuseWithoutSlot(peer, group[0]!) ?? refuseUnusable(peer, group);
    case 'running':
      return waitForStores(peer, usable, lease.restMs);
    case 'short-expired': {
      const detail = `${expiredText(peer)}, and no extension was requested on ${names(usable)}`;
      return take('P2', reasons.take, detail, 'D27');
    }
    case 'expired': {
      const silence = `no heartbeat on ${names(usable)} for ${formatAge(lease.quietMs)}`;
      const detail = `${expiredText(peer)} (${silence})`;
      // If the peer has announced a watchdog, the waiting time included its reset, which gives P3.
      const isReset = usable.every(({watchdogMs}) => watchdogMs > 0);
      return isReset
        ? take('P3', reasons.take, detail, 'D6')
        : take('P2', reasons.take, detail, 'D7');
    }
    default:
      return unreachable(lease);
  }
}

/**
 * Refuses if the witness works for this node, but the peer has no slot there. Unlike a fault of the
 * witness, this does not suggest that this node is the one that is cut off.
 */
function refuseWithoutSlot({node}: PeerEvidence, store: DiskEvidence): RuleDecision | null {
  if (store.lacksSlot === undefined || !isAccessible(store)) return null;
  const detail =
    store.lacksSlot === 'unused'
      ? `${node} has never written to the witness, so it has no lease there that could expire`
      : `${node} runs release 0.6, whose lease on the witness this release cannot check`;
  return refusal('refuse', 'arbiter-no-member', detail, 'D14');
}

function refuseUnusable({node}: PeerEvidence, group: readonly DiskEvidence[]): RuleDecision {
  const unusable = group.filter((store) => !isUsable(store));
  const why =
    group.find(({fault}) => fault !== null)?.fault ??
    unusable.find(({localFault}) => localFault !== undefined)?.localFault ??
    `this node cannot read it, cannot write to it, or has not yet seen a heartbeat ` +
      `from ${node} on it`;
  const detail = `${node}'s lease cannot be checked on ${names(unusable)} (${why})`;
  return refusal('refuse', reasonsFor(group).unusable, detail, 'D9');
}

function expiredText({node}: PeerEvidence): string {
  return `${node}'s lease has expired`;
}

function waitForStores(
  {node}: PeerEvidence,
  usable: readonly DiskEvidence[],
  waitMs: number,
): RuleDecision {
  const lease = usable.some(({isLong}) => isLong) ? 'extended lease' : 'lease';
  const rest = `${node}'s ${lease} on ${names(usable)} may still be valid`;
  const wait = {decision: 'wait', reason: reasonsFor(usable).wait, clauses: ['D5']} as const;
  if (waitMs > 0) return {...wait, detail: `${rest} for ${formatAge(waitMs)}`, waitMs};
  return {...wait, detail: `${rest}, so this node waits for its next read there`};
}

function names(disks: readonly DiskEvidence[]): string {
  return disks.map(storeName).join(', ');
}

/**
 * Permits the takeover if the peer must have lost quorum, and otherwise waits. Loss of quorum is a
 * proof only if it makes a node stop its services. So this returns null unless the option
 * `no_quorum` is `stop` or `self-fence`.
 */
function judgeQuorum(peer: PeerEvidence): RuleDecision | null {
  const {quorum, node} = peer;
  if (quorum === null) return null;
  const {needed, quietMs, stepMs} = quorum;
  const lease = leaseOfQuorum(peer, quorum);
  const wait = {decision: 'wait', reason: 'quorum-wait', clauses: ['D22']} as const;
  switch (lease.state) {
    case 'unknown': {
      const missing = `a takeover needs ${needed} nodes to confirm that ${node} is unreachable`;
      return {...wait, detail: `${missing} (so far: ${quietMs.length})`};
    }
    case 'running': {
      const risk = `its services might run for another ${formatAge(lease.restMs)}`;
      // Wait at least one heartbeat interval, because only new heartbeats from the other nodes can
      // change the result.
      const waitMs = Math.max(lease.restMs, stepMs);
      return {...wait, detail: `${node} had quorum until recently, so ${risk}`, waitMs};
    }
    case 'short-expired': {
      const unasked = `${needed} nodes have received no request to extend it`;
      return take('P2', 'quorum-granted', `${expiredText(peer)}, and ${unasked}`, 'D27');
    }
    case 'expired': {
      const silence = `${needed} nodes have had no heartbeat from ${node} for ${formatAge(lease.quietMs)}`;
      const detail = `${silence}, so ${node} has lost quorum`;
      return {...take('P2', 'quorum-granted', detail, 'D22'), clauses: ['D22', 'D7']};
    }
    default:
      return unreachable(lease);
  }
}
