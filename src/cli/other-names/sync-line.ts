/** OpenSVC's spellings of `ha sync VERB SVC`: `syncnodes`, `sync_nodes`. */

import {gluedSyncVerb} from '../../base/common/sync-verbs.ts';
import type {CommandSpec} from '../command-line/command-spec.ts';
import {findCommand} from '../command-table/commands.ts';

/**
 * Translates a word such as `syncnodes` to the `sync` command and its arguments. Returns null for
 * any other word.
 */
export function syncLine(
  word: string,
  rest: readonly string[],
): {readonly command: CommandSpec; readonly args: readonly string[]} | null {
  const verb = gluedSyncVerb(word);
  const command = findCommand('sync');
  return verb === null || command === undefined ? null : {command, args: [verb, ...rest]};
}
