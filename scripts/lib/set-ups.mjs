// The set-ups that `npm run play` plays. The table of the README is made from this list.

/** What the nodes are made of. */
const nodes = ['iproute2', 'nftables', 'tini', 'mount', 'e2fsprogs'];
/** Disks that lose their caches in a power cut. */
const disks = ['nbdkit', 'libnbd-bin', 'fuse3'];
const controllers = ['openipmi', 'ipmitool'];
const compiler = ['gcc', 'libc6-dev'];
const scsi = ['tgt', 'libiscsi-dev', ...compiler];
/** Their kernel is fetched and unpacked, not installed. */
const machines = [...nodes, 'qemu-system-x86', 'cpio', 'busybox-static', 'kmod', 'procps', 'curl'];

/**
 * `only`: a pattern of the titles of the tests to play, if not all of the files. Those without
 * `emulated` play on virtual machines.
 */
export const setUps = [
  {
    name: 'openha',
    title: 'OpenSVC with OpenHA',
    page: 'docs/migration-opensvc.md',
    real: 'multicast and disk heartbeats, ext3, fence agent',
    emulated: 'LVM, IPMI controller',
    files: ['test/documents/getting-started.test.ts', 'test/documents/openha.test.ts'],
    packages: [...nodes, ...controllers, 'fence-agents'],
  },
  {
    name: 'hast',
    title: 'HAST, CARP and devd',
    page: 'docs/migration.md#hast-with-carp',
    real: 'ZFS pool (zfs-fuse), ipmitool',
    emulated: 'FreeBSD, including HAST, CARP and devd, IPMI controller',
    files: ['test/documents/hast-carp.test.ts'],
    only: 'is adopted',
    packages: [...nodes, ...disks, ...controllers, ...compiler, 'zfs-fuse', 'curl'],
  },
  {
    name: '3par',
    title: 'HP 3PAR Remote Copy',
    page: 'docs/disaster-recovery.md#storage-arrays',
    real: 'ssh, LXC, ext4, SCSI reservations',
    emulated: 'storage arrays, LVM',
    files: ['test/documents/remote-copy.test.ts'],
    packages: [...nodes, ...scsi, 'sg3-utils', 'openssh-server', 'lxc', 'busybox-static'],
  },
  {
    name: 'clones',
    title: 'Symmetrix clones',
    page: 'docs/reference/types/sync.symclone.md',
    real: 'ext4, IP address',
    emulated: 'storage array, LVM',
    files: ['test/documents/clones.test.ts'],
    packages: nodes,
  },
  {
    name: 'zfs',
    title: 'ZFS replica served over iSCSI',
    page: 'docs/disaster-recovery.md#replicate-zfs-datasets',
    real: 'zfs-fuse, ssh, tgt, libiscsi',
    emulated: 'systemctl, zfs allow',
    files: ['test/cluster/zfs-iscsi.test.ts'],
    packages: [...nodes, ...disks, ...scsi, 'zfs-fuse', 'openssh-server'],
  },
  {
    name: 'openha-vm',
    title: 'OpenSVC with OpenHA, on real LVM',
    page: 'docs/migration-opensvc.md',
    real: 'shared disks and LVM',
    files: ['test/vm/openha.test.ts'],
    packages: [...machines, 'lvm2'],
  },
  {
    name: 'hast-vm',
    title: 'The Linux equivalent of HAST and CARP',
    page: 'docs/replicated-disks.md',
    real: 'DRBD, OpenZFS, ucarp and udev on Linux',
    files: ['test/vm/hast-twin.test.ts'],
    packages: [...machines, 'drbd-utils', 'ucarp', 'udev'],
  },
  {
    name: 'zfs-vm',
    title: 'Encrypted ZFS replica',
    page: 'docs/disaster-recovery.md#encryption',
    real: 'encrypted OpenZFS 2.3, ssh, LIO and open-iscsi',
    files: ['test/vm/zfs-encrypted.test.ts'],
    packages: [...machines, 'openssh-server', 'open-iscsi', 'udev'],
  },
];
