/**
 * Decides whether data that ha has never used is the database of the service. The servers can not
 * be asked for that, because they lack the role of ha. So each daemon tells what its files say.
 */

import {choice, count, flag, object, orNull, text} from '../../../../base/common/fields.ts';
import type {Field} from '../../../../base/common/fields.ts';

export interface Stored {
  readonly system: string;
  /** `unsignalled`: it ran last as a standby, but has no `standby.signal` now. */
  readonly kind: 'standby' | 'unsignalled' | 'primary' | 'marked';
  readonly timeline: number;
  readonly checkpoint: number;
  /** It has WAL up to here for sure. */
  readonly position: number;
  /** True after a clean shutdown, when little follows `position`. */
  readonly isClean: boolean;
  /** True if a server runs on it that ha has not started. */
  readonly isForeign: boolean;
}

/** `stored` is null if the node has no database. */
export interface Told {
  readonly stored: Stored | null;
}

export const told: Field<Told> = object({
  stored: orNull(
    object({
      system: text(20),
      kind: choice(['standby', 'unsignalled', 'primary', 'marked']),
      timeline: count(),
      checkpoint: count(),
      position: count(),
      isClean: flag,
      isForeign: flag,
    }),
  ),
});

export interface Claim {
  readonly node: string;
  /** The first of `nodes`. */
  readonly first: string;
  /** Who ran the service last. Null before its first start. */
  readonly writer: string | null;
  readonly own: Stored;
  /** Null for a node that does not tell. */
  readonly others: ReadonlyMap<string, Told | null>;
}

export interface Objection {
  readonly detail: string;
  /** True if it may end within moments. */
  readonly passes?: true;
}

/** More than the record of a shutdown checkpoint, which is the last one in the WAL. */
const lastRecordBytes = 256;

/** Null if `own` is the original. */
export function objectionTo(claim: Claim): Objection | null {
  const {node, first, writer, own, others} = claim;
  if (writer !== null && writer !== node) return {detail: `${writer} wrote last`};
  const isPresumed = writer === null && node === first;
  const copies = [...others].flatMap(([name, one]) => (one?.stored ? {name, ...one.stored} : []));
  for (const other of copies) {
    const detail = rivalry(own, other, isPresumed);
    if (detail !== null) return {detail: `${other.name} ${detail}`};
  }
  const kin = copies.filter(({system}) => system === own.system);
  // Whatever has started that server may yet promote it.
  const running = kin.find(({isForeign}) => isForeign);
  if (running !== undefined) {
    const detail = `PostgreSQL on ${running.name} runs without ha: stop it, and disable its unit`;
    return {detail, passes: true};
  }
  if (isPresumed) return null;
  const [silent] = [...others].find(([, one]) => one === null) ?? [];
  const hasStandby = kin.some(({kind}) => kind === 'standby');
  if (silent !== undefined && (writer === null || !hasStandby))
    return {detail: `${silent} does not tell what it has`, passes: true};
  // Without one it may be the empty database of a package.
  return hasStandby ? null : {detail: 'no other node has a standby of it'};
}

function rivalry(own: Stored, other: Stored, isPresumed: boolean): string | null {
  if (other.kind === 'marked') return 'has the data that ha has used as the primary';
  if (other.system !== own.system)
    return other.kind === 'standby' ? 'has a standby of another database' : null;
  if (other.kind === 'primary') {
    // Machines that were cloned have the same empty database.
    const isClone = isPresumed && own.kind === 'primary' && own.timeline === other.timeline;
    return isClone ? null : 'has run this database as a primary';
  }
  const isFurther =
    other.timeline > own.timeline ||
    other.checkpoint > own.checkpoint ||
    (own.isClean && other.position > own.position + lastRecordBytes);
  return isFurther ? 'has more of its WAL' : null;
}
