/** The watchdogs of Linux. */

import type {Watchdogs} from '../parts/watchdog.ts';
import {detectVirtualMachine} from './virtual-machine.ts';
import {openWatchdog} from './watchdog-device.ts';
import {isCounting, timeoutLimits, watchdogFacts} from './watchdog-facts.ts';

export const watchdog: Watchdogs = {
  lack: null,
  pathOf: (path) => path,
  open: openWatchdog,
  facts: async (rdev) => ({...(await watchdogFacts(rdev)), limitsMs: await timeoutLimits(rdev)}),
  isCounting: (path) => isCounting(path),
  isVirtual: detectVirtualMachine,
};
