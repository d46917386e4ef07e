/** What the code of a simulated daemon needs from its process: a clock, timers and events. */

export interface Life {
  nowMs(): number;
  /**
   * Sets a timer in the daemon process. The timer is delayed while the process is paused, and never
   * fires after the process has exited.
   */
  later(ms: number, run: () => void): () => void;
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
