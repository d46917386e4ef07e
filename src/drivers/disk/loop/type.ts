/**
 * `[disk#N]` with `type = loop` (`[loop#N]` in older files): a file that is used as a block device.
 */

import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {key} from '../../../config/read/key.ts';

const keys = {
  file: key.path('The backing file. It must be on storage that the other node can read.', {
    required: '/srv/images/data.img',
    scoped: true,
    agree: true,
  }),
};

export type LoopResource = Resource<'disk.loop', typeof keys>;

export const loopKind: ResourceKind<LoopResource> = defineType({
  type: 'disk.loop',
  olderSections: ['loop'],
  holdsData: true,
  keys,
  mayStandBy: () => true,
  needs: () => ({programs: ['losetup']}),
});
