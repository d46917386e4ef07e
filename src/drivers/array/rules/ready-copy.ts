/** Says whether a service could start on the volumes of this node's array, from its last answer. */

import {copyReadiness, type LastRun} from '../../../base/common/copy-readiness.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {oldestOf} from './array-time.ts';
import type {GroupAt, GroupSight} from './copy-types.ts';
import {wordsUnknown} from './decide-parts.ts';
import {decideSrdf} from './decide-srdf.ts';
import {isWritable, type CopyGroup, type VolumeStatus} from './remote-copy.ts';
import {wordOf, type SrdfSight} from './srdf-pairs.ts';

interface GroupQuestion {
  readonly service: string;
  readonly here: GroupAt;
  readonly others: readonly GroupAt[];
  readonly run: LastRun | null;
  /** The allowed age of a periodic copy. Null for no limit. */
  readonly delayMs: number | null;
  readonly nowMs: number;
}

export function groupReadiness(sight: GroupSight, asked: GroupQuestion): Readiness {
  const {here, others, run, service} = asked;
  if (sight.kind === 'unreadable') {
    return {word: 'unknown', detail: `array ${here.array} is not accessible: ${sight.why}`};
  }
  if (sight.kind === 'missing') {
    return {word: 'not-ready', detail: `${here.array} has no group ${here.group}`};
  }
  const {group} = sight;
  const odd = wordsUnknown(group, here.array);
  if (odd !== null) return {word: 'unknown', detail: odd.text};
  const why = `${group.name} is ${group.role.text}, ${group.status.text}`;
  const unsure = {writer: run?.node ?? null, isWhole: true, lacks: null};
  const recover = `ha sync recover ${service}${run === null ? '' : ` --node ${run.node}`}`;
  if (group.status.known === 'Failsafe')
    return copyReadiness(unsure, 'cut', {why, remedy: recover});
  if (isWritable(group.role.known!)) {
    const isElsewhere = others.some(({node}) => node === run?.node);
    if (!isElsewhere) return copyReadiness({...unsure, lacks: {}}, 'flowing', {why});
    // A group that still sends was not promoted on the other array. Its answer is from before.
    const isStopped = group.status.known === 'Stopped';
    return copyReadiness({...unsure, ...(isStopped && {isDiverged: true})}, 'flowing', {why});
  }
  if (group.volumes.length === 0 || hasVolume(group, 'New', 'NotSynced')) {
    return copyReadiness({...unsure, isWhole: false}, 'cut', {why});
  }
  const origin = {...unsure, lacks: lacksOf(group, asked.nowMs)};
  if (group.status.known === 'Stopped' || hasVolume(group, 'Stale')) {
    const remedy = `ha sync resume ${service}${run === null ? '' : ` --node ${run.node}`}`;
    const isTurned = group.role.known === 'Secondary-Rev';
    return copyReadiness(origin, 'cut', {why, remedy: isTurned ? recover : remedy});
  }
  if (group.status.known !== 'Started') return copyReadiness(unsure, 'flowing', {why});
  if (group.mode.known === 'Periodic' && origin.lacks !== null) {
    return copyReadiness(origin, {allowedMs: asked.delayMs ?? Infinity}, {why});
  }
  if (hasVolume(group, 'Syncing'))
    return copyReadiness({...unsure, isWhole: false}, 'flowing', {why});
  if (group.mode.known === 'Async') {
    const detail = `a takeover would lose the writes that are on their way: ${why}`;
    return {word: 'ready', detail, copy: unsure};
  }
  return copyReadiness({...unsure, ...(group.mode.known === 'Sync' && {lacks: {}})}, 'flowing', {
    why,
  });
}

function hasVolume({volumes}: CopyGroup, ...statuses: readonly VolumeStatus[]): boolean {
  return volumes.some(({status}) => statuses.includes(status.known!));
}

function lacksOf(group: CopyGroup, nowMs: number): {readonly ms: number} | null {
  const volumes = oldestOf(group.volumes.map(({lastSync}) => lastSync));
  const last = volumes.kind === 'none' ? group.lastSync : volumes;
  return last.kind === 'at' ? {ms: Math.max(1, nowMs - last.ms)} : null;
}

export function srdfReadiness(
  sight: SrdfSight,
  {service, run}: Pick<GroupQuestion, 'service' | 'run'>,
): Readiness {
  const {kind, text: why} = decideSrdf(sight, {intent: 'start', service, forced: false, ran: []});
  const unsure = {writer: run?.node ?? null, isWhole: true, lacks: null};
  if (sight.isDiverged === true) return copyReadiness({...unsure, isDiverged: true}, 'cut', {why});
  if (kind === 'wait') return copyReadiness({...unsure, isWhole: false}, 'flowing', {why});
  const isSplit = wordOf(sight) === 'split';
  // Both sides of a split pair are writable, and the group does not say which one the writer uses.
  if (kind !== 'refused') {
    return copyReadiness({...unsure, ...(!isSplit && {lacks: {}})}, 'flowing', {why});
  }
  return copyReadiness(unsure, 'cut', {why});
}
