/** Checks the files from which resources read environment variables. */

import {readStoredFiles} from '../../base/host/stored-files.ts';
import type {StoredValue} from '../../base/common/stored-values.ts';
import {storedKey} from '../check/stored.ts';
import type {StoredFact} from '../check/host-facts.ts';
import {mapBounded} from './bounded.ts';
import {Deadline} from '../../base/host/deadline.ts';

/** Returns the problems that would make a start fail. The files' contents are not kept. */
export async function storedFacts(
  values: readonly StoredValue[],
  {deadlineMs, parallelMax}: {readonly deadlineMs: number; readonly parallelMax: number},
): Promise<ReadonlyMap<string, StoredFact>> {
  const facts = new Map<string, StoredFact>();
  const distinct = new Map(values.map((value) => [storedKey(value), value]));
  await mapBounded([...distinct], parallelMax, async ([key, value]) => {
    const read = await Deadline.in(deadlineMs).race(readStoredFiles(value));
    if (read === undefined || read.ok) return;
    const {kind, text} = read.error;
    // Do not report "permission denied". Secrets are readable only by root, so this error is
    // expected if another user runs the check.
    if (kind !== 'forbidden') facts.set(key, {isMissing: kind === 'missing', text});
  });
  return facts;
}
