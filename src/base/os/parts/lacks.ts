/** What only Linux has. The tables of the other systems begin with these rows. */

import type {Lack} from '../../common/lack.ts';

export const onlyOnLinux: readonly Lack[] = [
  {
    types: ['disk.md', 'disk.vg', 'disk.lv', 'disk.loop', 'disk.crypt', 'disk.drbd', 'task.btrfs'],
    reason: 'only Linux has this kind of storage',
    hint: 'Use a ZFS pool, or UFS on a disk.',
  },
  {
    types: ['fs'],
    when: {key: 'type', field: 'fsType', values: ['ext2', 'ext3', 'ext4', 'xfs', 'btrfs']},
    reason: 'ha mounts this file system only on Linux',
    hint: 'Write type = ufs or type = zfs.',
  },
  {
    types: ['fs', 'disk.zpool', 'disk.raw'],
    when: {key: 'promote_rw', field: 'promoteRw'},
    reason: 'ha lifts the write protection of disks only on Linux',
    hint: 'Remove the key, and make the disks writable in blocking_pre_start.',
  },
  {
    types: ['disk.scsireserv'],
    when: {key: 'scsireserv', field: 'below'},
    reason: 'only on Linux can ha find the disks and paths below a resource',
    hint: 'Add a [disk#N] section with type = scsireserv, and name whole disks in "devs".',
  },
  {
    types: ['task.rsync'],
    when: {key: 'snap', field: 'snap'},
    reason: 'rsync reads from snapshots only on Linux',
    hint: 'Remove the key, or replicate with type = zfs.',
  },
  {
    types: ['container.lxc', 'container.image', 'task.container', 'ip.netns'],
    reason: 'containers need the namespaces of Linux',
  },
  ...['routes', 'rules'].map((key) => ({
    types: ['ip'],
    when: {key, field: key},
    reason: 'ha keeps routes and rules only on Linux',
    hint: 'Remove the key, and set them in post_start.',
  })),
  {
    types: ['app.systemd'],
    reason: 'it has no systemd',
    hint: 'Use an [app#N] section with the commands that start, stop and check the application.',
  },
  {
    types: ['app.postgresql'],
    reason: 'ha supports PostgreSQL replication only on Linux',
    hint: 'Put the database on a shared or replicated disk, and start it in an [app#N] section.',
  },
  {
    types: ['app.simple'],
    reason: 'only on Linux can ha find the processes of such an application',
    hint: 'Use an [rc#N] section with an rc.d script, or use daemon(8) in "start".',
  },
];
