/** What machines can have between them, as words for qemu. */

import {freezer} from '../../cluster/harness/freezer.ts';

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

interface Port {
  /** Of the run whose switch it is. Its sweep ends the machine. */
  readonly tag: string;
  readonly name: string;
  /** The last part of its addresses. */
  readonly number: number;
  readonly links: readonly number[];
}

/** The cables that `Network.plugMachine` has made. */
export function onSwitch(port: Port): Record<'devices' | 'setup' | 'enter', readonly string[]> {
  const {tag, name, number, links} = port;
  const {procsFile} = freezer(`${tag}-${name}`);
  const into = `echo $$ >${procsFile} && exec nsenter --net=/run/netns/${tag}-sw "$@"`;
  return {
    devices: links.flatMap((link) => [
      '-netdev',
      `tap,id=net${link},ifname=${name}.${link},script=no,downscript=no`,
      '-device',
      `virtio-net-pci,netdev=net${link},mac=52:54:00:00:0${link}:0${number}`,
    ]),
    setup: links.map(
      (link) =>
        `ip addr add 10.50.${link}.${number}/24 dev eth${link} && ip link set eth${link} up`,
    ),
    enter: ['sh', '-c', into, 'sh'],
  };
}

/** Both machines write to it, and neither keeps any of it in memory. */
export const sharedDisk = (file: string, number = 0): readonly string[] => [
  '-drive',
  `file=${file},format=raw,if=none,id=disk${number},cache=none,file.locking=off`,
  '-device',
  `virtio-blk-pci,drive=disk${number},share-rw=on`,
];
