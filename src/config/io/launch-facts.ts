/** Checks whether this host can start commands with their configured user, folder and limits. */

import {launchRefusal} from '../../base/host/run-as.ts';
import {launchKey} from '../../base/common/run-as.ts';
import type {Launch} from '../declare/run-as.ts';
import {mapBounded} from '../../base/host/bounded.ts';

/** How many checks may run in parallel. Each one starts several processes. */
const askedMax = 2;

/**
 * Checks whether each command can be started with its user, directory and limits. The result maps
 * the command's `launchKey` to an error message, or to '' if the command can start. Commands with
 * the same key are checked only once.
 */
export async function launchFacts(
  launches: readonly Launch[],
  deadlineMs: number,
): Promise<ReadonlyMap<string, string>> {
  const unique = new Map(launches.map((one) => [launchKey(one.runAs, one.program), one]));
  const faults = new Map<string, string>();
  await mapBounded([...unique], askedMax, async ([key, launch]) => {
    const limits = {deadlineMs, signal: AbortSignal.timeout(2 * deadlineMs)};
    faults.set(key, (await launchRefusal(launch, limits)) ?? '');
  });
  return faults;
}
