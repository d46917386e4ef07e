/** With `--disable-sigusr1` Node opens no debugger, but also blocks that signal. */

import {constants} from 'node:os';

/** Call this when the signal has a handler. */
export async function unblockSignal(signal: NodeJS.Signals): Promise<void> {
  try {
    (await import('koffi')).load(null).func('int sigrelse(int)')(constants.signals[signal]);
  } catch {
    // Without koffi the signal has no effect.
  }
}
