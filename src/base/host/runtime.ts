/** The clock and the timers of this process, for code that also runs in the simulator. */

import type {Runtime} from '../common/work.ts';
import {tellFault} from './faults.ts';

export const hostRuntime: Runtime = {
  nowMs: () => performance.now(),
  later(ms, run) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
  soon: (run) => queueMicrotask(run),
  onFault: tellFault,
};
