/** Does to a process of its own what the guard does to a service, in a cgroup made for that. */

import {spawn} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import {existsSync, mkdirSync, rmdirSync, writeFileSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import {Deadline} from '../os/deadline.ts';
import {fixedPath} from './fixed-path.ts';
import {hasFreezer, isFrozen, setFrozen, writeFrozen} from './freezer.ts';

/** Each is a clause that says what has failed, or null. */
export interface CgroupFaults {
  /** No process can be put into a group. */
  readonly noCgroups: string | null;
  /** A group can not be frozen, or not be killed. */
  readonly noFreezer: string | null;
}

const waitMsMax = 3_000;
const pollMs = 5;

/** Leaves nothing behind. `home` is the directory below which services get their groups. */
export async function tryCgroups(home: string): Promise<CgroupFaults> {
  const group = `${home}/ha-trial-${randomUUID()}`;
  const unmade = denial(`making a group in ${home}`, () => mkdirSync(group));
  if (unmade !== null) return {noCgroups: unmade, noFreezer: null};
  // It ends with its input, also if this process is killed.
  const child = spawn('cat', {stdio: ['pipe', 'ignore', 'ignore'], env: {PATH: fixedPath}});
  try {
    await once(child, 'spawn');
    const noCgroups = denial('a write to cgroup.procs', () =>
      writeFileSync(`${group}/cgroup.procs`, `${child.pid}`, {flag: 'r+'}),
    );
    return {noCgroups, noFreezer: noCgroups === null ? await freezerFault(group) : null};
  } catch (error) {
    return {noCgroups: null, noFreezer: `the test has failed: ${String(error)}`};
  } finally {
    child.kill('SIGKILL');
    setFrozen(group, false);
    await isSoon(() => denial('', () => rmdirSync(group)) === null);
  }
}

async function freezerFault(group: string): Promise<string | null> {
  if (!hasFreezer(group)) return 'its cgroups have no freezer';
  const unfrozen = denial('the write that freezes a group', () => writeFrozen(group, true));
  if (unfrozen !== null) return unfrozen;
  if (!(await isSoon(() => isFrozen(group)))) return 'a process does not freeze';
  // Before Linux 5.14 there is no such file, and signals do its work.
  if (!existsSync(`${group}/cgroup.kill`)) return null;
  return denial('a write to cgroup.kill', () => writeFileSync(`${group}/cgroup.kill`, '1'));
}

function denial(what: string, step: () => unknown): string | null {
  try {
    step();
    return null;
  } catch (error) {
    return `${what} fails with ${(error as NodeJS.ErrnoException).code ?? String(error)}`;
  }
}

async function isSoon(condition: () => boolean): Promise<boolean> {
  const deadline = Deadline.in(waitMsMax);
  while (!condition()) {
    if (deadline.isOver) return false;
    await sleep(pollMs);
  }
  return true;
}
