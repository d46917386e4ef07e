/**
 * DRBD calls `ha hook drbd fence-peer` when it has lost the connection to its peer, and blocks all
 * writes until the command exits. The exit code tells DRBD the peer's state. Without a daemon that
 * state is unknown, and the writes stay blocked.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {CallEnd} from '../../operator/control/io/client.ts';
import {run, type RunResult} from '../../base/host/run.ts';
import {copyFates, hostCharsMax, isCopyFate} from '../../base/common/copy-fate.ts';
import type {Result} from '../../base/common/result.ts';
import {printable} from '../../operator/status/text.ts';
import {ask, type Question} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import type {World} from '../terminal/process-context.ts';

/**
 * The daemon counts as dead if it sends nothing for this many ms. A live daemon sends a message
 * every half second while it determines the peer's state.
 */
const silenceMs = 20_000;
/**
 * The total timeout, in ms. It is a little less than the 10 minutes after which `drbdadm` stops
 * waiting for this command.
 */
const answerMsMax = 9.5 * 60_000;
/** The delay before a retry if the daemon does not answer, in ms. */
const againMs = 1_000;
const roleMs = 5_000;
const loggerMs = 2_000;
/**
 * The exit code for an unknown peer state. DRBD treats it as a failure of the handler, and keeps
 * the writes blocked.
 */
const unknownCode = 1;

export async function fencePeer(invocation: Invocation, disk: string): Promise<number> {
  const {world, command} = invocation;
  if (disk === '') {
    return misuse(world, command, 'fence-peer needs the name of a DRBD resource');
  }
  const answer = await askOnAndOn(invocation, disk);
  if (!answer.ok) {
    const text = `${disk}: the state of the DRBD peer is unknown: ${answer.error.message}`;
    const way =
      'start the ha daemon. If you are sure that the other node is off, ' +
      `unblock writes with: drbdadm resume-io ${disk}`;
    world.stderr.write(`ha: ${printable(text)}; ${printable(way)}\n`);
    await tellSyslog(`${text}; ${way}`);
    return unknownCode;
  }
  const {text, data} = answer.value;
  const fate = (data as {readonly fate?: unknown} | null)?.fate;
  const isKnown = isCopyFate(fate);
  (isKnown ? world.stdout : world.stderr).write(`${printable(text)}\n`);
  return isKnown ? copyFates[fate] : unknownCode;
}

/**
 * Asks the daemon for the peer's state. If the daemon does not answer while DRBD is blocking
 * writes, this retries for up to `answerMsMax`, in case the daemon is restarting. Giving up is
 * costly: DRBD calls the handler only once, so an operator would have to unblock the writes. If no
 * writes are blocked, there is no retry.
 */
async function askOnAndOn(invocation: Invocation, disk: string): Promise<Result<CallEnd>> {
  const signal = AbortSignal.timeout(answerMsMax);
  const peers = peersIn(invocation.world.env);
  const question: Question = {op: 'fence-copy', node: null, disk, peers};
  for (let isTold = false; ; isTold = true) {
    const answer = await ask(invocation, question, {silenceMs, signal});
    if (answer.ok || signal.aborted) return answer;
    const argv = ['drbdsetup', 'status', disk, '--verbose'];
    if (!mayBlockWrites(await run({argv, deadlineMs: roleMs}))) return answer;
    if (!isTold) {
      const why = answer.error.message;
      await tellSyslog(
        `${disk}: DRBD blocks all writes until the ha daemon answers. ` +
          `The request to the daemon failed and will be retried: ${why}`,
      );
    }
    await sleep(againMs);
  }
}

/**
 * DRBD blocks writes while this handler runs if this node is Primary. (It also calls the handler on
 * a Secondary, before promoting it.) On a busy machine `drbdsetup` may not answer in time, and that
 * is no reason to give up.
 */
export function mayBlockWrites({kind, stdout}: Pick<RunResult, 'kind' | 'stdout'>): boolean {
  return kind === 'timed-out' || /^\S+ role:Primary\b/m.test(stdout);
}

/**
 * Returns the host names of the DRBD peers, from the environment variables that DRBD sets. DRBD 8.4
 * passes the names directly. DRBD 9 passes the peer's node id, and the name is in the variable
 * `DRBD_NODE_ID_<id>`. Empty if none of these variables is set.
 */
function peersIn(env: World['env']): readonly string[] {
  const byNumber = env[`DRBD_NODE_ID_${env['DRBD_PEER_NODE_ID'] ?? ''}`];
  const names = byNumber ?? env['DRBD_PEERS'] ?? env['DRBD_PEER'] ?? '';
  return names.split(/\s+/).flatMap((name) => (name === '' ? [] : [name.slice(0, hostCharsMax)]));
}

/** Writes to syslog, because this command has no terminal and the daemon is not running. */
async function tellSyslog(text: string): Promise<void> {
  await run({argv: ['logger', '-t', 'ha', '-p', 'daemon.err', text], deadlineMs: loggerMs});
}
