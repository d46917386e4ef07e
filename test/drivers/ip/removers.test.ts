/** Which manager of the network would remove an address, from the files that each one keeps. */

import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {addressRemover} from '../../../src/base/os/linux/address-removers.ts';

const file = '/run/systemd/network/10-lan.network';
const networkd = {'/run/systemd/netif/links/2': `ADMIN_STATE=configured\nNETWORK_FILE=${file}\n`};
const dropIn = '/etc/systemd/network/10-lan.network.d/keep.conf';
const keep = (value: string): string => `[Network]\nKeepConfiguration=${value}\n`;
const state = '/run/NetworkManager/devices/2';

test.for<[string, Record<string, string>, string | undefined]>([
  ['unmanaged', {'/run/systemd/netif/links/2': 'ADMIN_STATE=unmanaged\n'}, undefined],
  ['without the setting', {...networkd, [file]: '[Network]\n'}, 'systemd-networkd'],
  ['kept for DHCP only', {...networkd, [file]: keep('dhcp')}, 'systemd-networkd'],
  ['kept', {...networkd, [file]: keep('yes')}, undefined],
  ['kept by a drop-in', {...networkd, [file]: keep('no'), [dropIn]: keep('static')}, undefined],
  ['of NetworkManager', {[state]: '[device]\nmanaged=true\n'}, 'NetworkManager'],
  ['that NetworkManager leaves alone', {[state]: '[device]\nmanaged=false\n'}, undefined],
])('an interface %s', async ([, files, manager]) => {
  const root = mkdtempSync(join(tmpdir(), 'ha-removers-'));
  onTestFinished(() => rmSync(root, {recursive: true}));
  for (const [path, text] of Object.entries({...files, '/sys/class/net/eth0/ifindex': '2\n'})) {
    mkdirSync(dirname(root + path), {recursive: true});
    writeFileSync(root + path, text);
  }
  expect((await addressRemover('eth0', root))?.manager).toBe(manager);
});
