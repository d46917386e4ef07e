/** Makes the two resources of a promotable section: see base/common/roles.ts. */

import {primaryRid} from '../../base/common/roles.ts';
import {kindOf, type ResourceConfig} from '../../drivers/types.ts';
import type {Report} from '../findings/findings.ts';

export function withPrimaries(
  resources: readonly ResourceConfig[],
  report: Report,
): readonly ResourceConfig[] {
  return resources.flatMap((resource): readonly ResourceConfig[] => {
    if (kindOf(resource).isPromotable?.(resource) !== true) return [resource];
    const fault = faultOf(resource, resources);
    if (fault !== null) {
      const message = `${resource.rid} has a primary and standbys, so ${fault[0]}`;
      report('HA_CONF_STANDBY', resource.place, message, fault[1]);
    }
    // The user's commands and conditions belong to the start and the stop of the instance.
    const {readyCommand: _command, ...settings} = resource;
    const bare = {triggers: [], requires: [], stopRequires: [], parallel: false};
    return [
      {...resource, part: 'instance', standby: true},
      {...settings, ...bare, rid: primaryRid(resource.rid), part: 'primary', standby: false},
    ];
  });
}

function faultOf(
  {rid, encap, optional, neutral}: ResourceConfig,
  resources: readonly ResourceConfig[],
): readonly [string, string] | null {
  if (encap) return ['it can not run inside a container', 'Remove "encap".'];
  if (neutral) return ['ha must probe and promote it', 'Remove the tags noaction and nostatus.'];
  if (optional) return ['it can not be optional', 'Write optional = no in its section.'];
  const name = primaryRid(rid);
  const isTaken = resources.some((one) => one.rid === name);
  return isTaken ? [`it needs the name ${name}`, `Rename the section [${name}].`] : null;
}
