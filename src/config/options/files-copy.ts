/**
 * Reads the section `[sync#i0]`. It sets the schedule for copying a service's configuration files
 * to the service's other nodes, and the commands to run before and after a transfer. `ha sync`
 * copies these files even without this section.
 */

import type {IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import {resourceKeyFate} from '../section/known-keys.ts';
import {triggerKeysOf} from '../section/action-keys.ts';
import type {Trigger} from '../declare/base.ts';
import {valuesOn} from '../declare/values.ts';
import {readSection, type SectionContext} from '../section/section.ts';
import {settingsOf, type Settings} from '../read/settings.ts';
import {triggersOf} from '../declare/read-base.ts';

export interface FilesCopy extends Settings<typeof filesCopyKeys> {
  /** Commands that run on the sending node before and after `ha sync nodes` and `ha sync drp`. */
  readonly triggers: readonly Trigger[];
}

export const filesCopyKeys = {
  schedule: key.schedule('When the active node automatically sends its files to the other nodes.', {
    otherwise: 'never',
    default: {entries: []},
    scoped: true,
  }),
  postsync: key.command(
    'A command that runs on each node whose files `ha sync` has changed. It may run for at ' +
      'most a minute.',
    {scoped: true},
  ),
  optional: key.boolean('This flag is shown in the status, and has no other effect.', {
    default: false,
    scoped: true,
  }),
  disable: key.boolean('With `yes`, the files are neither compared nor sent.', {
    default: false,
    field: 'disabled',
    scoped: true,
  }),
} as const;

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
  const {disabled, optional, schedule, postsync} = settingsOf(filesCopyKeys, values, node);
  const triggers = triggersOf(valuesOn(empty.name, values, node), actions);
  return {disabled, optional, schedule, triggers, postsync};
}
