/**
 * Two machines with real OpenZFS: node1 has Debian's, and node2 the newer one of its backports.
 * They have one disk in common, a pool `tank` each, and a cable on which one key opens ssh.
 */

import {mkdtemp, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {must} from '../../cluster/harness/command.ts';
import {DrivenMachine} from './driven.ts';
import {prepareImage, type Image} from './image.ts';
import {openZfs} from './openzfs.ts';
import {cable, sharedDisk, type Name} from './between.ts';

const sshWrapper = fileURLToPath(new URL('../guest/ssh.sh', import.meta.url));
export const commonDisk = '/dev/vda';
/** Pools get only the features that both versions have. */
export const createPool = 'zpool create -f -m none -o compatibility=openzfs-2.1-linux';

const iscsi = [
  'modprobe -a configfs target_core_mod iscsi_tcp sd_mod',
  'mount -t configfs configfs /sys/kernel/config',
];

const ssh = (key: string): readonly string[] => [
  "printf '10.0.9.%s node%s\\n' 1 1 2 2 >/etc/hosts",
  // bash would read the profile of the host's root for each command.
  "sed -i '/^root:/s,[^:]*$,/bin/sh,' /etc/passwd",
  'mkdir -p /run/sshd /root/.ssh && mount -t tmpfs -o mode=700 keys /root/.ssh',
  'mount -t tmpfs -o mode=755 keys /etc/ssh',
  `cp ${key} /root/.ssh/id_ed25519 && install -m 644 ${key}.pub /run/authorized_keys`,
  `echo "node1,node2 $(cat ${key}.pub)" >/root/.ssh/known_hosts`,
  'echo AuthorizedKeysFile /run/authorized_keys >/etc/ssh/sshd_config',
  `/usr/sbin/sshd -h ${key} -o KexAlgorithms=curve25519-sha256`,
  `install '${sshWrapper}' /usr/local/bin/ssh`,
];

async function boot(image: Image, folder: string, name: Name): Promise<DrivenMachine> {
  const wire = cable(folder, name);
  const setup = [
    ...wire.setup,
    ...(await openZfs(image, name === 'node1' ? '2.1' : '2.3')),
    ...iscsi,
    ...ssh(join(folder, 'key')),
    `zgenhostid -f 0000000${name.at(-1)} && printf %032d 7 >/run/key`,
    `truncate -s 256M /run/tank.disk && ${createPool} tank /run/tank.disk`,
  ];
  const devices = [...wire.devices, ...sharedDisk(join(folder, 'disk'))];
  return DrivenMachine.boot(image, {name, folder, disks: 0, setup, devices});
}

export interface ZfsPair extends Record<Name, DrivenMachine> {
  /** Boots a machine that is off. Only the common disk has kept its content. */
  boot(name: Name): Promise<void>;
  close(): Promise<void>;
}

export async function bootZfsPair(): Promise<ZfsPair> {
  const image = await prepareImage();
  const folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', join(folder, 'key')]);
  await writeFile(join(folder, 'disk'), new Uint8Array(128 * 1_048_576));
  const boots = [boot(image, folder, 'node1'), boot(image, folder, 'node2')];
  const close = async (): Promise<void> => {
    await Promise.allSettled(boots.map(async (one) => (await one).kill()));
    await rm(folder, {recursive: true, force: true});
  };
  const [node1, node2] = await Promise.all(boots).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  const pair: ZfsPair = {
    node1: node1!,
    node2: node2!,
    async boot(name) {
      const booting = boot(image, folder, name);
      boots.push(booting);
      pair[name] = await booting;
    },
    close,
  };
  return pair;
}
