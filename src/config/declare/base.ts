/** The properties that all types of resources have. */

import type {ResourceId} from '../../base/common/ids.ts';
import type {Part} from '../../replica/roles.ts';
import type {UrlCheck} from '../../base/common/check-url.ts';
import type {Place} from '../findings/place.ts';
import type {Condition} from '../read/key-spec.ts';
import {settleMsDefault} from './deadlines.ts';
import type {WrittenRepair} from '../section/repair-keys.ts';
import type {ConditionAction, TriggerAction} from '../section/action-keys.ts';

export interface ResourceBase extends UrlCheck {
  readonly rid: ResourceId;
  /**
   * The time limit for one start, ms. When it expires, all processes that the start has launched
   * are killed.
   */
  readonly startMs: number;
  readonly stopMs: number;
  /**
   * The stop timeout that version 0.1 computes for this resource. Absent if it equals `stopMs`. The
   * service's checksum uses this value, so that old and new nodes compute the same checksum.
   */
  readonly digestStopMs?: number;
  readonly probeMs: number;
  /**
   * After a successful start or stop, the daemon waits up to this many ms for a probe to confirm
   * the new state. The wait is needed because some programs report success before they are ready.
   */
  readonly settleMs: number;
  /** Present if the processes that the resource's stop leaves are to keep running. */
  readonly leftovers?: 'keep';
  /** Present if write-protected disks below it are made writable before its start. */
  readonly promoteRw?: true;
  /** The command that says whether the resource could start here. Absent if none is named. */
  readonly readyCommand?: readonly string[];
  /** If an optional resource fails, the service does not fail. */
  readonly optional: boolean;
  /** A disabled resource is neither started nor stopped, and its state is shown as n/a. */
  readonly disabled: boolean;
  /**
   * True if a failure of this resource triggers the service's `monitor_action`, such as a move to
   * another node. This happens only if restarting the resource did not help.
   */
  readonly monitor: boolean;
  /**
   * The resource's tags, in lower case and without duplicates. An operator can select resources by
   * tag. Some tags, such as `noaction`, also change how the resource is handled.
   */
  readonly tags: readonly string[];
  /** The name of the subset that the resource belongs to (see subsets.ts), or null. */
  readonly subset: string | null;
  /**
   * True if this resource does not affect whether the service counts as up or down. A task is an
   * example. Its state is still shown, and it is still stopped with the service.
   */
  readonly neutral: boolean;
  /**
   * True if the resource starts and stops at the same time as the other resources of its subset.
   */
  readonly parallel: boolean;
  /** False if a start of the service skips this resource. */
  readonly starts: boolean;
  /** True if the resource runs inside a container of its service (OpenSVC's `encap`). */
  readonly encap: boolean;
  /**
   * The container in which the resource runs, if the key `encap` names one. A service with only one
   * container does not have to name it: `encap = true` is enough, and this field is then absent.
   */
  readonly inside?: ResourceId;
  /**
   * True if the resource stays up on this node even when its service does not run here (`standby`,
   * `always_on` in OpenSVC).
   */
  readonly standby: boolean;
  /** Present for the two resources that a promotable section becomes. */
  readonly part?: Part;
  /** Only for a standby resource: the key `shared`, if it is written. */
  readonly isShared?: boolean;
  /** Present for standby storage that starts only if no other node has the same. */
  readonly isCompared?: true;
  /**
   * The maximum number of restarts on the same node after this resource has failed. If null, the
   * service's limit applies.
   */
  readonly restart: number | null;
  /** Shortest time between two restarts of the resource on its node, ms. */
  readonly restartDelayMs: number;
  /** Absent if its section has none of these keys. Ask `policyOf` what holds. */
  readonly repair?: WrittenRepair;
  /** Conditions that must hold right before the resource starts (`start_requires` in OpenSVC). */
  readonly requires: readonly Requirement[];
  /**
   * Conditions that must hold before an operator stops the resource (`stop_requires` in OpenSVC).
   */
  readonly stopRequires: readonly Requirement[];
  /** Conditions that must hold before a task runs or a transfer begins. */
  readonly workRequires: readonly WorkRequirement[];
  /** Commands that run before and after the actions of the resource. */
  readonly triggers: readonly Trigger[];
  readonly place: Place;
  /**
   * Set by the engine if the resource is up under an older definition, and says what has become of
   * its section. `taken` marks the other side: a section whose thing such a resource still has.
   */
  readonly older?: 'changed' | 'renamed' | 'removed' | 'disabled' | 'taken';
}

/**
 * A command that runs before or after an action, from a key such as `pre_start` or
 * `blocking_post_stop`.
 */
export interface Trigger {
  readonly action: TriggerAction;
  readonly moment: 'pre' | 'blocking_pre' | 'post' | 'blocking_post';
  /** The command and its arguments. It is run without a shell. */
  readonly command: readonly string[];
  /** Its key, if that is not made of the moment and the action. */
  readonly key?: string;
}

/**
 * Returns the programs that the triggers run. Those with an absolute path are returned in
 * `scripts`, the others in `programs`.
 */
export function triggerPrograms(triggers: readonly Trigger[]): {
  readonly scripts: readonly string[];
  readonly programs: readonly string[];
} {
  const all = triggers.flatMap(({command}) => command.slice(0, 1));
  return {
    scripts: all.filter((path) => path.startsWith('/')),
    programs: all.filter((path) => !path.startsWith('/')),
  };
}

/** One condition, and its position in the configuration file. */
export interface Requirement extends Condition {
  readonly place: Place;
}

/** A condition, and the action that it guards. For the key `run_requires`, the action is `run`. */
export interface WorkRequirement extends Requirement {
  readonly action: ConditionAction;
}

/** Default values of the properties that all resources have. */
export const baseDefaults = {
  optional: false,
  disabled: false,
  monitor: false,
  tags: [],
  subset: null,
  neutral: false,
  parallel: false,
  starts: true,
  encap: false,
  standby: false,
  restart: null,
  restartDelayMs: 0,
  requires: [],
  stopRequires: [],
  workRequires: [],
  triggers: [],
  settleMs: settleMsDefault,
} as const satisfies Partial<ResourceBase>;
