/** `[fs#N]` with `type = directory`: a folder that must exist, with its owner and mode. */

import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {ownerKeys, ownerPrograms, isMode} from '../../../config/declare/owner.ts';
import {key} from '../../../config/read/key.ts';

const keys = {
  path: key.path('The directory. A start creates it if it does not exist.', {
    required: '/srv/data/spool',
    scoped: true,
    agree: true,
  }),
  ...ownerKeys,
};

export type DirectoryResource = Resource<'fs.directory', typeof keys>;

export const directoryKind: ResourceKind<DirectoryResource> = defineType({
  type: 'fs.directory',
  sections: [{section: 'fs', types: ['directory', 'dir']}],
  holdsData: false,
  inClone: () => true,
  keys,
  read(settings, {refuse}) {
    const path = settings.path.replace(/\/+$/, '');
    // A parent path sorts first, so the folder starts after the file system that contains it.
    return isMode('perm', settings.mode, refuse) ? {...settings, path, startOrder: path} : null;
  },
  faultInside: () => null,
  needs: (resource) => ({programs: ['mkdir', ...ownerPrograms(resource)]}),
});
