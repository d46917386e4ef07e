/** Tells in `ha check` what `parents` means for each service that does not choose. */

import {configCodes} from '../../config/findings/codes.ts';
import type {Finding} from '../../config/findings/place.ts';
import {unwrittenText} from '../../config/options/placement.ts';
import type {ClusterConfig} from '../../config/types.ts';

const code = 'HA_CONF_PARENTS_DOWN';
const unknownText =
  'parents_down is not set. It defaults to keep, or to stop if release 0.3 has run the ' +
  'service. To see which applies, run this command as a user who can read the saved state';

/** `state` is the state directory, which knows the past also while no daemon runs. */
export async function parentsNotes(
  {services}: ClusterConfig,
  state: string,
): Promise<readonly Finding[]> {
  const open = services.filter(
    ({placement, parentsDown}) => placement.parents.length > 0 && parentsDown === undefined,
  );
  if (open.length === 0) return [];
  const {servicesOf03} = await import('../../daemon/saved-state/of-release-03.ts');
  const marked = await servicesOf03(state);
  const {severity, remedy: hint} = configCodes[code];
  return open.map(({name, place}) => {
    const meaning = marked === null ? unknownText : unwrittenText(marked.has(name));
    return {severity, code, message: `${name} has a parent; ${meaning}`, hint, ...place};
  });
}
