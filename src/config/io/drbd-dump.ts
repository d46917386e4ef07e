/** Gets the settings of DRBD resources from drbdadm(8), which also reads included files. */

import {run} from '../../base/host/run.ts';

/**
 * Returns the settings of a resource. Undefined if drbdadm is not installed or does not know the
 * resource. The configuration check then skips this resource's DRBD settings.
 */
export async function drbdFact(name: string, deadlineMs: number): Promise<string | undefined> {
  const result = await run({argv: ['drbdadm', 'dump', name], deadlineMs});
  return result.kind === 'exited' && result.code === 0 ? result.stdout : undefined;
}
