/**
 * What the probes see of the server of this node: one look that they share, and what a kept
 * connection would hide from them.
 */

import {system} from '../../../base/os/system.ts';
import {seemsStandby} from './files.ts';
import {postgresqlHangMs} from '../../traits.ts';
import {findPostmaster, recoveryOf, type Postmaster} from './postmaster.ts';
import type {Look} from './rules/look.ts';
import {closedFor, hasNewRules, type Closure} from './rules/health.ts';
import {isDamage, isRefusal, states} from './rules/states.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {knock} from './session.ts';

/** The probes of one round begin within this time. */
const roundMs = 100;
/** Each knock costs the server a process. */
const knockMs = 5_000;
/** A login after a knock without an answer gets so long. */
const loginMs = 2_500;
/** One probe may have slept through a pause of the machine. */
const silentProbesMin = 3;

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
  let isDeaf = false;
  if (isDue && !isDoubted && here.address !== null) {
    const heard = await knock({host: here.address, port: here.port}, server.context.signal);
    if (heard === 'refused') {
      memory.refusal = 'PostgreSQL can start no process for a new client: see its log';
      return;
    }
    isDoubted = isDeaf = heard === 'silent';
  }
  if (isDoubted) {
    const how = {isFresh: true, ...(isDeaf && {withinMs: loginMs})} as const;
    const end = await server.sql(here, [], how).catch(asTrouble);
    memory.run.isDeaf = isDeaf && end instanceof Trouble && end.code === 'timed-out';
    if (end instanceof Trouble && !isRefusal(end.state)) throw end;
    memory.refusal = end instanceof Trouble ? end.message : null;
  }
  memory.entry = {dueMs: isDue ? nowMs + knockMs : entry.dueMs, rules: own.rules};
}

/**
 * Call it with the trouble of each probe that began at `beganMs`, or with null. Says how long the
 * server has answered none: `silent` if clients can not connect either.
 */
export async function silenceOf(
  server: Server,
  trouble: Trouble | null,
  beganMs: number,
): Promise<'brief' | 'silent' | 'hangs' | null> {
  const {run} = server.memory;
  // An error is an answer, and a restart would not help. The system below the server may hang.
  const isUnanswered =
    trouble !== null &&
    (trouble.state === null || isDamage(trouble.state)) &&
    trouble.code !== 'not-run';
  if (!isUnanswered) {
    run.isDeaf = false;
    return (run.silence = null);
  }
  const {sinceMs = beganMs, probes = 0} = run.silence ?? {};
  run.silence = {sinceMs, probes: probes + 1};
  if (trouble.code === 'timed-out' && run.isDeaf !== true) run.isDeaf = await takesNobody(server);
  const limitMs = (run.isDeaf === true ? 1 : 2) * postgresqlHangMs;
  if (probes + 1 >= silentProbesMin && performance.now() - sinceMs >= limitMs) return 'hangs';
  return run.isDeaf === true ? 'silent' : 'brief';
}

async function takesNobody(server: Server): Promise<boolean> {
  const here = await findPostmaster(server).catch(() => null);
  if (here?.address == null) return false;
  return (await knock({host: here.address, port: here.port}, server.context.signal)) === 'silent';
}
