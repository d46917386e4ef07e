/** Slips in what is believed of a resource. */

import type {Defect} from '../defect.ts';

const merged = {test: 'test/failover/merge-probes.test.ts'};

export const resources: readonly Defect[] = [
  {
    name: 'whatever lies at the mount point counts as the file system of the service',
    file: 'drivers/fs/mount/judge-mount.ts',
    find: "return {kind: isUnsure ? 'unsure' : 'in-use', by: there};",
    replace: "return {kind: isUnsure ? 'unsure' : 'mounted', by: there, mount: there};",
    by: {test: 'test/drivers/fs/mount-table.test.ts'},
  },
  {
    name: 'a disk that is mounted elsewhere counts as free',
    file: 'drivers/fs/mount/judge-mount.ts',
    find: "if (other !== undefined) return {kind: 'elsewhere', at: other.mountPoint};",
    replace: '',
    by: {test: 'test/drivers/fs/mount-table.test.ts'},
  },
  {
    name: 'a service is down though an optional resource of it is up',
    file: 'failover/merge-probes.ts',
    find: 'const isDown = used.length > 0 && used.every(',
    replace: 'const isDown = used.length > 0 && mandatory.every(',
    by: merged,
  },
  {
    name: 'what can not be asked counts as down',
    file: 'failover/merge-probes.ts',
    find: "used.every((probe) => probe.verifiable && isIn(probe, 'down'))",
    replace: "used.every((probe) => !probe.verifiable || isIn(probe, 'down'))",
    by: merged,
  },
  {
    name: 'a volume group that a stranger has is taken',
    file: 'drivers/disk/volume-group.ts',
    find: '  if (strange.length > 0) {',
    replace: '  if (strange.length > 1) {',
    by: {test: 'test/drivers/disk-volume-group.test.ts'},
  },
  {
    name: 'the volumes of a group with a longer name count as those of ours',
    file: 'drivers/disk/volume-group.ts',
    find: "return isOurs && !name.startsWith('-', prefix.length);",
    replace: 'return isOurs;',
    by: {test: 'test/drivers/disk-volume-group.test.ts'},
  },
  {
    name: 'a pool is imported though host ids tell no hosts apart',
    file: 'drivers/disk/zpool/host-id-guard.ts',
    find: 'return `${name} was not imported: ${fault}, so ${harm}. To correct this: ${remedy}`;',
    replace: 'return harm === remedy ? name : null;',
    by: {test: 'test/drivers/zfs/host-id.test.ts'},
  },
  {
    name: 'half of a first copy has the marks of its original',
    file: 'drivers/copy/zfs/rules/commands.ts',
    find: "return ['-o', `${markProperty}=${mark}`, '-x', runProperty, '-x', finalProperty];",
    replace: "return mark === '' ? [runProperty, finalProperty] : [];",
    by: {test: 'test/drivers/sync/zfs-copy.test.ts'},
  },
  {
    name: 'the time-out of one node counts for the watchdogs of all',
    file: 'config/options/watchdog.ts',
    find: '...settings,',
    replace: "...settings, timeoutMs: values.get('timeout', nodes[0]!),",
    by: {test: 'test/config/watchdog.test.ts'},
  },
  {
    name: 'an IPv6 address is taken where nobody knows of an IPv4 one',
    file: 'base/host/find-addresses.ts',
    find: 'if (isUnanimous && hasFailed(ipv4)) return ipv4;',
    replace: '',
    by: {test: 'test/drivers/ip/resolve.test.ts'},
  },
];
