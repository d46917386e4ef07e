/**
 * Unmounts a file system. Everything that is mounted below it is unmounted first. Processes that
 * still use the file system get SIGTERM, and later SIGKILL. After each signal, `umount` is called
 * again. This is repeated until the time limit, because new processes may begin to use the file
 * system.
 * `umount -l` is never used, because it only hides the mount. Processes could still write to the
 * file system.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {call, sentence, stepOf, succeeded, type Act} from '../kit.ts';
import {forceCommand, unmountCommand} from './commands.ts';
import type {Holder} from '../../base/os/parts/storage.ts';
import {holdersOf, holdersText} from './holders.ts';
import {mountAt, mountsBelow} from '../kit/mount-table.ts';
import type {MountPlace} from './place.ts';
import {mountAnswers} from './read-mounts.ts';

export interface Descent extends Act {
  readonly mountPoint: string;
  readonly place: MountPlace;
  /**
   * True for a network share. If its server does not respond and `umount` fails, `umount -f` is
   * used.
   */
  readonly isRemote: boolean;
}

/**
 * How many ms to wait for processes to exit after each signal. The wait is shorter if the stop is
 * about to time out.
 */
const patienceMs: Readonly<Record<'SIGTERM' | 'SIGKILL', number>> = {
  SIGTERM: 5_000,
  SIGKILL: 2_000,
};
const pauseMs = 50;
/**
 * How many ms to wait before retrying `umount` if no process is using the mount. In that case the
 * mount is kept busy by something like an NFS export, a swap file or a loop device.
 */
const unheldPauseMs = 1_000;
/** Shortest and longest timeout for a response from the NFS server, ms. */
const answerMsMin = 1_000;
const answerMsMax = 5_000;
/** Maximum number of `umount` attempts without -f while the NFS server does not respond. */
const silentTriesMax = 3;
/** SIGTERM is logged at most once in this many ms. Every SIGKILL is logged. */
const namedEveryMs = 10_000;

/** Why a file system is still mounted. */
export interface Standing {
  readonly detail: string;
  /**
   * True if the process of `umount` still exists after SIGKILL. The kernel may then still be
   * writing the data of the file system.
   */
  readonly lingering?: true;
}

/**
 * Unmounts a file system, and everything that is mounted below it. Returns null after a success.
 * Otherwise returns the reason for the failure, and the processes that use the file system.
 */
export async function unmount(descent: Descent): Promise<Standing | null> {
  const {deadline} = descent.context;
  const due = deadline.leftMs;
  const below = await unmountBelow(descent);
  if (below !== null) return below;
  const holders = new Holders(descent);
  let silentTries = 0;
  let hasAnswered = false;
  /**
   * Checks whether the server of a network share has stopped responding. If too little time is left
   * for a fair check, returns false, so that a slow server is not mistaken for a dead one.
   */
  const isSilent = async (): Promise<boolean> => {
    const {leftMs} = deadline;
    const limitMs = answerLimitMs(hasAnswered ? due : leftMs);
    if (!descent.isRemote || leftMs <= limitMs) return false;
    const answers = await mountAnswers(`${descent.place.root}${descent.mountPoint}`, limitMs);
    hasAnswered ||= answers;
    return !answers;
  };
  const tryOnce = async (): Promise<Standing | null> => {
    if (!(await isSilent())) return unmountOnce(descent);
    silentTries += 1;
    return unmountOnce(stepOf(descent, deadline.leftMs / 4));
  };
  let fault = await tryOnce();
  // Until the timeout, signal the processes that use the mount and try the unmount again. If the
  // server of a network share does not respond, the loop ends early, and `umount -f` follows.
  // `umount -f` can lose data, so it is never used while the server responds.
  for (;;) {
    const {leftMs} = deadline;
    if (fault === null || fault.lingering || leftMs <= 0) break;
    if (silentTries >= silentTriesMax || descent.context.signal.aborted) break;
    await holders.end(leftMs);
    fault = await tryOnce();
  }
  if (fault !== null && silentTries > 0 && (await isSilent())) {
    fault = await unmountOnce(descent, forceCommand(descent.mountPoint));
  }
  if (fault === null) return null;
  const left = await holders.now();
  const held = left.length === 0 ? '' : `; held by ${holdersText(left)}`;
  return {...fault, detail: `failed to umount ${descent.mountPoint}: ${fault.detail}${held}`};
}

