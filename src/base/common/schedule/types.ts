/**
 * A schedule says when a task or a replication may run. The syntax is that of OpenSVC.
 * docs/reference/schedules.md explains it, and docs/reference/opensvc.md lists the differences.
 */

/** If `entries` is empty or has only exclusions, the task never runs. */
export interface Schedule {
  readonly entries: readonly ScheduleEntry[];
}

export interface ScheduleEntry {
  /** The text of the entry, as written in the file. */
  readonly text: string;
  /** True if no run may begin at the times of this entry. */
  readonly isExclusion: boolean;
  readonly ranges: readonly TimeRange[];
  /** The days to which the entry applies. Null for every day. */
  readonly days: readonly DayRule[] | null;
  /** ISO weeks, 1 to 53. Null for every week. */
  readonly weeks: ReadonlySet<number> | null;
  /** 1 to 12. Null for every month. */
  readonly months: ReadonlySet<number> | null;
}

export interface TimeRange {
  /**
   * The first and the last second of the window, counted from midnight: 0 to 86,399. If `endS` is
   * smaller than `beginS`, the window includes midnight.
   */
  readonly beginS: number;
  readonly endS: number;
  /** The shortest time between two runs. 0 means "never run". */
  readonly intervalMs: number;
  /**
   * True if the entry has `~`, which staggers the runs: each task on each node gets a different
   * start time within the window.
   */
  readonly isSpread: boolean;
}

/**
 * Selects days by weekday and by day of the month. A day must match both fields. A field that is
 * null matches every day.
 */
export interface DayRule {
  /** ISO: 1 is Monday. */
  readonly weekdays: ReadonlySet<number> | null;
  /**
   * The day of the month. A negative number counts from the end of the month: -1 is the last day.
   */
  readonly monthDay: number | null;
}

/** One run of a task. All times are wall-clock times, in ms since 1970. */
export interface JobRun {
  readonly begunMs: number;
  /**
   * When the run ended, and whether it succeeded. Both are null while the task is running, or if
   * its end is unknown.
   */
  readonly endedMs: number | null;
  readonly ok: boolean | null;
  /** A message that describes the result. */
  readonly detail: string;
  /** Unless this run has succeeded: when the last one began that has. */
  readonly okMs?: number;
}

/** The state of a task, as shown by `ha` commands. */
export interface TaskView {
  readonly service: string;
  readonly rid: string;
  /** The entries of its schedule. */
  readonly schedule: readonly string[];
  /** True if the task runs on this node now. */
  readonly running: boolean;
  /** The last run on any node, as far as this node knows. */
  readonly last: JobRun | null;
  /** When the task runs next on this node, ms since 1970. Null if its service does not run here. */
  readonly nextMs: number | null;
  /** Why the task has not started although it is due. Absent if nothing blocks the task. */
  readonly held?: string;
}

/** The local time of the node. */
export interface WallClock {
  /**
   * Returns the local date at the given time, as a day number (see calendar.ts). `ms` is a Unix
   * time in milliseconds.
   */
  dayOf(ms: number): number;
  /**
   * Converts a local date and time of day to ms since 1970. Around daylight saving changes, a time
   * that does not exist moves to the next hour, and a time that occurs twice means its first
   * occurrence.
   */
  momentOf(day: number, secondOfDay: number): number;
}
