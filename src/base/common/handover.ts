/** The messages with which `ha import patroni --handover` takes a database over from Patroni. */

/**
 * - `look` changes nothing.
 * - `prepare` adds a drop-in file to Patroni's systemd units, and runs a checkpoint.
 * - `stop` disables and stops Patroni, and then stops its server. The daemon starts that again.
 */
export const handoverSteps = ['look', 'prepare', 'stop'] as const;
export type HandoverStep = (typeof handoverSteps)[number];

/** The state of one node before a step. */
export interface HandoverState {
  readonly data: string;
  /** Patroni's state for this data directory. */
  readonly patroni: 'active' | 'paused' | 'stopped';
  /** The role of a running server that ha has not started, or `adopted` once ha has the data. */
  readonly server: 'primary' | 'standby' | 'stopped' | 'adopted';
  /** The systemd units that run Patroni for this data directory. */
  readonly units: readonly string[];
  /** Why the handover cannot go ahead, or why the step has failed. */
  readonly obstacle: string | null;
}
