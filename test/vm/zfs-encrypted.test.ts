/** The guide to disaster recovery with ZFS and iSCSI, on the OpenZFS of Debian 13, encrypted. */

import {expect, test} from 'vitest';
import {checked} from '../cluster/harness/session.ts';
import {playMs, playOnMachines} from './harness/zfs-sites.ts';

const keyFile = '/etc/zfs/key';
const keyed = `-o encryption=on -o keyformat=raw -o keylocation=file://${keyFile} `;

test('an encrypted volume goes to the second site and back', {timeout: playMs}, async () => {
  expect(await playOnMachines('2.3', keyed)).toEqual(['aes-256-gcm', 'aes-256-gcm']);
  checked('The volume is encrypted at both sites.');
});
