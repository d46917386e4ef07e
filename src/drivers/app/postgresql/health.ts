/**
 * What the probes see of the server of this node: one look that they share, and what a kept
 * connection would hide from them.
 */

import {system} from '../../../base/os/system.ts';
import {seemsStandby} from './files.ts';
import {recoveryOf, type Postmaster} from './postmaster.ts';
import type {Look} from './rules/look.ts';
import {closedFor, hasNewRules, type Closure} from './rules/health.ts';
import {isRefusal, states} from './rules/states.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {knock} from './session.ts';

/** The probes of one round begin within this time. */
const roundMs = 100;
/** Each knock costs the server a process. */
const knockMs = 10_000;

export function ownLook(server: Server, here: Postmaster): Promise<Look> {
  const {run} = server.memory;
  const nowMs = performance.now();
  if (!run.look || nowMs - run.look.sinceMs > roundMs)
    run.look = {sinceMs: nowMs, seen: lookNow(server, here)};
  return run.look.seen;
}

async function lookNow(server: Server, here: Postmaster): Promise<Look> {
  const {run} = server.memory;
  // A smart shutdown would wait for the kept connections.
  if (here.isStopping) server.hangUp(here);
  const seen = await server.look(here).catch(asTrouble);
  if (!(seen instanceof Trouble)) {
    run.closed = null;
    return seen;
  }
  if (seen.state === states.notNow) {
    const [work, nowMs] = [await workOf(server, here), performance.now()];
    const {sinceMs = nowMs, workedMs = nowMs} = run.closed ?? {};
    const hasWorked = work === null || work !== run.closed?.work;
    run.closed = {sinceMs, work, workedMs: hasWorked ? nowMs : workedMs};
  }
  throw seen;
}

/** Changes while a recovery goes on. Null if none runs, or if it waits for a disk or for WAL. */
async function workOf(server: Server, here: Postmaster): Promise<string | null> {
  const {processes} = system;
  const {isWaiting, restorer} = await recoveryOf(here);
  // A primary that recovers from a crash has all its WAL.
  if (restorer !== null || (isWaiting && (await seemsStandby(server)))) return null;
  const found = (await processes.childrenOf(here.pid)).map(async (child) => {
    const title = (await processes.wordsOf(child))?.join(' ') ?? '';
    const [, kind] = /^postgres: (?:.*: )?(startup|checkpointer)\b/.exec(title) ?? [];
    const facts = kind === undefined ? null : await processes.factsOf(child);
    return facts === null ? [] : [{...facts, kind, title}];
  });
  const workers = (await Promise.all(found)).flat();
  const recovers = workers.some(({kind}) => kind === 'startup');
  if (!recovers || workers.some(({state}) => state === 'D')) return null;
  return workers.map((one) => `${one.pid} ${one.title} ${one.cpuMs}`).join();
}

/** For a server that says that it starts, recovers or shuts down. */
export function closureOf({memory}: Server): Closure {
  const {closed} = memory.run;
  if (!closed || memory.actions > 0) return 'brief';
  return closedFor(closed, performance.now());
}

/**
 * Finds out whether a new connection would work, and notes a refusal. Throws if the postmaster does
 * not answer. Only a login proves it, but that starts a program, so it needs a cause.
 */
export async function checkEntry(server: Server, here: Postmaster, own: Look): Promise<void> {
  const {memory} = server;
  const nowMs = performance.now();
  const entry = (memory.entry ??= {dueMs: nowMs + knockMs, rules: own.rules});
  const isDue = nowMs >= entry.dueMs;
  let isDoubted = hasNewRules(entry.rules, own.rules) || (isDue && memory.refusal !== null);
  if (isDue && !isDoubted && here.address !== null) {
    const heard = await knock({host: here.address, port: here.port}, server.context.signal);
    if (heard === 'refused') {
      memory.refusal = 'PostgreSQL can start no process for a new client: see its log';
      return;
    }
    isDoubted = heard === 'silent';
  }
  if (isDoubted) {
    const end = await server.sql(here, [], {isFresh: true}).catch(asTrouble);
    if (end instanceof Trouble && !isRefusal(end.state)) throw end;
    memory.refusal = end instanceof Trouble ? end.message : null;
  }
  memory.entry = {dueMs: isDue ? nowMs + knockMs : entry.dueMs, rules: own.rules};
}
