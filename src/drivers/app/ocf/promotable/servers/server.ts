/**
 * What the daemon asks the server behind a promotable agent. An agent only reports a role and a
 * score, which say nothing about the writes that a standby has.
 */

import type {DataPosition} from '../../../../../replica/position.ts';
import type {KeptCopy, Room} from '../../../../../base/common/overwrite.ts';
import type {Act} from '../../../../kit.ts';
import type {OcfResource} from '../../type.ts';
import {contains, isPosition, type Position} from './position.ts';

export type OcfAct = Act<OcfResource>;

export interface ServerState {
  /** True if the server accepts writes. */
  readonly isPrimary: boolean;
  /**
   * A standby's connection to its primary. `syncing` means that it is fetching all data, `down`
   * that it is trying to connect, and `stopped` that it has given up.
   */
  readonly link: 'up' | 'syncing' | 'down' | 'stopped';
  /** The error of the link, as the server states it. It may be empty. */
  readonly error: string;
  /** The server's data has at least these writes. */
  readonly applied: Position;
  /** The same, with the writes that the server has received but not applied yet. */
  readonly received: Position;
  /** The server's data has no write beyond this position. */
  readonly end: Position;
  /** The same end in the preceding stream, if nothing was written since the current one began. */
  readonly earlierEnd?: Position;
  /** The position of a primary's confirmed writes, or null if the server cannot state it now. */
  readonly confirmed: Position | null;
  /** The stream of a primary, if no other server ever writes to that stream. */
  readonly writesTo?: Position;
  /** The age of the write that a standby is applying. Absent if it has no queue, or has stopped. */
  readonly applyLagMs?: number;
  /** Set if the server has no persistence, so that it is empty after a restart. */
  readonly isVolatile?: true;
}

/** The server has not stated its position. `busy` is set if it has answered that it is working. */
export interface NoState {
  readonly fault: string;
  readonly busy?: 'script' | 'loading';
}

export interface Server {
  /** What the numbers of a position count. */
  readonly unit: 'bytes' | 'transactions';
  state(act: OcfAct): Promise<ServerState | NoState>;
  /** Blocks writes on a primary, at least until the deadline. Replication continues. */
  blockWrites(act: OcfAct): Promise<void>;
  /**
   * Makes the server a standby of no primary, which rejects all writes until it is promoted, and
   * ends `blockWrites`. Absent if privileged users can write even to a standby.
   */
  detach?(act: OcfAct): Promise<void>;
  /** Converts a position that survives a crash. Absent if a crash may lose confirmed writes. */
  readonly durable?: (position: Position) => DataPosition;
  /** Present if the server replaces its own data when it cannot continue from the primary's. */
  readonly storage?: Storage;
}

/** The files of a server that overwrites its data in a full resynchronisation. */
export interface Storage {
  /** Returns the end of the data that a start would load, and notes its history. */
  beforeStart(act: OcfAct): Promise<Position>;
  /** Returns a function that notes the history of the data as it is now. */
  history(act: OcfAct): Promise<() => void>;
  /** Notes the history of the primary, whose latest write this standby has. */
  inherit(applied: Position): void;
  /** Notes the history before a stop. Call the function after the stop has succeeded. */
  beforeStop(act: OcfAct): Promise<() => Promise<void>>;
  /** Returns the space for `keep`, or null if it is not known. */
  room(act: OcfAct): Promise<Room | null>;
  /** Sets the data of the running server aside. Returns null, or why that has failed. */
  keep(act: OcfAct): Promise<string | null>;
  kept(act: OcfAct): Promise<readonly KeptCopy[]>;
}

export function isState(answer: ServerState | NoState | null): answer is ServerState {
  return answer !== null && !('fault' in answer);
}

/** Checks the answer of another node. Returns null if that node has not queried its server. */
export function readAnswer(data: unknown): ServerState | NoState | null {
  if (typeof data !== 'object' || data === null) return null;
  const {fault, applied, received, end, confirmed} = data as Partial<ServerState & NoState>;
  const isValid =
    typeof fault === 'string' || [applied, received, end, confirmed ?? {}].every(isPosition);
  return isValid ? (data as ServerState | NoState) : null;
}

/** Returns true if a standby is working through writes that it has already received. */
export function isApplying({isPrimary, applyLagMs, applied, received}: ServerState): boolean {
  return !isPrimary && applyLagMs !== undefined && !contains(applied, received);
}
