/** The faults that `ha drill` causes on this node for a limited time. */

import {run} from '../../base/host/run.ts';
import type {DrillCommand} from '../../base/common/drill.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';

interface Outage {
  readonly untilMs: number;
  /**
   * True if the drill blocks both sending and receiving on the link or disk. False if it blocks
   * only receiving.
   */
  readonly isMute: boolean;
}

/** The delay before the daemon is killed, ms. It lets the response reach the client first. */
const answerMs = 200;
/**
 * Extra time for the script that pauses the daemon, ms. The script's timeout is the length of the
 * pause plus this.
 */
const helperMs = 10_000;
/**
 * One script both pauses and resumes the daemon. If a second process had to resume it and failed to
 * start, the daemon would stay paused.
 */
const pauseScript = 'sleep 0.2; kill -STOP "$1"; sleep "$2"; kill -CONT "$1"';

/** Links and disks that a drill has disabled. Times are monotonic. */
export class Outages {
  readonly #nowMs: () => number;
  readonly #media = new Map<string, Outage>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** True if everything that arrives on this link or disk must be ignored. */
  isDeaf(medium: string): boolean {
    return this.#lasting(medium) !== null;
  }

  isMute(medium: string): boolean {
    return this.#lasting(medium)?.isMute === true;
  }

  begin(medium: string, {forMs, isMute}: {readonly forMs: number; readonly isMute: boolean}): void {
    this.#media.set(medium, {untilMs: this.#nowMs() + forMs, isMute});
  }

  #lasting(medium: string): Outage | null {
    const outage = this.#media.get(medium);
    if (outage === undefined) return null;
    if (this.#nowMs() < outage.untilMs) return outage;
    this.#media.delete(medium);
    return null;
  }
}

export interface DrillPorts {
  readonly outages: Outages;
  readonly links: readonly string[];
  readonly disks: readonly string[];
  /** Writes to the journal, so that nobody mistakes the drill for a real fault later. */
  readonly note: (text: string) => void;
}

export function beginDrill(
  {fault, medium, forMs}: DrillCommand,
  actor: string,
  ports: DrillPorts,
): {readonly exit: number; readonly text: string} {
  const known = fault === 'disk-fail' ? ports.disks : ports.links;
  const media = medium === null ? known : known.filter((id) => id === medium);
  if (media.length === 0 && fault !== 'pause' && fault !== 'kill') {
    const kind = fault === 'disk-fail' ? 'disk' : 'link';
    const text =
      known.length === 0
        ? `this node has no ${kind}`
        : `this node has no ${kind} ${medium}; its ${kind}s are ${known.join(', ')}`;
    return {exit: exitCodes.noSuch, text};
  }
  const what = {
    'cut': `${media.join(', ')} cut`,
    'deafen': 'this node ignores the heartbeats on its links',
    'disk-fail': `${media.join(', ')} simulates I/O errors`,
    'pause': 'the daemon is paused',
    'kill': 'the daemon is killed',
  }[fault];
  const text = fault === 'kill' ? what : `${what} for ${formatDuration(forMs)}`;
  ports.note(`${text}, as part of a drill started by ${actor}`);
  if (fault === 'kill') setTimeout(() => process.kill(process.pid, 'SIGKILL'), answerMs);
  else if (fault === 'pause') pause(forMs);
  else for (const id of media) ports.outages.begin(id, {forMs, isMute: fault !== 'deafen'});
  return {exit: exitCodes.done, text};
}

function pause(forMs: number): void {
  const argv = ['sh', '-c', pauseScript, 'sh', String(process.pid), String(forMs / 1_000)];
  void run({argv, deadlineMs: forMs + helperMs});
}
