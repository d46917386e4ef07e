/** One round of an I/O process: it writes this node's slot, and reads the slots of its peers. */

import {messageOf} from '../../base/common/result.ts';
import type {Work} from '../../base/common/work.ts';

export type DiskAction = 'read' | 'write';

/** The slots on one medium, as one node sees them. Both methods throw if they fail. */
export interface SlotMedium {
  /** Returns true if a request of the guard stands beside the written bytes. */
  write(bytes: Uint8Array, untilMs: number): Work<boolean>;
  read(nodes: readonly string[]): Work<readonly Uint8Array[]>;
}

export interface RoundOrder {
  /** The new content of this node's slot, or the guard's request. Null if the round only reads. */
  readonly write: Uint8Array | null;
  /** The write is cancelled if it has not begun by this time, because its data would be old. */
  readonly untilMs: number;
  readonly peers: readonly string[];
}

export type RoundReport =
  /** `isAsked`: the part of the slot that was not written may hold a request of the guard. */
  | {readonly type: 'wrote'; readonly isAsked: boolean}
  | {readonly type: 'slot'; readonly node: string; readonly bytes: Uint8Array}
  | {readonly type: 'failed'; readonly action: DiskAction; readonly text: string}
  /** The round has ended. Its read has succeeded unless a failure was reported. */
  | {readonly type: 'done'};

/** Runs the rounds of one process. The caller starts no round before the last one is done. */
export class Rounds {
  readonly #medium: SlotMedium;

  constructor(medium: SlotMedium) {
    this.#medium = medium;
  }

  *run({write, untilMs, peers}: RoundOrder, report: (report: RoundReport) => void): Work<void> {
    try {
      if (write !== null)
        report({type: 'wrote', isAsked: yield* this.#medium.write(write, untilMs)});
    } catch (error) {
      report({type: 'failed', action: 'write', text: messageOf(error)});
    }
    try {
      for (const [at, bytes] of (yield* this.#medium.read(peers)).entries())
        report({type: 'slot', node: peers[at]!, bytes});
    } catch (error) {
      report({type: 'failed', action: 'read', text: messageOf(error)});
    }
    report({type: 'done'});
  }
}
