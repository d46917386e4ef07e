/** What two machines can have between them, as words for qemu. */

export type Name = 'node1' | 'node2';

/** A cable of two sockets in the folder of the test: nothing else is on it. */
export function cable(folder: string, name: Name): Record<'devices' | 'setup', readonly string[]> {
  const other = name === 'node1' ? 'node2' : 'node1';
  const ends = [
    `local.type=unix,local.path=${folder}/${name}.net`,
    `remote.type=unix,remote.path=${folder}/${other}.net`,
  ];
  const card = `virtio-net-pci,netdev=net,mac=52:54:00:00:00:0${name.at(-1)}`;
  return {
    devices: ['-netdev', `dgram,id=net,${ends.join(',')}`, '-device', card],
    setup: [`ip addr add 10.0.9.${name.at(-1)}/24 dev eth0 && ip link set eth0 up`],
  };
}

/** Both machines write to it, and neither keeps any of it in memory. */
export const sharedDisk = (file: string): readonly string[] => [
  '-drive',
  `file=${file},format=raw,if=none,id=disk,cache=none,file.locking=off`,
  '-device',
  'virtio-blk-pci,drive=disk,share-rw=on',
];
