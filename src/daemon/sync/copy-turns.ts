/** Runs transfers one after the other. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {End} from './ports.ts';

/** Maximum number of transfers in the queue. The running transfer counts too. */
const waitingMax = 16;

export class CopyTurns {
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  /** Runs `work` after all earlier work. Refuses it if too much is waiting. */
  async run(work: () => Promise<End>): Promise<End> {
    if (this.#waiting >= waitingMax) {
      return {
        exit: exitCodes.busy,
        text: `${this.#waiting} transfers are already queued: try again`,
      };
    }
    this.#waiting += 1;
    const turn = this.#last.then(work);
    this.#last = turn.catch(() => undefined);
    try {
      return await turn;
    } finally {
      this.#waiting -= 1;
    }
  }
}
