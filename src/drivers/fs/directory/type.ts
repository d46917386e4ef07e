/** `[fs#N]` with `type = directory`: a folder that must exist, with its owner and mode. */

import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import {ownerKeys, ownerPrograms, readOwner, type Owner} from '../config/owner.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface DirectoryResource extends ResourceBase, Owner {
  readonly type: 'fs.directory';
  /** The absolute path of the folder, without a trailing slash. */
  readonly path: string;
}

const directoryKeys = {
  type: {type: 'choice', choices: ['directory', 'dir'], fallback: '-'},
  path: {type: 'path', fallback: '-', scoped: true},
  ...ownerKeys,
} as const satisfies KeyTable;

export const directoryKind = defineKind<DirectoryResource, typeof directoryKeys>({
  type: 'fs.directory',
  sections: [{section: 'fs', types: ['directory', 'dir']}],
  holdsData: false,
  keys: directoryKeys,
  read: readDirectory,
  faultInside: () => null,
  needs: (resource) => ({programs: ['mkdir', ...ownerPrograms(resource)]}),
  digest: ({path}) => [path],
});

function readDirectory(
  values: Values<typeof directoryKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<DirectoryResource> | null {
  const path = values.get('path');
  if (path === null) {
    reportMissing(values, 'path', '/srv/data/spool', options);
    return null;
  }
  const owner = readOwner(values, options);
  if (owner === null) return null;
  const resource: DirectoryResource = {
    ...base,
    type: 'fs.directory',
    path: path.replace(/\/+$/, ''),
    ...owner,
  };
  // Using the path as the start order makes this folder start after the file system that contains
  // it, because a parent path sorts first.
  return {resource, startOrder: resource.path, stopOrder: null};
}
