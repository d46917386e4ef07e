/**
 * Compares the WAL of the copies while there is no primary. The record says which of them count
 * (base/common/copy-record.ts). A position says something only beside the same history.
 */

import {isCoveredBy, type CopyRecord} from '../../../../base/common/copy-record.ts';
import type {NodeName} from '../../../../base/common/ids.ts';
import {isPrefix, type Copy} from './following.ts';
import {strangeness, type Look} from './look.ts';

export interface Candidate {
  readonly node: NodeName;
  readonly nodes: readonly NodeName[];
  readonly own: Copy;
  /** The other servers that answer. */
  readonly others: ReadonlyMap<NodeName, Look>;
  readonly record: CopyRecord | undefined;
  /** False if no node knows of a start of the service. */
  readonly hasRun: boolean;
  /** True if it has followed a primary outside of ha, and has not caught up since. */
  readonly isAdopted?: boolean;
}

export interface Doubt {
  /** Only `outdated` yields to `--force`. */
  readonly code: 'outdated' | 'mismatch' | 'held-elsewhere';
  readonly detail: string;
}

/** Null if the copy may be promoted. */
export function doubtAbout(candidate: Candidate): Doubt | null {
  const {own, others, record} = candidate;
  for (const [name, other] of others) {
    if (other.writes) return {code: 'held-elsewhere', detail: `PostgreSQL on ${name} writes`};
    const strange = strangeness(own, other, name);
    if (strange !== null) return {code: 'mismatch', detail: `this copy ${strange}`};
  }
  if (candidate.isAdopted === true) {
    return {code: 'outdated', detail: 'this standby has not caught up since ha adopted it'};
  }
  const ahead = record === undefined ? unrecorded(candidate) : unmatched(candidate, record);
  if (ahead.length === 0) return null;
  const named = ahead.map((name) =>
    others.has(name) ? name : `${name}, whose PostgreSQL does not answer`,
  );
  return {code: 'outdated', detail: `this copy may lack commits of ${named.join(', and of ')}`};
}

/**
 * True if a primary that was shut down may go on in its timeline. Otherwise another copy may have
 * other WAL at the same positions, and only a new timeline tells the two apart.
 */
export function keepsTimeline(candidate: Candidate, isBlind: boolean): boolean {
  const {own, others} = candidate;
  if (isBlind || doubtAbout(candidate) !== null) return false;
  if (own.history.some(({timeline}) => timeline >= own.timeline)) return false;
  return [...others.values()].every(
    (other) => (other.timeline - own.timeline || other.position - own.position) <= 0,
  );
}

/** The nodes that may have confirmed commits which this copy lacks. */
function unmatched(candidate: Candidate, record: CopyRecord): readonly NodeName[] {
  const {node, own, others} = candidate;
  const {writer, copies} = record;
  const source = sourceFor(candidate);
  if (source !== undefined) return [source];
  if (node === writer) return [...others.keys()].filter((name) => isCut(own, others.get(name)!));
  const isPassed = (name: NodeName): boolean => {
    const other = others.get(name);
    if (other?.isSettled !== true || isFormer(record, node, own)) return name === node;
    // A copy that has not followed the writer yet has nothing of its timeline.
    if (copies.includes(node) && other.timeline < own.timeline) return true;
    return other.position <= own.position && isPrefix(other, own);
  };
  // A record of version 0 stems from release 0.3, which did not tell for which standby it waited.
  const acks = record.version === 0 ? Math.min(1, record.acks) : record.acks;
  if (isPassed(writer) || isCoveredBy({copies, acks}, copies.filter(isPassed))) return [];
  return [writer, ...copies].filter((name) => !isPassed(name));
}

/** True if a standby has replayed more of this writer's WAL than it has, as after a restore. */
function isCut(own: Copy, other: Look): boolean {
  // Its promotion was cut short. It was complete then, so what the other has more is unconfirmed.
  if ((own.mark?.timeline ?? 0) > own.timeline) return false;
  return other.mark === null && other.applied > own.position && isPrefix(own, other);
}

/** It has written before the writer, and has not followed it. Its timeline may be a twin. */
function isFormer({writer}: CopyRecord, node: NodeName, {mark}: Copy): boolean {
  return node !== writer && mark !== null;
}

/**
 * The furthest copy of the record that continues the WAL of this one. A standby fetches the rest
 * from it, so that any of them can take over. A copy that has written keeps its WAL as it is.
 */
export function sourceFor({own, others, record}: Candidate): NodeName | undefined {
  if (record === undefined || own.mark !== null) return undefined;
  const further = [record.writer, ...record.copies].filter((name) => {
    const other = others.get(name);
    if (other === undefined || other.writes || isFormer(record, name, other)) return false;
    return other.system === own.system && other.position > own.position && isPrefix(own, other);
  });
  const order = (one: Look, other: Look): number =>
    other.timeline - one.timeline || other.position - one.position;
  return further.toSorted((one, other) => order(others.get(one)!, others.get(other)!))[0];
}

/** Its position, without what lies beyond the fork of a later timeline. */
export function scoreOf({own, others}: Candidate): number {
  const forks = [...others.values()].flatMap(({history}) =>
    history.filter(({timeline}) => timeline === own.timeline),
  );
  return Math.min(own.position, ...forks.map(({end}) => end));
}

/** Before the first record, only the last writer is promoted, once it has seen all other copies. */
function unrecorded(candidate: Candidate): readonly NodeName[] {
  const {node, nodes, own, others} = candidate;
  if (isFirstStart(candidate)) return [];
  return nodes.filter((name) => name !== node && !wroteAfter(own, others.get(name)));
}

/** The other nodes have no copy yet that could answer. */
export function isFirstStart({own, others, hasRun}: Candidate): boolean {
  return own.mark?.epoch === 0 && !hasRun && others.size === 0;
}

/** Epochs begin anew if all nodes lose their state, so the WAL must not contradict them. */
function wroteAfter(own: Copy, other: Look | undefined): boolean {
  if (own.mark === null || other === undefined) return false;
  if (own.mark.epoch <= (other.mark?.epoch ?? -1)) return false;
  if (own.mark.timeline > own.timeline) return own.timeline >= other.timeline;
  return own.timeline === other.timeline
    ? own.position >= other.applied
    : own.timeline > other.timeline;
}
