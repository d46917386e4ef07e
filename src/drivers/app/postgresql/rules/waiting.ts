/** Decides for which standbys the commits of the primary wait. */

import {isInStep, standbyOf, type Look} from './look.ts';
import {namesOf} from './settings.ts';

export interface Company {
  readonly others: readonly string[];
  readonly awaited: readonly string[];
  /** Proved off, or shut down. Such a node has lost its proof, whatever its connection says. */
  readonly out: readonly string[];
  /** True if each other node is out, or knows that it is behind. */
  readonly alone: boolean;
}

/** Commits would stall if they waited for a standby that lacks more. */
const lagBytesMax = 16 * 2 ** 20;

export function toAwait(primary: Look, {others, awaited, out, alone}: Company): readonly string[] {
  return others.filter((node) => {
    if (out.includes(node)) return false;
    const one = standbyOf(primary, node);
    if (awaited.includes(node)) return one?.streams === true || !alone;
    return one?.streams === true && primary.position - one.position <= lagBytesMax;
  });
}

/** Names a setting with which commits do not wait as ha has ordered. Null if there is none. */
export function overridden(primary: Look, awaited: readonly string[]): string | null {
  if (primary.names !== namesOf(awaited)) return 'synchronous_standby_names';
  return ['on', 'remote_apply'].includes(primary.commitLevel) ? null : 'synchronous_commit';
}

/** True if there are standbys that get each commit, and have all up to `position`. */
export function isCovered(primary: Look, awaited: readonly string[], position = 0): boolean {
  if (awaited.length === 0 || overridden(primary, awaited) !== null) return false;
  return awaited.every((node) => isInStep(primary, node, position));
}
