/** The keys that say how a node checks whether it could take a service. */

import type {KeyTable, Verb} from '../read/key-spec.ts';
import {dayMs, secondMs} from '../read/spans.ts';
import type {ResourceBase} from './base.ts';

export const readyKeys = {
  ready: {type: 'verb', fallback: 'no', scoped: true},
} as const satisfies KeyTable;

export const readyIntervalKeys = {
  ready_interval: {
    type: 'duration',
    minMs: secondMs,
    maxMs: dayMs,
    fallback: '6 x `monitor`, else 1m',
  },
} as const satisfies KeyTable;

/** Without the key the script is never called with `ready`: it may not know that action. */
export function readyCommandOf(
  verb: Verb | null,
  script: string,
): Pick<ResourceBase, 'readyCommand'> {
  if (verb === null || verb.kind === 'no') return {};
  return {readyCommand: verb.kind === 'script' ? [script, 'ready'] : verb.words};
}

export function readyIntervalOf(readyMs: number | null): {readonly readyMs?: number} {
  return readyMs === null ? {} : {readyMs};
}
