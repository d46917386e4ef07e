/** `ha check` names a claimed address that a cloud image adds by itself. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import {expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {guestAddresses} from '../../../src/base/os/linux/guest-addresses.ts';
import {foreignAddressFindings} from '../../../src/cli/config/foreign-addresses.ts';
import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import {accept, withDisk} from '../../config/support.ts';
import {naming} from '../../naming.ts';
import {Place} from '../cli.ts';

const address = '192.0.2.9';
const node = nodeName('node1');
const config = accept({
  'cluster.conf': withDisk,
  'web.conf':
    '[DEFAULT]\nnodes = node1 node2\n' +
    `[ip#1]\nipname = ${address}\nipdev = eth0\nprovider = aws\nmachine = eni-1\n`,
});
const code = 'HA_CONF_ADDRESS_FOREIGN';

test.each([
  ['/etc/netplan/50-cloud-init.yaml', `addresses:\n  - "${address}/24"\n`, true],
  ['/etc/network/interfaces.d/50-cloud-init', `    address ${address}/24\n`, true],
  ['/run/systemd/network/70-ens5.network.d/ec2net_alias.conf', `Address=${address}/32\n`, true],
  ['/etc/netplan/50-cloud-init.yaml', `# - ${address}/24\n- to: ${address}/32\n`, false],
  ['/etc/netplan/50-cloud-init.yaml', `- ${address}0/24\n`, false],
])('%s with %j is named: %s', async (file, text, isNamed) => {
  const {directory} = new Place();
  mkdirSync(dirname(directory + file), {recursive: true});
  writeFileSync(directory + file, text);
  const read = async () => ({up: [], configured: await guestAddresses(directory)});
  const found = await foreignAddressFindings(config, {node, view: null}, read);
  expect(found).toMatchObject(isNamed ? [{code, message: naming(file, address)}] : []);
});

test.each([
  [null, [code]],
  ['STOPPED', [code]],
  ['STARTING', []],
  ['STARTED', []],
])('an address that is up while the service is %s gives %j', async (state, codes) => {
  const services = [{name: 'web', instances: [{node, state}]}];
  const view = state === null ? null : ({services} as unknown as DaemonView);
  const read = () => Promise.resolve({up: [address], configured: []});
  const found = await foreignAddressFindings(config, {node, view}, read);
  expect(found.map((one) => one.code)).toEqual(codes);
});
