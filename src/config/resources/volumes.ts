/** Finds the volumes whose data would stay behind when their service moves to another node. */

import {traitsOf} from '../../drivers/traits.ts';
import type {ResourceConfig} from '../../drivers/types.ts';
import type {ReadOptions} from '../declare/kind.ts';

/** Reports each such volume, and sets its field `staysBehind`. */
export function withVolumesChecked(
  resources: readonly ResourceConfig[],
  {nodes, report}: Pick<ReadOptions, 'nodes' | 'report'>,
): readonly ResourceConfig[] {
  return resources.map((volume) => {
    if (volume.type !== 'fs.volume' || volume.isLocal === true || volume.encap) return volume;
    const {rid, path, place} = volume;
    if (nodes.length < 2 || resources.some((one) => carries(one, path))) return volume;
    const message = `${rid} is stored in ${path}, and nothing carries its data to another node`;
    const hint =
      `Add an [fs#N] section with mnt = ${path}, replicate the data with [sync#N], or write ` +
      'shared = no if it is scratch data.';
    report('HA_CONF_VOLUME', place, message, hint);
    return {...volume, staysBehind: true};
  });
}

const isWithin = (path: string, folder: string): boolean =>
  `${path}/`.startsWith(`${folder.replace(/\/+$/, '')}/`);

/** True if the resource brings the data in `path` to the node on which the service starts. */
function carries(resource: ResourceConfig, path: string): boolean {
  if (resource.type === 'fs') return isWithin(path, resource.mountPoint);
  if (resource.type === 'fs.handover') return resource.copy.src.some((src) => isWithin(path, src));
  if (resource.type === 'app.ocf' && resource.agent === 'Filesystem') {
    const directory = resource.parameters.get('directory');
    return directory !== undefined && isWithin(path, directory);
  }
  const data = traitsOf(resource).dataOf?.(resource);
  return data !== undefined && isWithin(data, path);
}
