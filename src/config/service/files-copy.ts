/**
 * Reads the section `[sync#i0]`. It sets the schedule for copying a service's configuration files
 * to the service's other nodes, and the commands to run before and after a transfer. `ha sync`
 * copies these files even without this section.
 */

import type {Schedule} from '../../base/common/schedule/types.ts';
import type {IniSection} from '../read/ini.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {resourceKeyFate} from '../read/known-keys.ts';
import {triggerKeysOf} from '../resources/action-keys.ts';
import {triggersOf, type Trigger} from '../resources/base.ts';
import {valuesOn} from '../resources/values.ts';
import {readSection, type SectionContext} from '../read/section.ts';

export interface FilesCopy {
  readonly disabled: boolean;
  readonly optional: boolean;
  /**
   * The times of the automatic copies. At these times, the node that runs the service offers its
   * configuration files to the other nodes.
   */
  readonly schedule: Schedule;
  /** Commands that run on the sending node before and after `ha sync nodes` and `ha sync drp`. */
  readonly triggers: readonly Trigger[];
  /**
   * The command that runs on this node after it has received files. It runs without a shell. Null
   * if there is none.
   */
  readonly postsync: readonly string[] | null;
}

export const filesCopyKeys = {
  schedule: {type: 'schedule', fallback: 'never', scoped: true},
  postsync: {type: 'command', fallback: '-', scoped: true},
  optional: {type: 'boolean', fallback: 'no', scoped: true},
  disable: {type: 'boolean', fallback: 'no', scoped: true},
} as const satisfies KeyTable;

const actions = ['sync_nodes', 'sync_drp'] as const;

/** Reads the section with the values that apply to `node`. */
export function readFilesCopy(
  section: IniSection | null,
  node: string,
  context: Omit<SectionContext, 'fate'>,
): FilesCopy {
  const empty = {file: '', line: 0, name: 'sync#i0', entries: []};
  const keys = {...filesCopyKeys, ...triggerKeysOf(actions)};
  const values = readSection(section ?? empty, keys, {...context, fate: resourceKeyFate});
  return {
    disabled: values.get('disable', node) ?? false,
    optional: values.get('optional', node) ?? false,
    schedule: values.get('schedule', node) ?? {entries: []},
    triggers: triggersOf(valuesOn(empty.name, values, node), actions),
    postsync: values.get('postsync', node),
  };
}
