/**
 * The guide to disaster recovery with ZFS and iSCSI on real kernels: a volume of OpenZFS, served by
 * LIO to a third machine with open-iscsi.
 */

import {fileURLToPath} from 'node:url';
import {expect} from 'vitest';
import {showTyped, unseen} from '../../cluster/harness/session.ts';
import {initiatorOf, iqn, playSites, type Hosts} from '../../cluster/kit/zfs-sites.ts';
import {prepareImage} from './image.ts';
import {buildMs, openZfs, type Version} from './openzfs.ts';
import {withMachines, type OperatedMachine} from './operated.ts';

const program = fileURLToPath(new URL('../guest/iscsi-numbers.sh', import.meta.url));
export const playMs = buildMs + 40 * 60_000;

const server = [
  'modprobe -a configfs target_core_mod && mount -t configfs configfs /sys/kernel/config',
  'if [ ! -e /etc/zfs/zpool.cache ]; then',
  '  rm -rf /etc/ssh /etc/hostid; mkdir -p /etc/ssh /etc/zfs; zgenhostid',
  "  ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key",
  // The default exchange of keys takes many seconds here.
  "  printf 'PermitRootLogin no\\nKexAlgorithms curve25519-sha256\\n' >/etc/ssh/sshd_config",
  '  printf %032d 7 >/etc/zfs/key',
  // As the unit zfs-import-cache does.
  'else zpool import -c /etc/zfs/zpool.cache -aN; fi',
  'mkdir -p /run/sshd && /usr/sbin/sshd',
];

const client = [
  'modprobe -a iscsi_tcp sd_mod',
  'echo InitiatorName=iqn.1998-01.com.vmware:esx >/etc/iscsi/initiatorname.iscsi',
  'echo node.session.initial_login_retry_max = 1 >/etc/iscsi/iscsid.conf && iscsid',
];

const hostsOn = (machine: OperatedMachine): Hosts => ({
  async ask({name, number}, word, site) {
    const host = site ?? {name};
    const line = `sh '${program}' 10.50.0.${number} ${iqn} ${initiatorOf(host)} ${word}`;
    const {code, stdout, stderr} = await unseen(() => machine.attempt(line));
    showTyped(`esx-${host.name}`, `iscsi-numbers ${name} ${word}`, stdout + stderr, code);
    if (code === 0) return stdout.split('\n').slice(0, -1);
    expect(stderr).toContain('Could not login');
    return null;
  },
});

/** `options`: those of the dataset. Returns the encryption of the volume at both sites. */
export async function playOnMachines(version: Version, options = ''): Promise<readonly string[]> {
  const found: string[] = [];
  const image = await prepareImage();
  const boot = [...(await openZfs(image, version)), ...server];
  const machines = {ss1: boot, ss2: boot, esx: client};
  const disk = {
    makePool: 'zpool create -m none sp1 /dev/vda',
    make: `zfs create ${options}sp1/iscsi\nzfs create -s -V 8M sp1/iscsi/lun0`,
    sections: '[share#1]\ntype = iscsi\nserver = lio\ndev = /dev/zvol/sp1/iscsi/lun0',
  };
  await withMachines({image, machines, links: 1, sharedDisks: 0, ownDisks: 1}, async (all) => {
    const [ss1, ss2, esx] = all as [OperatedMachine, OperatedMachine, OperatedMachine];
    await playSites({ss1, ss2, hosts: hostsOn(esx), disk, leadMs: 150_000});
    for (const one of [ss1, ss2]) {
      found.push((await one.type('zfs get -H -o value encryption sp1/iscsi/lun0')).trim());
    }
  });
  return found;
}
