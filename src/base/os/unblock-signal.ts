/** With `--disable-sigusr1` Node opens no debugger, but also blocks that signal. */

import {constants} from 'node:os';
import {loadLibc} from './libc.ts';

/** Call this when the signal has a handler. */
export async function unblockSignal(signal: NodeJS.Signals): Promise<void> {
  try {
    (await loadLibc()).libc.func('int sigrelse(int)')(constants.signals[signal]);
  } catch {
    // Without koffi, as on illumos, the signal has no effect.
  }
}
