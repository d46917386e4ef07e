/**
 * Finds out what a new client of the local server would meet. The probes reuse their connection,
 * which keeps working while the server admits nobody else.
 *
 * There are three tests, from the cheapest to the most expensive. A healthy server logs no error
 * for any of them.
 * - A *knock* opens a TCP connection and sends nothing. It shows that the postmaster can fork.
 * - A *trial* logs in over TCP as the replication user. It shows that a session can begin.
 * - A *local login* is made as the superuser, and needs a helper program. It decides whenever a
 *   cheaper test has failed, so that a fault of one role or network never restarts the server.
 */

import {backoff} from '../../../base/common/backoff.ts';
import type {ConnectionTest} from './memory.ts';
import type {Postmaster} from './postmaster.ts';
import {hasNewRules} from './rules/health.ts';
import {isRefusal, loginVerdict} from './rules/sqlstates.ts';
import type {PgStatus} from './rules/status.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {knock} from './session.ts';

/** The interval between connection tests, each of which makes the postmaster fork a process. */
const testMs = 5_000;
/** The interval between trials. The tests in between are knocks. */
const trialMs = {primary: 10_000, standby: 30_000} as const;
/**
 * If the server does not admit the trial, it logs an error each time. Local logins then take its
 * place, and the trial is repeated after pauses that double up to `retryMsMax`.
 */
const withoutTrial = {localLoginMs: 60_000, retryMsMax: 3_600_000} as const;
/** The timeout of a trial, and of the local login that follows an unanswered knock. */
const loginMs = 2_500;

const fullText =
  'PostgreSQL has no connection left for ordinary users; close idle sessions, or raise ' +
  'max_connections';
const noForkText = 'PostgreSQL cannot start a process for a new client; see its log';

/**
 * Returns why a new client is not served, if a restart would not help, and otherwise null. Throws
 * if the server is to blame, because it does not respond or cannot begin any session. A rejection
 * that concerns only ha is recorded in `memory.loginRejection`.
 */
export async function checkNewClients(
  server: Server,
  here: Postmaster,
  own: PgStatus,
): Promise<string | null> {
  const {memory} = server;
  const nowMs = performance.now();
  const test = (memory.connectionTest ??= {
    dueMs: nowMs + testMs,
    loginDueMs: nowMs + trialMs.primary,
    trialFromMs: nowMs,
    failedTrials: 0,
    rules: own.rules,
    unserved: null,
  });
  const hasChanged = hasNewRules(test.rules, own.rules);
  if (hasChanged) test.trialFromMs = nowMs;
  // After a failure, only a local login shows that the fault has ended.
  const isDoubted =
    memory.loginRejection !== null || test.unserved !== null || Boolean(memory.run.silence);
  const isDue = nowMs >= test.dueMs;
  if (hasChanged || (isDue && isDoubted)) await logInLocally(server, here, test);
  else if (isDue) await testCheaply(server, here, test, own);
  // A test that has thrown stays due, so the next probe repeats it.
  if (isDue) test.dueMs = nowMs + testMs;
  test.rules = own.rules;
  return own.isFull ? fullText : test.unserved;
}

/** Makes a trial or a knock, and a local login if that fails. */
async function testCheaply(
  server: Server,
  here: Postmaster,
  test: ConnectionTest,
  own: PgStatus,
): Promise<void> {
  const nowMs = performance.now();
  // A full server would only refuse the trial, and log that.
  if (nowMs < test.loginDueMs || own.isFull) {
    const reaction = await knockAt(server, here);
    if (reaction === 'refused') test.unserved = server.memory.loginRejection = noForkText;
    if (reaction === 'silent') await logInLocally(server, here, test);
    return;
  }
  const mayTry = nowMs >= test.trialFromMs;
  const failure = mayTry ? await server.tryLogin(loginMs) : null;
  if (!mayTry || failure !== null) await logInLocally(server, here, test);
  const {localLoginMs, retryMsMax} = withoutTrial;
  if (mayTry && failure === null) test.failedTrials = 0;
  // If the local login has passed, the trial has failed for a reason of its own, such as
  // pg_hba.conf, or because of a momentary overload.
  const isMomentary = failure?.code === 'timed-out' || failure?.code === 'busy';
  if (failure !== null && !isMomentary && test.unserved === null) {
    test.trialFromMs = nowMs + backoff(localLoginMs, test.failedTrials, retryMsMax);
    test.failedTrials += 1;
  }
  const pauseMs = own.writes ? trialMs.primary : trialMs.standby;
  test.loginDueMs = nowMs + (nowMs >= test.trialFromMs ? pauseMs : localLoginMs);
}

/** Logs in as the superuser on a new connection, and records or throws the result. */
async function logInLocally(server: Server, here: Postmaster, test: ConnectionTest): Promise<void> {
  const {memory} = server;
  const reaction = await knockAt(server, here);
  if (reaction === 'refused') {
    test.unserved = memory.loginRejection = noForkText;
    return;
  }
  const how = {isFresh: true, ...(reaction === 'silent' && {withinMs: loginMs})} as const;
  const end = await server.sql(here, [], how).catch(asPgFailure);
  if (!(end instanceof PgFailure)) {
    test.unserved = memory.loginRejection = null;
    return;
  }
  // The postmaster forks, so the login may only be waiting for a lock or an overloaded machine.
  const isSlow = end.code === 'timed-out' && reaction === 'taken';
  const verdict = isSlow ? 'unserved' : loginVerdict(end.state);
  memory.run.ignoresConnections = verdict === 'damaged' || (end.code === 'timed-out' && !isSlow);
  if (verdict === 'unclear') throw end;
  const text = `a new session cannot begin, because ${end.message}`;
  // Without a SQLSTATE, the failure counts as no response, which leads to a repair.
  if (verdict === 'damaged') throw new PgFailure(end.code, text);
  test.unserved = verdict === 'unserved' ? text : null;
  memory.loginRejection = isRefusal(end.state) ? end.message : null;
}

/** Knocks at the server's TCP port. Returns null if it has none. */
async function knockAt(server: Server, {address: host, port}: Postmaster) {
  return host === null ? null : knock({host, port}, server.context.signal);
}

/** Throws if a signal has stopped the postmaster, which then accepts no connection. */
export function expectNotStopped({memory}: Server, here: Postmaster): void {
  if (!here.isPaused) return;
  memory.run.ignoresConnections = true;
  throw new PgFailure('timed-out', `a signal has stopped PostgreSQL (process ${here.pid})`);
}