function answerLimitMs(forMs: number): number {
  return Math.min(answerMsMax, Math.max(answerMsMin, forMs / 8));
}

/**
 * Unmounts all file systems that are mounted below the mount point, because they would prevent the
 * unmount. Returns null if none is left.
 */
async function unmountBelow(descent: Descent): Promise<Standing | null> {
  const mounts = await descent.place.mounts();
  if (typeof mounts === 'string') return {detail: mounts};
  for (const point of mountsBelow(mounts, descent.mountPoint)) {
    const fault = await unmountOnce(descent, unmountCommand(point));
    if (fault === null) continue;
    return {
      ...fault,
      detail:
        `failed to umount ${point}, which is mounted below the mount point of the service: ` +
        fault.detail,
    };
  }
  return null;
}

/**
 * Runs `umount` once. Returns null if the file system is unmounted afterwards. A mount disappears
 * from the mount table before all its data is flushed. So while the `umount` process still exists,
 * a missing entry in the table does not count as success.
 */
async function unmountOnce(
  descent: Descent,
  argv: readonly string[] = unmountCommand(descent.mountPoint),
): Promise<Standing | null> {
  const result = await call({...descent, action: 'stop', argv});
  if (succeeded(result)) return null;
  const detail = sentence(argv.join(' '), result);
  if (!result.ended) return {detail, lingering: true};
  const mounts = await descent.place.mounts();
  const point = argv.at(-1) ?? '';
  if (typeof mounts !== 'string' && mountAt(mounts, point) === null) return null;
  return {detail};
}

/** The processes that use a mount, and which of them have already got a signal. */
class Holders {
  readonly #descent: Descent;
  readonly #asked = new Set<number>();
  #namedMs = -Infinity;

  constructor(descent: Descent) {
    this.#descent = descent;
  }

  now(): Promise<readonly Holder[]> {
    return holdersOf(this.#descent.mountPoint, this.#descent.place.process);
  }

  /**
   * Sends SIGTERM to each process that uses the mount, or SIGKILL if the process has already got
   * SIGTERM. Then waits until no process uses the mount any more, but no longer than `patienceMs`.
   */
  async end(leftMs: number): Promise<void> {
    const {signal} = this.#descent.context;
    const found = await this.now();
    if (found.length === 0) {
      await sleep(Math.min(unheldPauseMs, leftMs));
      return;
    }
    const word = found.every(({pid}) => this.#asked.has(pid)) ? 'SIGKILL' : 'SIGTERM';
    this.#name(found, word);
    for (const {pid} of found) {
      sendSignal(pid, this.#asked.has(pid) ? 'SIGKILL' : 'SIGTERM');
      this.#asked.add(pid);
    }
    const dueMs = performance.now() + Math.min(patienceMs[word], leftMs / 4);
    while (performance.now() < dueMs && !signal.aborted) {
      await sleep(pauseMs);
      if ((await this.now()).length === 0) return;
    }
  }

  #name(found: readonly Holder[], word: string): void {
    const nowMs = performance.now();
    if (word === 'SIGTERM' && nowMs - this.#namedMs < namedEveryMs) return;
    this.#namedMs = nowMs;
    const {context, mountPoint} = this.#descent;
    context.log(`sending ${word} to the processes that use ${mountPoint}: ${holdersText(found)}`);
  }
}

function sendSignal(pid: number, signal: NodeJS.Signals): void {
  // Never kill process 1, because that would bring down the whole system.
  if (pid <= 1) return;
  try {
    process.kill(pid, signal);
  } catch {
    // Ignore the error: the process has already ended, or this daemon lacks the permission to
    // signal it. The next attempt to unmount shows whether the mount is still in use.
  }
}
