/** The keys that say how a node checks whether it could take a service. */

import type {Verb} from '../read/key-spec.ts';
import type {ResourceBase} from './base.ts';
import {key} from '../read/key.ts';

export const readyKeys = {
  ready: key.verb(
    'The [readiness check](reference/readiness.md), which runs on the nodes that do not run ' +
      'the service. `yes` calls the script with the argument `ready`; you can also give a ' +
      "command. Exit code 0 means ready, 1 means not ready, and 2 means that the node's data " +
      'is behind.',
    {otherwise: 'no', scoped: true},
  ),
};

export const readyIntervalKeys = {
  ready_interval: key.duration(
    'The interval between two [readiness checks](reference/readiness.md) on a node that does ' +
      'not run the service. If `monitor` is not set either, the default is 3s with PostgreSQL, ' +
      'and 10s with a promotable agent.',
    {
      range: ['1s', '1d'],
      otherwise: '6 x `monitor`, or 1m if that is 0',
    },
  ),
};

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
