/**
 * Types that all modules share: service states (docs/status.md), probe results, and the causes of
 * decisions.
 */

import type {ReasonCode} from './reasons.ts';

/**
 * The states of a service. Add new states only at the end, because heartbeats encode a state as its
 * index in this list.
 */
export const serviceStates = [
  'UNKNOWN',
  'STOPPED',
  'START_READY',
  'STARTING',
  'STARTED',
  'STOPPING',
  'START_FAILED',
  'STOP_FAILED',
  'FROZEN_STOP',
  'FROZEN_START',
] as const;
export type ServiceState = (typeof serviceStates)[number];

/** For people. The names of the frozen states are for JSON, `-c` and OpenHA's commands. */
export function plainStates(text: string): string {
  return text
    .replaceAll(/\bFROZEN_STOP\b/g, 'STOPPED (frozen)')
    .replaceAll(/\bFROZEN_START\b/g, 'STARTED (frozen)');
}

/** The result of a probe. A probe that does not respond counts as `unknown`, never as `down`. */
export type ProbeState = 'up' | 'down' | 'unknown';

/**
 * The state of one resource. `n/a` means that it is neither up nor down, and does not matter for
 * the state of the service.
 */
export type ResourceState = ProbeState | 'n/a';

/** The reason for an event, as recorded in the journal. */
export interface Cause {
  readonly reason: ReasonCode;
  /** One sentence with details, such as names and times. */
  readonly detail: string;
}

/** States in which the service runs or may run on the node. */
export const activeStates: readonly ServiceState[] = [
  'STARTING',
  'STARTED',
  'STOPPING',
  'STOP_FAILED',
  'FROZEN_START',
];

/**
 * The state of a node. `alive` and `degraded` mean reachable, the latter with failed links or
 * disks. `silent` means unreachable, `left` shut down cleanly, and `dead` known to be off.
 * `joining` means that this daemon is still waiting for the node's first heartbeats.
 */
export type NodeState = 'alive' | 'degraded' | 'silent' | 'left' | 'dead' | 'joining';
