/** Whether a manager of the network would remove the addresses that ha adds to an interface. */

import {readdir, readFile} from 'node:fs/promises';
import {basename} from 'node:path';
import {loadSocketCalls} from '../libc-socket.ts';
import type {AddressRemover} from '../parts/network.ts';

/** An earlier folder hides a drop-in of the same name in a later one. */
const networkFolders = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'];
const keeping = /^(?:static|yes|y|true|t|on|1)$/;

const textOf = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');

/** Both managers keep a file for each interface that they know. `root` is for tests. */
export async function addressRemover(device: string, root = ''): Promise<AddressRemover | null> {
  const index = (await textOf(`${root}/sys/class/net/${device}/ifindex`)).trim();
  // /sys and /run may be those of another network namespace.
  const calls = root === '' ? await loadSocketCalls().catch(() => null) : null;
  if (index === '' || (calls !== null && calls.indexOf(device) !== Number(index))) return null;
  const link = await textOf(`${root}/run/systemd/netif/links/${index}`);
  const file = /^NETWORK_FILE=(.+)$/m.exec(link)?.[1];
  if (file !== undefined && !(await keepsForeign(root, file))) {
    const dropIn = `/etc/systemd/network/${basename(file)}.d/ha.conf`;
    const hint = `Write [Network] and KeepConfiguration=static into ${dropIn}.`;
    return {manager: 'systemd-networkd', hint};
  }
  const state = await textOf(`${root}/run/NetworkManager/devices/${index}`);
  if (!/^managed=true$/m.test(state)) return null;
  const hint =
    `Only an unmanaged interface is safe from that: unmanaged-devices=interface-name:${device} ` +
    'in [keyfile] of NetworkManager.conf. Otherwise set ignore-carrier=* in [main], and avoid ' +
    '"nmcli device reapply" and "nmcli connection up" on the active node.';
  return {manager: 'NetworkManager', hint};
}

/** The last value counts. CriticalConnection is the older name, which netplan writes. */
async function keepsForeign(root: string, file: string): Promise<boolean> {
  const dropIns = new Map<string, string>();
  for (const top of networkFolders.toReversed()) {
    const folder = `${root}${top}/systemd/network/${basename(file)}.d`;
    for (const name of await readdir(folder).catch(() => [])) {
      if (name.endsWith('.conf')) dropIns.set(name, `${folder}/${name}`);
    }
  }
  const paths = [root + file, ...[...dropIns.keys()].sort().map((name) => dropIns.get(name)!)];
  const text = (await Promise.all(paths.map(textOf))).join('\n');
  const values = [...text.matchAll(/^\s*(?:KeepConfiguration|CriticalConnection) *= *(\S*)/gm)];
  return keeping.test(values.at(-1)?.[1] ?? '');
}
