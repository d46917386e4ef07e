/**
 * Exits the process, even if file I/O is stuck. A normal exit of Node.js waits for all I/O threads,
 * so it would hang forever if, for example, an NFS server were dead.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';

/** How long to wait for pending file system calls, ms. */
const patienceMs = 1_000;
const pauseMs = 10;

export async function endProcess(code: number): Promise<void> {
  const untilMs = performance.now() + patienceMs;
  while (hasFileCalls()) {
    if (performance.now() >= untilMs) {
      endAtOnce(code);
      return;
    }
    await new Promise((resolve) => {
      setTimeout(resolve, pauseMs);
    });
  }
  process.exit(code);
}

function hasFileCalls(): boolean {
  return process.getActiveResourcesInfo().some((name) => name.startsWith('FSReq'));
}

/**
 * Exits by sending a signal to this process, which avoids the wait for I/O threads. The signal
 * stands in for the exit code: SIGTERM for success, which systemd treats as a clean exit, and
 * SIGKILL for failure, after which systemd restarts the daemon.
 */
function endAtOnce(code: number): void {
  const signal = code === exitCodes.done ? 'SIGTERM' : 'SIGKILL';
  // Send the signal from an `exit` listener, so that the log is flushed first. The log's own `exit`
  // listener was added earlier, and listeners run in the order they were added.
  process.on('exit', () => {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
  process.exit(code);
}
