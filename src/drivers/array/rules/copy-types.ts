/**
 * Types for decisions about a remote copy group: what the arrays report, what was requested, and
 * which commands were sent.
 */

import type {CopyCommand, CopyCommandKind} from './copy-commands.ts';
import type {CopyGroup, LinkState} from './remote-copy.ts';

/** What one array reports about one group. */
export type GroupSight =
  | {readonly kind: 'group'; readonly group: CopyGroup}
  | {readonly kind: 'missing'}
  | {readonly kind: 'unreadable'; readonly why: string};

export interface CopySight {
  readonly local: GroupSight;
  readonly remote: GroupSight;
  readonly link: LinkState;
  /** Why the state of the replication links is unknown. Empty if it is known. */
  readonly linkWhy: string;
}

export const copyIntents = [
  'start',
  'update',
  'break',
  'quiesce',
  'resume',
  'swap',
  'revert',
  'recover',
  'restore',
] as const;
export type CopyIntent = (typeof copyIntents)[number];

/** Identifies a remote copy group by its name and its array. */
export interface GroupAt {
  readonly array: string;
  readonly group: string;
  /**
   * The name of a node that uses this array. Messages use it to tell the operator where to run a
   * command.
   */
  readonly node: string;
}

export interface CopyOrder {
  readonly intent: CopyIntent;
  /** The service that owns the group. Messages use its name in the commands that they suggest. */
  readonly service: string;
  readonly here: GroupAt;
  /** The counterparts of this group, on the arrays that the other nodes of the service use. */
  readonly others: readonly GroupAt[];
  /** True if an operator has seen which data will be lost, and has accepted the loss. */
  readonly forced: boolean;
  /** True if the configuration permits a promotion while the links between the arrays are down. */
  readonly autoTakeover: boolean;
  /** True if the replica must be updated before the replication is reversed. */
  readonly finalSync: boolean;
  /**
   * True if the scheduler made this request, not an operator. This matters if the request does not
   * fit the group's current role (primary or secondary): a scheduled request is then skipped,
   * whereas an operator gets an error.
   */
  readonly scheduled: boolean;
  /**
   * The commands sent so far for this request, oldest first. It includes commands whose outcome is
   * unknown.
   */
  readonly ran: readonly CopyCommandKind[];
  /** The current wall time, used to compute the replica's age. */
  readonly nowMs: number;
}

export interface CopySentence {
  readonly reason: CopyReason;
  readonly text: string;
}

export type CopyDecision =
  | (CopySentence & {readonly kind: 'run'; readonly command: CopyCommand})
  /** A change is in progress. Check again in a moment. */
  | (CopySentence & {readonly kind: 'wait'})
  | (CopySentence & {readonly kind: 'done'})
  /** The request is not allowed in the arrays' current state. */
  | (CopySentence & {readonly kind: 'refused'})
  /** The arrays' state is not known well enough to decide. */
  | (CopySentence & {readonly kind: 'unknown'});

/**
 * The reason codes of decisions. docs/reference/arrays.md explains those that need an operator.
 */
export const copyReasons = {
  'array-unreadable': "this node's array did not answer, or its answer was not understood",
  'changing': 'the group is being started or stopped; its state will be checked again',
  'copy-stale': 'a volume lacks data that was written on the other array',
  'failover': 'the links between the arrays are down, and an operator chose to fail over anyway',
  'failsafe': 'the array blocks the volumes, because the other side may have been promoted',
  'final-sync': 'ha runs a final sync before it reverses replication',
  'group-missing': "the group does not exist on this node's array",
  'links-unknown': 'the state of the links between the arrays is unknown',
  'never-synced': 'a volume has never been fully replicated',
  'no-effect': 'the command was sent, but the state of the array has not changed',
  'no-order': 'the links between the arrays are down, so an operator must confirm the failover',
  'no-volumes': 'the group has no volume',
  'not-needed': 'this command is not needed, because the array updates the group automatically',
  'other-missing': 'the group does not exist on the other array',
  'other-unreadable': 'the other array did not answer, or its answer was not understood',
  'primary': 'the volumes on the local array are already writable',
  'promoted-elsewhere': 'the other array was promoted and has newer data',
  'reached': 'the group is already in the requested state',
  'reverse': 'replication is stopped, and ha now reverses its direction',
  'roles-conflict': 'the two arrays report contradictory states of the group',
  'split': 'the links between the arrays are down, but this command needs both arrays',
  'step': 'ha sends the next command of the operation to the array',
  'stopped-before': 'replication was already stopped, so the other array may have newer data',
  'syncing': 'the array is still copying data; ha waits and checks again',
  'target-unknown': 'the group replicates to an array that this service does not use',
  'word-unknown': 'the array reported a state that ha does not know',
  'wrong-role': "the group's current role does not allow this command",
  'wrong-status': "the group's replication is not running",
} as const;
export type CopyReason = keyof typeof copyReasons;
