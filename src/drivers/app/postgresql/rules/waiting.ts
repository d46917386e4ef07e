/**
 * Decides for which standbys the commits of the primary wait, and in which order that changes
 * together with the record: see base/common/copy-record.ts.
 */

import {allOf, implies, type Quorum} from '../../../../base/common/copy-record.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {isInStep, standbyOf, type Followed, type Look} from './look.ts';
import {namesOf} from './settings.ts';

export const nobody = allOf([]);

/** What must be known of a primary to decide for whom it waits. */
export type Steered = Followed & Pick<Look, 'names' | 'commitLevel' | 'mark'>;

export interface Company {
  /** Those for which a commit may wait. */
  readonly others: readonly NodeName[];
  readonly awaited: readonly NodeName[];
  readonly living: readonly NodeName[];
  /** Proved off, or shut down, whatever their connections say. */
  readonly out: readonly NodeName[];
  /** The position of the primary at its last probe. */
  readonly earlier: number;
  /** True if each standby must have each commit. */
  readonly needsAll: boolean;
}

/** Commits would stall if they waited for a standby that lacks more. */
const lagBytesMax = 16 * 2 ** 20;

/** All but one confirm. So the loss of one delays nothing, and any two together have all. */
export function toAwait(primary: Steered, company: Company): Quorum {
  const {others, awaited, living, out, earlier, needsAll} = company;
  const streaming = others.filter((node) => {
    const one = standbyOf(primary, node);
    if (out.includes(node) || one?.streams !== true) return false;
    // The connection of a node without power looks well for a while.
    if (!living.includes(node)) return awaited.includes(node) && one.position >= earlier;
    return awaited.includes(node) || primary.position - one.position <= lagBytesMax;
  });
  // A takeover would have to switch a silent node off, and could then not compare its copy.
  const heard = streaming.filter((node) => living.includes(node));
  const copies = heard.length > 0 ? heard : streaming;
  return needsAll || copies.length < 2 ? allOf(copies) : {copies, acks: copies.length - 1};
}

export interface Waiting {
  /** What `synchronous_standby_names` says. */
  readonly awaited: Quorum;
  /** What is known to hold for each commit so far. It becomes `awaited` when that was measured. */
  readonly shown: Quorum;
}

/**
 * One step towards `wanted`, and what to report for the next record. `granted` is the record, if
 * no node can act on an older one any more.
 */
export function stepToward(
  wanted: Quorum,
  {awaited, shown}: Waiting,
  granted: Quorum | undefined,
): Waiting & {readonly told: Quorum} {
  const isFree = implies(wanted, awaited) || (granted !== undefined && implies(wanted, granted));
  const next = isFree ? wanted : awaited;
  return {awaited: next, shown: common(shown, next), told: common(shown, wanted)};
}

/** What holds for commits of which some were confirmed by `one`, and the rest by `other`. */
function common(one: Quorum, other: Quorum): Quorum {
  if (implies(one, other)) return other;
  if (implies(other, one)) return one;
  const copies = [...new Set([...one.copies, ...other.copies])];
  return {copies, acks: Math.min(one.acks, other.acks)};
}

/** Names a setting with which commits do not wait as ha has ordered. Null if there is none. */
export function overridden(primary: Steered, awaited: Quorum): string | null {
  if (primary.names !== namesOf(awaited)) return 'synchronous_standby_names';
  return ['on', 'remote_apply'].includes(primary.commitLevel) ? null : 'synchronous_commit';
}

/** True if enough standbys get each commit, and have all up to `position`. */
export function isCovered(primary: Look, awaited: Quorum, position = 0): boolean {
  if (awaited.acks === 0 || overridden(primary, awaited) !== null) return false;
  return awaited.copies.filter((node) => isInStep(primary, node, position)).length >= awaited.acks;
}
