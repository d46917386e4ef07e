/**
 * Finds the misspelt keys and section names that a change would introduce. A *near miss* is an
 * unknown name for which the parser can suggest a known one, such as `chek` for `check`. It is only
 * a warning when files are loaded, so that active files always load. But the commands that change
 * the configuration refuse a new one, because an ignored key can remove a health check or a fence
 * device without notice.
 */

import {hasSuggestion} from '../read/nearest.ts';
import type {ConfigCode} from '../findings/codes.ts';
import type {Finding} from '../findings/place.ts';

const codes: readonly string[] = [
  'HA_CONF_UNKNOWN_KEY',
  'HA_CONF_UNKNOWN_SECTION',
  'HA_CONF_FENCE_PARAMETER',
  'HA_CONF_OCF_PARAMETER',
] satisfies readonly ConfigCode[];

export const nearMissRemedy =
  'A misspelt name has no effect, which can leave a service unprotected. Correct it, or add ' +
  '--yes if it is intended.';

const isNearMiss = ({code, hint}: Finding): boolean => codes.includes(code) && hasSuggestion(hint);

/**
 * Returns the near misses in `after` that `before` does not have, as errors. A near miss is not new
 * if only its line number has changed, or if its service was renamed. It is new if its file now
 * contains it more often than before.
 */
export function newNearMisses(
  before: readonly Finding[],
  after: readonly Finding[],
  renames: readonly {readonly from: string; readonly to: string}[] = [],
): readonly Finding[] {
  const nameOf = ({file, message}: Finding): string => {
    const service = file.replace(/\.(?:conf|env)$/, '');
    return `${renames.find(({from}) => from === service)?.to ?? service}\n${message}`;
  };
  const active = Map.groupBy(before.filter(isNearMiss), nameOf);
  return [...Map.groupBy(after.filter(isNearMiss), nameOf)].flatMap(([name, found]) => {
    const old = active.get(name) ?? [];
    if (found.length <= old.length) return [];
    const added = found.filter(({line}) => old.every((one) => one.line !== line));
    return added.map((one): Finding => ({...one, severity: 'error'}));
  });
}
