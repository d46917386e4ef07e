/** Says in `ha check` what happens to each child whose file does not set `parents_down`. */

import {configCodes} from '../findings/codes.ts';
import type {Finding} from '../findings/place.ts';
import {unwrittenText} from '../options/placement.ts';
import type {ClusterConfig} from '../types.ts';

const code = 'HA_CONF_PARENTS_DOWN';

export function parentsNotes({services}: ClusterConfig): readonly Finding[] {
  const {severity, remedy: hint} = configCodes[code];
  return services
    .filter(({placement, parentsDown}) => placement.parents.length > 0 && parentsDown === undefined)
    .map(({name, place}) => {
      return {severity, code, message: `${name} has a parent; ${unwrittenText}`, hint, ...place};
    });
}
