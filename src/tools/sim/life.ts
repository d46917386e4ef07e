/** What the code of a simulated daemon needs from its process: a clock, timers and events. */

import type {Runtime} from '../../base/common/work.ts';

/** Timers are delayed while the process is paused, and never fire after it has exited. */
export interface Life extends Runtime {
  /**
   * Delivers an external event to the daemon, such as a completed write. Delivery is delayed while
   * the process is paused.
   */
  event(run: () => void): void;
  /**
   * Schedules something that the machine does outside the daemon. It happens even if the daemon has
   * exited, as long as the machine has power.
   */
  outside(ms: number, run: () => void): void;
}
