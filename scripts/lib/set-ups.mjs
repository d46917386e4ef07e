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
    real: 'multicast, the shared disk, ext3, the fence agent',
    emulated: 'LVM, the controller of IPMI',
    files: ['test/documents/getting-started.test.ts', 'test/documents/openha.test.ts'],
    packages: [...nodes, ...controllers, 'fence-agents'],
  },
  {
    name: 'hast',
    title: 'HAST, CARP and devd',
    page: 'docs/migration.md#hast-with-carp',
    real: 'the pool (zfs-fuse)',
    emulated: 'FreeBSD, with its HAST, CARP and devd',
    files: ['test/documents/hast-carp.test.ts'],
    only: 'is adopted',
    packages: [...nodes, ...disks, ...controllers, ...compiler, 'zfs-fuse', 'curl'],
  },
  {
    name: '3par',
    title: 'Remote Copy of HP 3PAR',
    page: 'docs/disaster-recovery.md#storage-arrays',
    real: 'ssh, LXC, ext4, SCSI reservations',
    emulated: 'the arrays, LVM',
    files: ['test/documents/remote-copy.test.ts'],
    packages: [...nodes, ...scsi, 'sg3-utils', 'openssh-server', 'lxc', 'busybox-static'],
  },
  {
    name: 'clones',
    title: 'Symmetrix clones',
    page: 'docs/reference/types/sync.symclone.md',
    real: 'ext4, the address',
    emulated: 'the array, LVM',
    files: ['test/documents/clones.test.ts'],
    packages: nodes,
  },
  {
    name: 'zfs',
    title: 'A ZFS copy, served over iSCSI',
    page: 'docs/disaster-recovery.md#copy-the-datasets',
    real: 'zfs-fuse, ssh, tgt, libiscsi',
    emulated: 'systemctl, zfs allow',
    files: ['test/cluster/zfs-iscsi.test.ts'],
    packages: [...nodes, ...disks, ...scsi, 'zfs-fuse', 'openssh-server'],
  },
  {
    name: 'openha-vm',
    title: 'OpenSVC with OpenHA, on real LVM',
    page: 'docs/migration-opensvc.md',
    real: 'the kernels, the shared disks, LVM',
    files: ['test/vm/openha.test.ts'],
    packages: [...machines, 'lvm2'],
  },
  {
    name: 'hast-vm',
    title: 'The twin of HAST on Linux',
    page: 'docs/replicated-disks.md',
    real: 'the kernels, DRBD, OpenZFS, ucarp, udev',
    files: ['test/vm/hast-twin.test.ts'],
    packages: [...machines, 'drbd-utils', 'ucarp', 'udev'],
  },
  {
    name: 'zfs-vm',
    title: 'An encrypted ZFS copy',
    page: 'docs/disaster-recovery.md#encryption',
    real: 'the kernels, OpenZFS 2.3, ssh, LIO, open-iscsi',
    files: ['test/vm/zfs-encrypted.test.ts'],
    packages: [...machines, 'openssh-server', 'open-iscsi', 'udev'],
  },
];
