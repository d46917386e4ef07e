/** The manual against what the servers of disks can do. */

import {describe, expect, test} from 'vitest';
import {iscsiServers, type IscsiShare} from '../../src/drivers/share/iscsi/type.ts';
import {servers} from '../../src/drivers/share/iscsi/servers.ts';
import {page} from './pages.ts';

describe('the page of iSCSI', () => {
  test('has each server of disks, and how it knows its clients and addresses', () => {
    const plain = {
      device: '/dev/zvol/tank/lun0',
      lun: 1,
      identity: {naa: `6001405${'1'.padEnd(25, '0')}`, serial: '1', vendor: 'HA', product: 'V'},
      clients: ['iqn.1998-01.com.vmware:vh0'],
      portals: [],
      chap: null,
    } as Partial<IscsiShare> as IscsiShare;
    const seen = {targets: [], groups: new Map()};
    const can = (name: (typeof iscsiServers)[number], changes: Partial<IscsiShare>): boolean =>
      servers[name].lacks({...plain, ...changes}, seen) === null;
    const {text} = page('docs/reference/types/share.iscsi.md');
    for (const name of iscsiServers) {
      const [, clients = '', portals = '', secret = ''] =
        text.split(`\n| \`${name}\` |`)[1]?.split('|') ?? [];
      const chap = {user: 'web', file: '/etc/ha/chap'};
      expect([name, can(name, {}), clients.includes('address'), portals.trim() !== 'no']).toEqual([
        name,
        true,
        can(name, {clients: ['192.0.2.1']}),
        can(name, {portals: ['san0']}),
      ]);
      expect([name, secret.trim().startsWith('yes')]).toEqual([name, can(name, {chap})]);
    }
  });
});
