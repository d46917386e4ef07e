/** Hand-made checks of a passive node. */

import type {InstanceView} from '../../src/state/view-services.ts';
import {weakestOf, type AgedCheck} from '../../src/base/common/readiness.ts';
import {node1, other} from './views.ts';

export const passed: AgedCheck = {
  about: 'fs#1',
  word: 'ready',
  detail: '/dev/sdb1 is there',
  ageMs: 12_000,
};
export const unasked: AgedCheck = {
  about: 'app#2',
  word: 'unknown',
  detail: 'it was not checked yet',
  ageMs: 0,
};
export const behind: AgedCheck = {
  about: 'app#1',
  word: 'behind',
  detail: 'its copy is 1.1 GB behind',
  copy: {writer: node1, isWhole: true, lacks: {bytes: 1_100_000_000, ms: 95_000}},
  ageMs: 2_500,
};
export const missing: AgedCheck = {
  about: 'ip#1',
  word: 'not-ready',
  detail: 'the interface eth1 is down',
  remedy: 'ip link set eth1 up',
  ageMs: 31_000,
};

/** The service on node2, with these checks. */
export function checked(checks: readonly AgedCheck[]): InstanceView {
  const why = weakestOf(checks);
  const startWord = weakestOf(checks.filter(({isProof}) => isProof !== true))?.word ?? 'ready';
  return other('STOPPED', {readiness: {word: why?.word ?? 'ready', startWord, why, checks}});
}
