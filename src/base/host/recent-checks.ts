/**
 * Caches the safety check of a program (`checkProgram`) for one second after it has passed. This
 * saves time, because a start calls its script several times, and a thousand services may share one
 * script. It is safe, because only root and the daemon's user can change such a program. A program
 * that has failed the check is checked again at its next use.
 */

import {checkProgram, type ProgramCheck} from './check-program.ts';

/** How long a passed check is cached, ms. The time counts from the start of the check. */
const freshMs = 1_000;
/**
 * Maximum number of programs whose check is cached. A full cache is emptied. The limit is chosen to
 * be higher than the number of services on a node.
 */
const rememberedMax = 2_048;

interface Seen {
  readonly check: ProgramCheck;
  readonly atMs: number;
}

export class RecentChecks {
  readonly #look: (name: string) => Promise<ProgramCheck>;
  readonly #nowMs: () => number;
  readonly #seen = new Map<string, Seen>();

  constructor(look: (name: string) => Promise<ProgramCheck>, nowMs: () => number) {
    this.#look = look;
    this.#nowMs = nowMs;
  }

  /** Does the same as `checkProgram`, but the answer may be up to a second old. */
  async check(name: string): Promise<ProgramCheck> {
    const atMs = this.#nowMs();
    const seen = this.#seen.get(name);
    if (seen !== undefined && atMs - seen.atMs < freshMs) return seen.check;
    const check = await this.#look(name);
    this.#seen.delete(name);
    if (!check.ok) return check;
    if (this.#seen.size >= rememberedMax) this.#seen.clear();
    this.#seen.set(name, {check, atMs});
    return check;
  }
}

/** The cache of program checks that the whole process shares. */
export const recentChecks = new RecentChecks(checkProgram, () => performance.now());
