/**
 * Defines what the engine remembers about fencing another node (a *peer*), and about the fence
 * devices.
 *
 * The engine calls a fence device for three purposes:
 * - A *test* queries the power state while the peer is alive, to show that the device works.
 * - A *reading* queries the power state after the peer has missed a heartbeat.
 * - An *attempt* powers the peer off.
 *
 * For example, node1 hangs. A reading on node2 finds its power on, so node2 begins an attempt.
 * `FenceRuntime.state` changes from `none` to `pending`, and to `confirmed` once node1 is off.
 *
 * A *level* is the position of a device in the list of a node's fence devices. An *incarnation* is
 * one run of a daemon, and its number grows with each start.
 */

import type {FenceConfig} from '../config/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {Answered} from './readiness.ts';

/** The state of this node's attempts to fence a peer. */
export interface FenceRuntime {
  /** `confirmed` means that the peer was verified to be off, and has sent no heartbeat since. */
  state: 'none' | 'pending' | 'confirmed' | 'failed';
  /** The number of the current or last fencing attempt. */
  attempt: number;
  /**
   * The peer's incarnation when the attempt began. After a success, the incarnation that was
   * powered off.
   */
  incarnation: number;
  /** Like `incarnation`, but for the highest incarnation that any source has shown. */
  latestIncarnation: number;
  sinceMs: number;
  /**
   * When the last attempt or power query began. If it succeeded, the peer was off at some time
   * after this.
   */
  begunMs: number;
  /**
   * The node that reported the peer as off (engine/fencing/reported-off.ts). Null if this node
   * found out itself.
   */
  reportedBy: NodeName | null;
  detail: string;
  /** True if the fence device reported the peer as off, but a heartbeat arrived after that. */
  lied: boolean;
  /**
   * When heartbeats began to arrive after the report "off". Set only while they may still be
   * delayed heartbeats from before the power was cut.
   */
  strayMs: number | null;
  /** True if the engine began the last attempt by itself, and not on an operator's command. */
  automatic: boolean;
  /**
   * Set if the last attempt began because the peer was unreachable. A sign of life aborts such an
   * attempt.
   */
  recheck: Recheck | null;
  /** When the node will be fenced automatically. Infinity if it will not. */
  dueMs: number;
  /**
   * Since when this node has intended to fence the peer, and how many fencing delays it waits first
   * (service/fence-turn.ts).
   */
  aimed: {readonly atMs: number; readonly turns: Turns};
  /**
   * True if a power query showed the peer as off, and no heartbeat has arrived since that query.
   */
  isSilentSincePowerOff: boolean;
  /**
   * Set if the peer is due to be powered on again after a fencing, until its first heartbeat. With
   * `staysOff`, it is left off because it has failed too often (engine/fencing/switch-on.ts).
   */
  boot: {readonly sinceMs: number; readonly level: number; readonly staysOff: boolean} | null;
  /**
   * The number of failures in a row after which the peer was powered on again, and the time of the
   * last.
   */
  failureStreak: {readonly count: number; readonly lastMs: number};
  /**
   * Whether the peer is supposed to be running, so that it may be powered on if it is found off. It
   * is `off` if the peer has shut down, was drained or must stay off, or if this node has never
   * seen it. It is `unknown` if this node was shut down cleanly and has not seen the peer since.
   */
  expected: 'on' | 'off' | 'unknown';
  /** The number of failed attempts since the peer became unreachable. */
  failures: number;
  /** When an automatic attempt last succeeded. */
  autoAtMs: number | null;
  readonly power: PowerCheck;
  /** The ids of the commands that are waiting for the result of the attempt. */
  readonly asked: number[];
}

/**
 * How many fencing delays a node waits, so that two nodes do not fence each other. `last` is for a
 * node that has missed its turn.
 */
export type Turns = 0 | 1 | 2 | 'last';

/** The state of a fencing attempt that checks again for signs of life before it cuts the power. */
export interface Recheck {
  /** When the waiting fence agent may send its `off` command. Infinity if no agent is waiting. */
  goMs: number;
  /** True if an `off` command may have been sent. */
  isSent: boolean;
  /** True if a sign of life has aborted the attempt, and its result has not arrived yet. */
  isRecalled: boolean;
}

/**
 * What the fence devices report about the peer's power. A test queries a device while the peer is
 * alive, and a reading queries it after the peer has missed a heartbeat.
 */
export interface PowerCheck {
  /** One test for each fencing level. */
  tests: readonly FenceTest[];
  /** The test that is running. */
  testing: {readonly attempt: number; readonly test: FenceTest; readonly atMs: number} | null;
  /** The most recent calls to the first device. */
  readonly calls: FenceStatusCall[];
  /**
   * A checksum of the settings of the first fence device, if it has reported "on" while the node
   * was alive. Unlike the tests, this is saved across restarts of the daemon.
   */
  known: string | null;
  /** The reading that is in progress. There is at most one at a time. */
  asked: {
    readonly attempt: number;
    readonly test: FenceTest;
    readonly atMs: number;
    readonly latestIncarnation: number;
    /** True if a heartbeat has arrived since the reading began, which invalidates its result. */
    isVoid: boolean;
  } | null;
  /** Numbers the tests and the readings, so that each response can be matched to its request. */
  attempt: number;
  /** When the last reading ended. */
  endedMs: number;
  /** When the disks were last read because the peer had missed a heartbeat. */
  rereadMs: number;
  /** Counts the readings since the peer became unreachable. */
  readingCount: number;
  /**
   * The device with `action = reboot` that has just found the peer off. It is set for only one turn
   * of the engine.
   */
  deviceThatFoundOff: FenceConfig | null;
  /**
   * How many heartbeats from nodes that are not in `nodes` had arrived at the time of the last
   * reading.
   */
  unknownCount: number;
}

/** The scheduled test of one fence device (engine/fencing/fence-test.ts). */
export interface FenceTest {
  readonly device: FenceConfig;
  /** True if the device has reported "on" to this daemon while the node was alive. */
  wasSeenOn: boolean;
  last: Answered | null;
  /**
   * A failed test that does not count yet, because no heartbeat has arrived from the peer since. If
   * the peer has just died, the device may be right.
   */
  doubted: (Omit<Answered, 'faults'> & {readonly reportedOff: boolean}) | null;
  /** Why the last call to the device failed. This is only used for the status display. */
  error: string | null;
  /** How many tests in a row have failed. */
  failures: number;
  dueMs: number;
}

/** One `status` call to a fence device. `tookMs` is Infinity if the call failed. */
export interface FenceStatusCall {
  readonly askedMs: number;
  readonly endedMs: number;
  readonly tookMs: number;
}

/**
 * The `status` calls to this node's own fence device. They measure how quickly a peer could fence
 * this node (engine/fencing/call-times.ts).
 */
export interface OwnDevice {
  attempt: number;
  askedMs: number | null;
  readonly calls: FenceStatusCall[];
}
