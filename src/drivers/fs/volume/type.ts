/**
 * OpenSVC's `[volume#N]`: a folder for container data. OpenSVC takes the space from a storage pool.
 * In ha, the folder is on a local disk of each node, or on a file system of the service.
 */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {volumeName, volumePath} from '../../../config/language/exposed.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import {defineKind} from '../../../config/resources/kind.ts';
import {isMode, ownerKeys, ownerPrograms, type Owner} from '../config/owner.ts';

export interface VolumeResource extends ResourceBase, Owner {
  readonly type: 'fs.volume';
  /** The name by which the key `volume_mounts` of a container refers to this volume. */
  readonly name: string;
  /** The absolute path of the folder, without a trailing slash. */
  readonly path: string;
  /**
   * The subfolders of `path` that are created when the resource starts. They get the same owner and
   * mode as `path`.
   */
  readonly folders: readonly string[];
}

const note = {type: 'text', fallback: '-', scoped: true, fate: 'unused'} as const;

const volumeKeys = {
  name: {type: 'name', fallback: '`SERVICE-vol-N`', scoped: true, ownOnly: true},
  path: {type: 'path', fallback: '`/srv/NAME.root.vol.CLUSTER`', scoped: true, ownOnly: true},
  directories: {type: 'text', fallback: '-', scoped: true},
  user: ownerKeys.user,
  group: ownerKeys.group,
  // The folder's mode comes from `dirperm`, not `perm`. In OpenSVC, a volume's `perm` is for files.
  dirperm: ownerKeys.perm,
  access: note,
  configs: note,
  format: note,
  install: note,
  perm: note,
  pool: note,
  secrets: note,
  signal: note,
  size: note,
  type: note,
} as const satisfies KeyTable;

export const volumeKind = defineKind<VolumeResource, typeof volumeKeys>({
  type: 'fs.volume',
  sections: [{section: 'volume', types: 'any'}],
  holdsData: true,
  keys: volumeKeys,
  read(values, base, options) {
    const mode = values.get('dirperm');
    const hasMode = isMode(
      {key: 'dirperm', mode, place: values.placeOf('dirperm')},
      options.report,
    );
    const name = values.get('name') ?? volumeName(options.service, values.name);
    const path = values.get('path') ?? volumePath(name, options.cluster);
    const folders = (values.get('directories') ?? '').split(/\s+/).filter((one) => one !== '');
    const odd = folders.find((one) => one.split('/').includes('..'));
    if (odd !== undefined) {
      const found = `but one is ${quote(odd)}`;
      const message = `a path in the key "directories" must not contain "..", ${found}`;
      options.report('HA_CONF_BAD_VALUE', values.placeOf('directories'), message);
    }
    if (!hasMode || odd !== undefined) return null;
    const resource: VolumeResource = {
      ...base,
      user: values.get('user'),
      group: values.get('group'),
      mode,
      type: 'fs.volume',
      name,
      path: path.replace(/\/+$/, ''),
      folders: folders.map((one) => one.replace(/^\/+|\/+$/g, '')),
    };
    // The volume starts after the file system that contains its folder.
    return {resource, startOrder: resource.path, stopOrder: null};
  },
  needs: (resource) => ({programs: ['mkdir', 'find', ...ownerPrograms(resource)]}),
  digest: ({path}) => [path],
});
