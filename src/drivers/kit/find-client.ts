/** Looks for a client among the processes of a resource, whatever has started it. */

import {clientOf, isWrapper, mayBeClient, type Client} from '../../base/common/clients.ts';
import type {ProcessFacts} from '../../base/os/parts/processes.ts';
import {readEach} from '../../base/os/read-each.ts';
import {system} from '../../base/os/system.ts';

/** A client and its wrappers are few, and each probe asks. */
const lookedMax = 32;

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
  // Reading the arguments of a process that waits for a device may block.
  const likely = facts.filter(({name, state}) => state !== 'D' && mayBeClient(name));
  const found = await readEach(likely, async (one) => {
    const client = clientOf((await processes.wordsOf(one.pid)) ?? []);
    return client?.name === 'ssh' && isTool(one) ? null : client;
  });
  return found.find(({relays}) => !relays) ?? found[0] ?? null;
}
