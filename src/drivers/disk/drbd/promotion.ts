/**
 * Decides whether the local DRBD replica may become primary. Two conditions must hold:
 * - The local data is up to date.
 * - Every peer is connected and secondary, or is proven to have stopped writing.
 *
 * An unknown state blocks the promotion. An operator can force a promotion and accept the data
 * loss, unless the local replica is incomplete.
 */

import type {OutcomeCode} from '../../../failover/outcome-codes.ts';
import {describeDrbd, isConnected} from './judge.ts';
import type {DrbdCopy, DrbdPeer, DrbdReading, DrbdVolume} from './reading.ts';

export interface PromotionFacts {
  readonly name: string;
  /** True if there is a proof that no other node writes to the data. */
  readonly isProved: boolean;
  /**
   * True if the node `peer` is proven to have stopped writing to its replica. Missing heartbeats
   * alone are not a proof.
   */
  readonly isGone: (peer: DrbdPeer) => boolean;
  /**
   * True if another node has run the service more recently than this node, or might have. The local
   * replica may then be outdated even if DRBD shows it as UpToDate.
   */
  readonly isBehind: boolean;
  /** True if an operator was told which data will be lost, and confirmed it. */
  readonly forced: boolean;
}

export type Promotion =
  /**
   * This node is allowed to become primary. `force` is true if `drbdadm primary` needs --force.
   * That option is needed if DRBD itself does not know that the other node has stopped writing.
   */
  | {readonly kind: 'promote'; readonly force: boolean}
  /**
   * This node may not become primary yet. `why` is the error message to use if the wait times out.
   */
  | {readonly kind: 'wait'; readonly code: OutcomeCode; readonly why: string}
  | {readonly kind: 'refuse'; readonly code: OutcomeCode; readonly why: string};

const ready = {kind: 'promote', force: false} as const;
const forcedOn = {kind: 'promote', force: true} as const;

export function decidePromotion(reading: DrbdReading, facts: PromotionFacts): Promotion {
  const {name} = facts;
  const {volumes, peers} = reading;
  if (volumes.length === 0) {
    return {
      kind: 'refuse',
      code: 'absent',
      why:
        `DRBD does not report any volume for the resource ${name}. To apply the DRBD ` +
        `configuration, run: drbdadm adjust ${name}`,
    };
  }
  const parts = [
    ...peers.map((peer) => judgePeer(peer, facts)),
    ...volumes.map((volume) => judgeVolume(volume, reading, facts)),
  ];
  const refusal = parts.find(({kind}) => kind === 'refuse') ?? parts.find(isWait);
  if (refusal !== undefined && refusal.kind !== 'promote') {
    return {...refusal, why: `${refusal.why} (${describeDrbd(name, reading)})`};
  }
  return parts.some((part) => part.kind === 'promote' && part.force) ? forcedOn : ready;
}

function isWait({kind}: Promotion): boolean {
  return kind === 'wait';
}

function judgePeer(peer: DrbdPeer, facts: PromotionFacts): Promotion {
  const {name, isProved, isBehind, forced, isGone} = facts;
  const {name: node, connection, role, part} = peer;
  if (isConnected(peer)) {
    if (role === 'Secondary') return ready;
    const what =
      role === 'Primary' ? 'is primary: stop the service there' : 'does not report its role';
    return {kind: 'wait', code: 'held-elsewhere', why: `${node} ${what}`};
  }
  if (part === 'client' || (forced && isProved)) return ready;
  if (part === 'replica') {
    // This disconnected peer only keeps a replica and never runs the service. Its data can be newer
    // than ours only if a third node has run the service since it last ran here (`isBehind`).
    // Otherwise there is no need to wait for the peer.
    if (!isBehind) return ready;
    const why = `${node} is not connected, and its replica might be newer than the local one`;
    return {
      kind: 'wait',
      code: 'outdated',
      why: `${why}. Reconnect ${node}, or start without that replica: ha start SVC --force`,
    };
  }
  if (connection === 'StandAlone') {
    const orders = `drbdadm disconnect ${name}; drbdadm connect --discard-my-data ${name}`;
    const what = 'by a command, or because of a split brain (see dmesg)';
    const other = `Then run on the other node: drbdadm connect ${name}`;
    const choice = 'choose the node whose data you want to discard';
    const ways = `${choice}. Only there, run: ${orders}. ${other}`;
    const plain = `If somebody disconnected it by hand, run: drbdadm connect ${name}`;
    const split = `If it was a split brain, ${ways}`;
    const why = `${name} was disconnected from ${node} ${what}. ${plain}. ${split}`;
    return {kind: 'refuse', code: 'diverged', why};
  }
  if (isProved && (isGone(peer) || (!isBehind && isMarked(peer)))) return ready;
  const why = isProved
    ? `${node} is not connected, and its replica might have newer data`
    : `${node} is not connected, and it is not known to have stopped writing. Its replica ` +
      'might have newer data';
  const ways = 'Repair the connection, or start without that data: ha start SVC --force';
  return {kind: 'wait', code: isProved ? 'outdated' : 'no-proof', why: `${why}. ${ways}`};
}

