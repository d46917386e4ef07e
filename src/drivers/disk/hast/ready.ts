/**
 * Says whether the local HAST replicas could be started on. A secondary does not know what it
 * lacks, so that is taken from the report of the active node.
 */

import {copyReadiness, type LastRun} from '../../../base/common/copy-readiness.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {isDueToFollow} from '../../kit/last-run.ts';
import {damageOf, judgeSights, type HastSight} from './judge.ts';

/** `split` is the message about a split brain, or null. */
export function hastReadiness(
  sights: readonly HastSight[],
  {run, split}: {readonly run: LastRun | null; readonly split: string | null},
): Readiness {
  const {detail: why} = judgeSights(sights);
  const readings = sights.flatMap(({reading}) => (reading?.role == null ? [] : [reading]));
  if (readings.length < sights.length) return {word: 'not-ready', detail: why};
  if (readings.some(({local}) => local === null)) {
    return {word: 'not-ready', detail: 'hastd is not running', remedy: 'service hastd onestart'};
  }
  const damage = damageOf(sights);
  if (damage !== null) return {word: 'not-ready', detail: damage};
  const paired = readings.filter(({remote}) => remote !== 'none');
  if (paired.length === 0) return {word: 'n/a', detail: 'hast.conf names no other node'};
  const unsure = {writer: run?.node ?? null, isWhole: null, lacks: null};
  if (split !== null) return copyReadiness({...unsure, isDiverged: true}, 'cut', {why: split});
  if (run === null || run.upMs === null) {
    return {word: 'n/a', detail: 'hastd compares the copies only while a node is primary'};
  }
  if (paired.some(({status}) => status !== 'complete')) {
    return copyReadiness(unsure, isDueToFollow(run) ? 'cut' : 'flowing', {why});
  }
  const known = run.isAhead ? {isWhole: false} : {isWhole: true, lacks: {}};
  return copyReadiness({...unsure, ...known}, 'flowing', {why});
}
