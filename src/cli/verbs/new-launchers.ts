/** `ha start` of a service that runs already also calls the launchers that were added since. */

import {CalledLaunchers} from '../../base/host/called-launchers.ts';
import {inTime} from '../../base/host/in-time.ts';
import {readLaunchers} from '../../base/host/launchers.ts';

const deadlineMs = 5_000;

/** Null if it is not known which launchers this node has called. */
export async function hasNewLaunchers(
  state: string,
  service: string,
  rid: string,
): Promise<boolean | null> {
  const called = await new CalledLaunchers(state).read(service, rid);
  if (called === null) return null;
  const what = {name: `launchers of ${service}`, deadlineMs, late: null};
  const read = await inTime(what, () => readLaunchers(called.folder));
  if (read?.ok !== true) return null;
  return read.launchers.start.some((name) => !called.names.includes(name));
}
