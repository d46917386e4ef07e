/**
 * Names and directories of one cluster run. Everything that the harness makes on the host carries
 * the tag of its run, so that two runs can not collide and a dead run can be found and swept.
 */

import {mkdirSync, readFileSync, readlinkSync, renameSync, statSync} from 'node:fs';
import {utimesSync, writeFileSync} from 'node:fs';
import {basename, join} from 'node:path';

/** Not below /tmp or /run: a node covers those with its own. */
export const runsDirectory = '/var/tmp/ha-cluster';

export interface RunNames {
  /** `h<pid>x<n>`: prefix of namespaces and control groups. */
  readonly tag: string;
  /** Files of the run: the disk image, and per node its configuration, state and logs. */
  readonly directory: string;
}

let count = 0;

/** Field 22 of /proc/PID/stat: together with the pid it names one process for ever; null: none. */
export function startTimeOf(pid: number): string | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? null;
  } catch {
    return null; // ended
  }
}

/** Claims a new tag for this process. */
export function claimRun(): RunNames {
  count += 1;
  const tag = `h${process.pid}x${count}`;
  const directory = join(runsDirectory, tag);
  // It exists if a process in another name space has the same pid.
  if (mkdirSync(directory, {recursive: true}) === undefined) return claimRun();
  const owner = [process.pid, startTimeOf(process.pid), processesHere()];
  // In one step: another process that read half of it would sweep this run.
  writeFileSync(join(directory, 'owner.new'), owner.join(' '));
  renameSync(join(directory, 'owner.new'), join(directory, 'owner'));
  return {tag, directory};
}

/** The name space of our processes: `.ci/run` has one of its own. */
const processesHere = (): string => readlinkSync('/proc/self/ns/pid');

/** Whoever lives in another name space can not be looked up, so its claim lasts this long, ms. */
const runMsMax = 2 * 3_600_000;

/** A run that may last longer calls this now and then, or a test beside it would sweep it. */
export function renewClaim(directory: string): void {
  utimesSync(join(directory, 'owner'), new Date(), new Date());
}

/** True while the process that claimed the run lives. */
export function isOwned(directory: string): boolean {
  const path = join(directory, 'owner');
  try {
    const [pid = '', startTime = '', processes] = readFileSync(path, 'utf8').split(' ');
    if (processes !== undefined && processes !== processesHere()) {
      return Date.now() - statSync(path).mtimeMs < runMsMax;
    }
    return startTimeOf(Number(pid)) === startTime;
  } catch {
    // Not written yet by a process that has just claimed it, or never: it died at once.
    const pid = /^h(\d+)x\d+$/.exec(basename(directory))?.[1];
    return pid !== undefined && startTimeOf(Number(pid)) !== null;
  }
}
