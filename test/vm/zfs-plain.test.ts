/** The guide to disaster recovery with ZFS and iSCSI, on the OpenZFS of Debian 12. */

import {expect, test} from 'vitest';
import {playMs, playOnMachines} from './harness/zfs-sites.ts';

test('a volume goes to the second site and back', {timeout: playMs}, async () => {
  expect(await playOnMachines('2.1')).toEqual(['off', 'off']);
});