/** True if DRBD knows that the peer's replica is outdated or incomplete, in all its volumes. */
function isMarked({copies}: DrbdPeer): boolean {
  const old = copies.filter(({disk}) => disk === 'Outdated' || disk === 'Inconsistent');
  return old.length > 0 && old.length === copies.length;
}

/** Transient disk states. */
export const passing: readonly (string | null)[] = ['Attaching', 'Negotiating'];
/** Replication states in which this node receives data, or will do so soon. */
export const syncing = /^(?:SyncTarget|PausedSyncT|StartingSyncT|WFBitMapT|WFSyncUUID|Behind)$/;

function judgeVolume(own: DrbdVolume, reading: DrbdReading, facts: PromotionFacts): Promotion {
  const {name, isProved, forced, isGone} = facts;
  const {volume, disk} = own;
  const what = `volume ${volume} of ${name}`;
  if (disk === 'UpToDate') return ready;
  const sync = reading.peers.flatMap(({copies}) => copies).find((one) => isTarget(one, volume));
  if (sync !== undefined) {
    const done = sync.donePercent === null ? '' : `, ${sync.donePercent}% done`;
    return {kind: 'wait', code: 'busy', why: `${what} is being synchronized${done}`};
  }
  if (passing.includes(disk)) return {kind: 'wait', code: 'busy', why: `${what} is ${disk}`};
  // If a peer with a disk is connected, DRBD will soon find out which replica is newer, so it is
  // worth waiting.
  const isNews = reading.peers.some((peer) => peer.part !== 'client' && isConnected(peer));
  if (disk === 'Consistent') {
    // `Consistent` means that the local disk was up to date when it was last connected, but DRBD
    // does not know whether a peer has written since. Override this with --force only if no peer
    // with a disk is connected, and there is a proof that no other node is writing.
    if (!isNews && isProved) return forcedOn;
    return {
      kind: 'wait',
      code: 'no-proof',
      why:
        `${what} is only Consistent, not UpToDate: without a connection to the peer, DRBD ` +
        'cannot tell whether the data is current',
    };
  }
  if (disk === 'Outdated') {
    if (!isNews && isProved && forced) return forcedOn;
    const why = `${what} is Outdated: another node has newer data`;
    const ways =
      'start the service on that node. To start here and discard the newer data: ' +
      'ha start SVC --force';
    const nodes = reading.peers.filter(({part}) => part === 'node');
    return {
      kind: nodes.every(isGone) ? 'refuse' : 'wait',
      code: 'outdated',
      why: `${why}; ${ways}`,
    };
  }
  if (disk === 'Inconsistent') {
    const first = `drbdadm primary --force ${name}`;
    const state = `${what} is Inconsistent:`;
    const why = `${state} the local replica is incomplete and cannot become primary`;
    return {
      kind: 'refuse',
      code: 'degraded',
      why: `${why}; if the disks are new and have no data, run on one node: ${first}`,
    };
  }
  const hint =
    disk === 'Diskless'
      ? `: its disk failed or was detached. To attach it: drbdadm attach ${name}`
      : '';
  return {
    kind: 'refuse',
    code: 'degraded',
    why: `${what} is ${disk ?? 'in an unknown state'}${hint}`,
  };
}

function isTarget({volume, replication}: DrbdCopy, wanted: number): boolean {
  return volume === wanted && syncing.test(replication ?? '');
}
