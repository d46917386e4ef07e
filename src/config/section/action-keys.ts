/**
 * The keys that attach a command (`pre_start`) or a condition (`start_requires`) to an action of a
 * resource.
 *
 * OpenSVC accepts all of these keys in every resource, so ha reads and checks all of them too. If
 * the resource does not support the action, a note is reported for the key.
 */

import type {KeySpec} from '../read/key-spec.ts';

/**
 * The actions of OpenSVC 1.x and 2.x that can have commands before and after them, such as
 * `pre_start`.
 */
export const triggerActions = [
  'provision',
  'unprovision',
  'start',
  'startstandby',
  'stop',
  'run',
  'sync_nodes',
  'sync_drp',
  'sync_resync',
  'sync_update',
  'sync_restore',
] as const;

/**
 * The actions that can have conditions, such as `start_requires`. Only OpenSVC 3 has the action
 * `sync`.
 */
export const conditionActions = [
  'provision',
  'unprovision',
  'start',
  'stop',
  'run',
  'sync',
  'sync_nodes',
  'sync_drp',
  'sync_update',
  'sync_break',
  'sync_resync',
] as const;

export const moments = ['pre', 'post', 'blocking_pre', 'blocking_post'] as const;

export type TriggerAction = (typeof triggerActions)[number];
export type ConditionAction = (typeof conditionActions)[number];
/** An action that a resource may support. */
export type ActionName = TriggerAction | ConditionAction;

type TriggerName = `${(typeof moments)[number]}_${TriggerAction}`;
type ConditionName = `${ConditionAction}_requires`;
type CommandSpec = KeySpec & {readonly type: 'command'};
type RequiresSpec = KeySpec & {readonly type: 'requires'};

export type ActionKeys = Readonly<
  Record<TriggerName, CommandSpec> & Record<ConditionName, RequiresSpec>
>;

const actionPattern = /^(?:blocking_)?(?:pre|post)_|_requires$/;

/**
 * True for a key such as `pre_start` or `start_requires`. There are so many of these keys that
 * error messages omit them when they list the valid keys.
 */
export function isActionKey(key: string): boolean {
  return actionPattern.test(key);
}

/** The actions of nearly every resource. */
export const plainActions: readonly ActionName[] = ['start', 'stop'];
/** The actions of the copy group of a storage array. */
export const arrayActions: readonly ActionName[] = [
  ...plainActions,
  'sync',
  'sync_nodes',
  'sync_drp',
  'sync_update',
  'sync_resync',
  'sync_break',
];
/**
 * The actions of a whole service that can have commands before and after them. OpenSVC's
 * `provision` is not among them, because ha does not create storage.
 */
export const serviceActions: readonly TriggerAction[] = [
  'start',
  'stop',
  'run',
  'sync_nodes',
  'sync_drp',
  'sync_resync',
  'sync_update',
  'sync_restore',
];

/**
 * Returns the keys for commands before and after the given actions, such as `pre_start` and
 * `post_start`.
 */
export function triggerKeysOf(actions: readonly TriggerAction[]): Pick<ActionKeys, TriggerName> {
  const key = {type: 'command', scoped: true};
  const names = actions.flatMap((action) => moments.map((moment) => `${moment}_${action}`));
  return Object.fromEntries(names.map((name) => [name, key])) as Pick<ActionKeys, TriggerName>;
}

/** Keys of `[DEFAULT]` for commands before and after the actions of the whole service. */
export const serviceTriggerKeys = triggerKeysOf(serviceActions);

/**
 * Returns the trigger and condition keys of every action, such as `pre_start` and `start_requires`.
 * `actions` lists the actions that the resource supports; the keys of the others are marked
 * `unused`.
 */
export function actionKeysOf(actions: readonly ActionName[]): ActionKeys {
  const fateOf = (action: ActionName): Pick<KeySpec, 'fate'> =>
    actions.includes(action) ? {} : {fate: 'unused'};
  const common = {scoped: true, ownOnly: true} as const;
  const triggers = triggerActions.flatMap((action) =>
    moments.map((moment) => [
      `${moment}_${action}`,
      {type: 'command', ...common, ...fateOf(action)},
    ]),
  );
  const conditions = conditionActions.map((action) => [
    `${action}_requires`,
    {type: 'requires', ...common, ...fateOf(action)},
  ]);
  return Object.fromEntries([...triggers, ...conditions]) as ActionKeys;
}
