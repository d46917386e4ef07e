/**
 * The record of `ha patch`, which every node keeps on its disk (docs/operations.md).
 *
 * Only the node whose turn it is advances the record, and it passes the turn on by writing it. So
 * two nodes never both have the turn, whatever the network does. Another node can only mark the
 * record as stopped or aborted.
 */

import type {NodeName} from './ids.ts';

export const patchSteps = ['wait', 'drain', 'run', 'reboot', 'undrain', 'ready'] as const;
export type PatchStep = (typeof patchSteps)[number];

/** `command`: it has failed, or its outcome is unknown. Only then `continue` runs it again. */
export const stopReasons = ['command', 'drain', 'reboot', 'late', 'node', 'frozen'] as const;

export const patchActions = ['continue', 'skip', 'abort'] as const;

/** These keep the record far below the largest request. */
export const commandCharsMax = 4_000;
export const stopLinesMax = 10;
export const lineCharsMax = 300;
/** The longest time limit: a day. */
export const patchMsMax = 86_400_000;

export interface PatchOrder {
  /** A line for /bin/sh. It may hold secrets, so no status, journal or heartbeat has it. */
  readonly command: string;
  readonly reboot: boolean;
  /** The time limit of the command on one node. */
  readonly commandMs: number;
  /** The time limit of every other step. */
  readonly readyMs: number;
  /** Set if each drain may lose what is not replicated, such as the rows of unlogged tables. */
  readonly acceptsLoss?: boolean;
}

export interface PatchStop {
  readonly reason: (typeof stopReasons)[number];
  readonly text: string;
  /** The last output of the command, or the answer of the drain. */
  readonly lines: readonly string[];
}

export interface Patch {
  readonly id: string;
  /** One more than that of the patch before it. */
  readonly serial: number;
  readonly order: PatchOrder;
  readonly by: string;
  /** RFC 3339. */
  readonly since: string;
  readonly nodes: readonly NodeName[];
  /** Grows with each change by the node whose turn it is. */
  readonly version: number;
  /** An index in `nodes`. Their number when all are done. */
  readonly turn: number;
  readonly step: PatchStep;
  /** Counts the runs of the command, so that an outcome is never taken for that of another run. */
  readonly attempt: number;
  /** The one daemon process that may start the command or the reboot of this step. */
  readonly life: string;
  /** The boot id of the node before its reboot. */
  readonly bootId: string;
  readonly stop: PatchStop | null;
  readonly isAborted: boolean;
}

/** What the status may tell every reader. */
export interface PatchView {
  /** The node whose turn it is. A status that a release before 0.6 has saved lacks it. */
  readonly node?: NodeName;
  readonly text: string;
  readonly isStopped: boolean;
  readonly ageMs: number;
}

/** The answer to `ha patch`. */
export interface PatchReport {
  readonly patch: Patch | null;
  /** What the node whose turn it is waits for. Empty if nothing. */
  readonly waiting: string;
}

export function stateOf(patch: Patch): 'done' | 'aborted' | 'stopped' | 'running' {
  if (patch.turn >= patch.nodes.length) return 'done';
  if (patch.isAborted) return 'aborted';
  return patch.stop === null ? 'running' : 'stopped';
}

export function isOpen(patch: Patch): boolean {
  return stateOf(patch) === 'running' || stateOf(patch) === 'stopped';
}

/** The node whose turn it is, or was last. */
export function holderOf({nodes, turn}: Patch): NodeName {
  return nodes[Math.min(turn, nodes.length - 1)]!;
}

/** Equal for equal records. */
export function stampOf(patch: Patch | null): string {
  if (patch === null) return '';
  const {id, version, turn, step, life, stop, isAborted} = patch;
  return [id, version, turn, step, life, stop?.text, isAborted].join(' ');
}

/** Gives the same record in any order, and any number of times. Returns `own` if nothing is new. */
export function mergePatches(own: Patch | null, heard: Patch | null): Patch | null {
  if (own === null || heard === null) return own ?? heard;
  if (own.id !== heard.id) {
    return (heard.serial - own.serial || (heard.id > own.id ? 1 : -1)) > 0 ? heard : own;
  }
  const stamp = (patch: Patch): string => stampOf({...patch, isAborted: false});
  const lead =
    heard.version - own.version ||
    Number(heard.stop !== null) - Number(own.stop !== null) ||
    Number(stamp(heard) > stamp(own));
  const newer = lead > 0 ? heard : own;
  const isAborted = own.isAborted || heard.isAborted;
  return newer.isAborted === isAborted ? newer : {...newer, isAborted};
}

const doing: Readonly<Record<PatchStep, string>> = {
  wait: 'waits until the other nodes are ready',
  drain: 'moves its services away',
  run: 'runs the command',
  reboot: 'reboots',
  undrain: 'ends its drain',
  ready: 'waits until it is ready again',
};

/** Where the patch stands, in one line that has nothing of the command. */
export function patchText(patch: Patch, waiting = ''): string {
  const {nodes, turn, step, stop} = patch;
  const place = `${holderOf(patch)} (${turn + 1} of ${nodes.length})`;
  switch (stateOf(patch)) {
    case 'done':
      return `the patch is done on ${nodes.join(', ')}`;
    case 'aborted':
      return `the patch was aborted at ${place}`;
    case 'stopped':
      return `the patch has stopped at ${place}: ${stop!.text}`;
    case 'running':
      return `patch: ${place} ${doing[step]}${waiting === '' ? '' : `: ${waiting}`}`;
  }
}

/** Makes any text fit into the record: one short line without control characters. */
export function recordLine(text: string): string {
  return text.replaceAll(/\p{Cc}/gu, ' ').slice(0, lineCharsMax);
}
