/**
 * OpenSVC's `[volume#N]`: a folder for container data. OpenSVC takes the space from a storage pool.
 * In ha, the folder is on a local disk of each node, or on a file system of the service.
 */

import {quote} from '../../../config/findings/findings.ts';
import {volumeName, volumePath} from '../../../config/language/exposed.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import {defineType, type ResourceKind} from '../../../config/declare/kind.ts';
import {isMode, ownerKeys, ownerPrograms, type Owner} from '../../../config/declare/owner.ts';
import {key} from '../../../config/read/key.ts';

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
  /** Set by `shared = no`, with which the user accepts that each node has its own data. */
  readonly isLocal?: true;
  /** Set if the volume is not local, and no resource of the service carries it to other nodes. */
  readonly staysBehind?: true;
}

const note = {type: 'text', scoped: true, fate: 'unused'} as const;

const own = {scoped: true, ownOnly: true} as const;

const keys = {
  name: key.name('The name by which `volume_mounts` refers to the volume.', {
    ...own,
    otherwise: '`SERVICE-vol-N`',
  }),
  path: key.path("The volume's directory. A start creates it if it does not exist.", {
    ...own,
    otherwise: '`/srv/NAME.root.vol.CLUSTER`',
    agree: true,
  }),
  directories: key.text(
    'Subdirectories that a start creates in the volume, with the same owner and mode.',
    {scoped: true},
  ),
  user: ownerKeys.user,
  group: ownerKeys.group,
  // The folder's mode comes from `dirperm`, not `perm`. In OpenSVC, a volume's `perm` is for files.
  dirperm: ownerKeys.perm,
  shared: key.boolean(
    'If `no`, the volume is scratch space that each node has for itself, so the service may ' +
      'move without its data.',
    {...own, default: true},
  ),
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
};

export const volumeKind: ResourceKind<VolumeResource> = defineType({
  type: 'fs.volume',
  sections: [{section: 'volume', types: 'any'}],
  holdsData: true,
  inClone: () => true,
  keys,
  read({user, group, mode, shared, ...written}, {values, service, cluster, refuse}) {
    const hasMode = isMode('dirperm', mode, refuse);
    const name = written.name ?? volumeName(service, values.name);
    const path = (written.path ?? volumePath(name, cluster)).replace(/\/+$/, '');
    const words = (written.directories ?? '').split(/\s+/).filter((one) => one !== '');
    const odd = words.find((one) => one.split('/').includes('..'));
    if (odd !== undefined) {
      const found = `but one is ${quote(odd)}`;
      const message = `a path in the key "directories" must not contain "..", ${found}`;
      return refuse('directories', {message});
    }
    if (!hasMode) return null;
    const folders = words.map((one) => one.replace(/^\/+|\/+$/g, ''));
    const local = !shared && {isLocal: true as const};
    // The volume starts after the file system that contains its folder.
    return {user, group, mode, type: 'fs.volume', name, path, folders, ...local, startOrder: path};
  },
  needs: (resource) => ({programs: ['mkdir', 'find', ...ownerPrograms(resource)]}),
});
