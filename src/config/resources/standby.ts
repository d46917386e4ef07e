/**
 * Checks resources with `standby = yes`, which stay up on nodes where their service does not run.
 * There are two rules:
 * - A standby resource must be safe to run on two nodes at once. Storage is, if each node has its
 *   own. The file must show a sign of that, and the nodes measure it (layers/own-storage.ts).
 * - The service needs at least one non-standby resource, to show which node is active.
 */

import {kindOf, type ResourceConfig} from '../../drivers/types.ts';
import {isStorage, judgeStandby, type StandbyAround} from '../../drivers/disk/config/own-disks.ts';

/** Returns the resources, with `isCompared` on the storage that the nodes must compare. */
export function withStandbyChecked(
  resources: readonly ResourceConfig[],
  around: StandbyAround,
): readonly ResourceConfig[] {
  const checked = resources.map((resource) => {
    if (resource.part === 'instance') return resource;
    if (!resource.standby || kindOf(resource).mayStandBy(resource)) return resource;
    const verdict = isStorage(resource)
      ? judgeStandby(resource, resources, around)
      : {hint: 'Remove "standby" from this section.'};
    if (verdict === 'own') return resource;
    if (verdict === 'compared') return {...resource, isCompared: true as const};
    const kind = 'fsType' in resource ? `fs (${resource.fsType})` : resource.type;
    const message =
      `${resource.rid} can not be a standby resource: it would run on all nodes, ` +
      `but a resource of type ${kind} must not be up on two nodes at once`;
    around.report('HA_CONF_STANDBY', resource.place, message, verdict.hint);
    return resource;
  });
  reportOnlyStandby(resources, around);
  return checked;
}

function reportOnlyStandby(
  resources: readonly ResourceConfig[],
  {refused, report}: StandbyAround,
): void {
  const telling = resources.filter(({standby, neutral}) => !standby && !neutral);
  const [first] = resources.filter(({standby}) => standby);
  if (first === undefined || telling.length > 0 || refused.length > 0) return;
  const message =
    `${first.rid} has standby = yes, but the service needs at least one resource ` +
    'without this setting';
  const hint =
    'Standby resources run on all nodes, so they do not tell ha where the service is active. ' +
    'Remove "standby" from one resource.';
  report('HA_CONF_STANDBY', first.place, message, hint);
}
