/**
 * Decides whether a copy has every confirmed commit. The engine knows if a copy has fallen behind
 * while this daemon ran (ownership/copies.ts). So it is left to show that the copy was complete at
 * some time since the daemon began.
 */

import type {LastRun} from '../../../../base/common/copy-readiness.ts';
import {strangeness, type Look} from './look.ts';

/** The copy was the primary, or was in step with it. */
export interface Proof extends Pick<Look, 'system' | 'applied'> {
  readonly epoch: number;
  readonly lapses: number;
}

export interface Candidate {
  readonly node: string;
  readonly nodes: readonly string[];
  readonly living: readonly string[];
  /** That of the start. 0 in a check of readiness. */
  readonly epoch: number;
  readonly own: Look;
  /** The other servers that answer. */
  readonly others: ReadonlyMap<string, Look>;
  readonly proof: Proof | null;
  readonly lastRun: Pick<LastRun, 'node' | 'epoch'> | null;
  /** See `Roles`. */
  readonly lapses: number;
}

export interface Doubt {
  /** Only `outdated` yields to `--force`. */
  readonly code: 'outdated' | 'mismatch' | 'held-elsewhere';
  readonly detail: string;
}

/** Null if the copy may be promoted. */
export function doubtAbout(candidate: Candidate): Doubt | null {
  const {node, nodes, own, others} = candidate;
  for (const [name, other] of others) {
    if (other.writes) return {code: 'held-elsewhere', detail: `PostgreSQL on ${name} writes`};
    const strange = strangeness(own, other, name);
    if (strange !== null) return {code: 'mismatch', detail: `this copy ${strange}`};
  }
  if (holds(candidate) || isFirstStart(candidate)) return null;
  const ahead = nodes.filter((name) => {
    const other = others.get(name);
    if (other !== undefined) return !wroteAfter(own, other);
    return name !== node && !wasLeftBehind(candidate, name);
  });
  if (ahead.length === 0) return null;
  const named = ahead.map((name) =>
    others.has(name) ? name : `${name}, whose PostgreSQL does not answer`,
  );
  return {code: 'outdated', detail: `this copy may lack commits of ${named.join(', and of ')}`};
}

function holds({node, nodes, own, others, proof, lastRun, lapses}: Candidate): boolean {
  // The data directory may have been replaced, as by a backup.
  if (proof === null || proof.system !== own.system || own.position < proof.applied) return false;
  if (lastRun !== null && lastRun.node !== node && lastRun.epoch > proof.epoch) return false;
  // The primary tells all nodes the same. Among several standbys, "complete" may mean another one.
  if (nodes.length > 2 && proof.lapses !== lapses) return false;
  return [...others.values()].every(
    ({mark}) => mark?.isAlone !== true || mark.epoch <= proof.epoch,
  );
}

/** The other nodes have no copy yet that could answer. */
export function isFirstStart({node, nodes, own, others, lastRun}: Candidate): boolean {
  return own.mark?.epoch === 0 && node === nodes[0] && lastRun === null && others.size === 0;
}

/**
 * A node may have no data that can start, as after a power cut during a rewind. If this copy wrote
 * alone, only force can have promoted that node since, and its daemon would tell a later epoch.
 */
function wasLeftBehind(
  {node, own: {mark}, living, epoch, lastRun}: Candidate,
  name: string,
): boolean {
  if (mark?.isAlone !== true || !living.includes(name) || lastRun?.node !== node) return false;
  return lastRun.epoch <= mark.epoch && epoch <= mark.epoch + 1;
}

/** Epochs begin anew if all nodes lose their state, so the WAL must not contradict them. */
function wroteAfter(own: Look, other: Look): boolean {
  if (own.mark === null) return false;
  if (own.mark.epoch <= (other.mark?.epoch ?? -1)) return false;
  // Its promotion was cut short. It was complete then, so what the other has more is unconfirmed.
  if (own.mark.timeline > own.timeline) return own.timeline >= other.timeline;
  return own.timeline === other.timeline
    ? own.position >= other.applied
    : own.timeline > other.timeline;
}
