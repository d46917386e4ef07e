/** Finds the addresses that the agent of a cloud image configures on this host by itself. */

import {glob, readFile} from 'node:fs/promises';
import type {GuestAddress} from '../parts/network.ts';

const agents = [
  {
    files: [
      '/etc/netplan/*cloud-init*',
      '/etc/network/interfaces.d/*cloud-init*',
      '/etc/systemd/network/*cloud-init*.network',
      '/etc/NetworkManager/system-connections/cloud-init*',
    ],
    hint:
      "On AWS, set apply_full_imds_network_config: false for cloud-init's datasource Ec2. Then " +
      'remove the address from that file.',
  },
  {
    files: ['/run/systemd/network/*.d/ec2net_alias.conf'],
    hint: 'Configure the interface without amazon-ec2-net-utils, or move a route instead.',
  },
];

/** An address with a prefix, unless it is a comment or the destination of a route. */
const addressLine = /^\s*(?:-\s*|address\d*\s*[= ]\s*)["']?([\da-f.:]+)\/\d+/gim;

/** `root` is for tests. */
export async function guestAddresses(root = ''): Promise<readonly GuestAddress[]> {
  const found: GuestAddress[] = [];
  for (const {files, hint} of agents) {
    for await (const file of glob(files.map((one) => root + one))) {
      const text = await readFile(file, 'utf8').catch(() => '');
      for (const [, address = ''] of text.matchAll(addressLine)) found.push({address, file, hint});
    }
  }
  return found;
}
