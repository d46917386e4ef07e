/** Looks for a client among the processes of a resource, whatever has started it. */

import {setTimeout as sleep} from 'node:timers/promises';
import {clientOf, isWrapper, mayBeClient, type Client} from '../../base/common/clients.ts';
import {Deadline} from '../../base/os/deadline.ts';
import type {ProcessFacts} from '../../base/os/parts/processes.ts';
import {readEach} from '../../base/os/read-each.ts';
import {system} from '../../base/os/system.ts';

/** A client and its wrappers are few, and each probe asks. */
const lookedMax = 32;
/** How long a process may stay in uninterruptible sleep before it is judged by its name, in ms. */
const sleepMsMax = 100;
const pollMs = 5;

/** Looks at these processes and at their children, which may have left the cgroup. */
export async function findClient(pids: readonly number[]): Promise<Client | null> {
  const {processes} = system;
  // A system that does not tell the program of a process does not tell its arguments either.
  if (pids.length === 0 || processes.exeOf(process.pid) === '') return null;
  const first = pids.slice(0, lookedMax);
  const children = (await readEach(first, (pid) => processes.childrenOf(pid))).flat();
  const all = [...new Set([...first, ...children])].slice(0, lookedMax);
  const facts = await readEach(all, (pid) => processes.factsOf(pid));
  // Many servers use ssh as a tool. It is the work only if nothing but wrappers have started it.
  const isTool = ({parent}: ProcessFacts): boolean =>
    all.includes(parent) && !isWrapper(processes.exeOf(parent));
  const likely = facts.filter(({name}) => mayBeClient(name));
  const found = await readEach(likely, async (one) => {
    const client = clientOf(await wordsOf(one));
    return client?.name === 'ssh' && isTool(one) ? null : client;
  });
  return found.find(({relays}) => !relays) ?? found[0] ?? null;
}

/**
 * Reading the arguments of a process in uninterruptible sleep may block, so this waits until the
 * sleep ends. A shell is in that state for a moment whenever it starts a command. If the sleep
 * lasts, the program is assumed to have started some work, because missing a client is unsafe.
 */
async function wordsOf({pid, name, state}: ProcessFacts): Promise<readonly string[]> {
  const deadline = Deadline.in(sleepMsMax);
  let isAsleep = state === 'D';
  while (isAsleep) {
    if (deadline.isOver) return [name, 'start'];
    await sleep(pollMs);
    isAsleep = (await system.processes.factsOf(pid))?.state === 'D';
  }
  return (await system.processes.wordsOf(pid)) ?? [];
}
