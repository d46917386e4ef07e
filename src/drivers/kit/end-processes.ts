/** Ends the processes of a resource: SIGTERM, later SIGKILL, until none is left. */

import {setTimeout as sleep} from 'node:timers/promises';
import {formatDuration} from '../../base/common/duration.ts';
import type {ProcessSet} from '../../base/common/kill-target.ts';
import {someOf} from '../../base/common/plural.ts';
import type {ProcessFacts} from '../../base/os/parts/processes.ts';
import {findProcesses, firstOf, signalOwn} from '../../base/host/find-processes.ts';
import {printable} from '../../base/host/output.ts';
import {killGroup} from '../../base/host/process-set.ts';
import {done, failed, unsure, type Untimed} from './outcome.ts';
import {Deadline} from '../../base/os/deadline.ts';
import type {ActContext} from './context.ts';

export interface Ending {
  readonly sets: readonly ProcessSet[];
  /** Further processes. A set with marks also finds their children. */
  readonly known?: readonly ProcessFacts[];
  readonly context: ActContext;
  /** The time between SIGTERM and SIGKILL, ms. At most 3/4 of the time limit is used. */
  readonly graceMs: number;
  /** With `parent`, a process gets SIGTERM only after its parent has ended. */
  readonly kill: 'parent' | 'tree';
  /** Called with the processes that are found at first, if there are any. */
  readonly onFound?: (found: readonly ProcessFacts[]) => void;
}

/** The shortest and the longest pause between two looks at the processes, ms. */
const pollMsMin = 5;
const pollMsMax = 50;
const killShare = 3 / 4;
/** How many processes a message names. */
const namedMax = 8;

export async function endProcesses(ending: Ending): Promise<Untimed> {
  const {sets, context} = ending;
  const deadline = Deadline.in(context.deadline.leftMs);
  const killMs = Math.min(ending.graceMs, deadline.limitMs * killShare);
  const told = new Map<number, ProcessFacts>();
  let left = ending.known ?? [];
  let isKilled = false;
  for (let pollMs = pollMsMin; ; pollMs = Math.min(pollMsMax, 2 * pollMs)) {
    const found = await findProcesses(sets, left);
    if (!found.ok) return unsure(found.error, 'unreadable');
    if (found.value.length === 0) return ended([...told.values()], isKilled);
    if (told.size === 0) ending.onFound?.(found.value);
    left = found.value;
    const {spentMs} = deadline;
    if (context.signal.aborted || (isKilled && deadline.isOver)) {
      const detail = `${processesText(left)} did not exit within ${formatDuration(spentMs)}`;
      return failed(detail, 'timed-out');
    }
    isKilled = spentMs >= killMs;
    const targets = isKilled || ending.kill === 'tree' ? left : firstOf(left);
    if (isKilled) await killEach(sets, targets);
    else await askToEnd(targets.filter(({pid}) => !told.has(pid)));
    for (const one of targets) told.set(one.pid, one);
    await sleep(isKilled ? pollMsMax : pollMs);
  }
}

async function askToEnd(targets: readonly ProcessFacts[]): Promise<void> {
  for (const one of targets) {
    await signalOwn(one, 'SIGTERM');
    // A stopped process handles SIGTERM only after SIGCONT.
    if (one.state === 'T') await signalOwn(one, 'SIGCONT');
  }
}

async function killEach(
  sets: readonly ProcessSet[],
  targets: readonly ProcessFacts[],
): Promise<void> {
  for (const set of sets) if ('group' in set) killGroup(set.group);
  for (const one of targets) await signalOwn(one, 'SIGKILL');
}

function ended(told: readonly ProcessFacts[], isKilled: boolean): Untimed {
  if (told.length > 0) {
    const detail = `${processesText(told)} ${isKilled ? 'killed' : 'ended'}`;
    return done(detail, isKilled ? 'signalled' : undefined);
  }
  const detail = "all of the program's processes have already exited";
  return done(detail, 'nothing-to-do');
}

/** `process 812 (java), 815 (sleep)`. Arguments are left out, because they may be secret. */
export function processesText(processes: readonly ProcessFacts[]): string {
  const named = processes.map(({pid, name}) =>
    name === '' ? `${pid}` : `${pid} (${printable(name, 20)})`,
  );
  return `process ${someOf(named, namedMax)}`;
}
