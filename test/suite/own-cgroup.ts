/**
 * Gives a run of the tests a cgroup of its own. Daemons make groups below the one that they are in,
 * and a test that kills a daemon and its services leaves these behind.
 */

import {chmodSync, existsSync, mkdtempSync, readdirSync, rmdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {findTracking} from '../../src/base/host/cgroup-place.ts';
import {pidsInGroup} from '../../src/base/host/process-set.ts';

const prefix = 'ha-tests-';

/** Removes the group and those below it. Throws while one has a process. */
export function removeGroups(group: string): void {
  if (!existsSync(group)) return;
  for (const one of readdirSync(group, {withFileTypes: true})) {
    if (one.isDirectory()) removeGroups(join(group, one.name));
  }
  rmdirSync(group);
}

/** Removes the groups of this run and of earlier ones, as far as they have no process. */
function sweep(home: string): void {
  for (const name of readdirSync(home).filter((one) => one.startsWith(prefix))) {
    try {
      if (pidsInGroup(join(home, name)).length === 0) removeGroups(join(home, name));
    } catch {
      // A process is still on its way out. The next run tries again.
    }
  }
}

export function setup(): () => void {
  const tracking = findTracking();
  if (tracking.way === 'marks') return () => undefined;
  const home = tracking.group;
  const own = mkdtempSync(join(home, prefix));
  chmodSync(own, 0o755);
  writeFileSync(join(own, 'cgroup.procs'), '0');
  return () => {
    writeFileSync(join(home, 'cgroup.procs'), '0');
    sweep(home);
  };
}
