/**
 * The test files that `npm test` leaves to `npm run test:slow`: those that take more than about ten
 * seconds. A run writes the time of each file to node_modules/.cache/test-times.txt.
 */

import {matchesGlob} from 'node:path';

/** Patterns below test/, without `.test.ts`. Files start in this order: the longest first. */
export const slow: readonly string[] = [
  'recipes/two-sites',
  'cluster/pacemaker-migration',
  'recipes/*',
  'cluster/**/!(takeover|partition|fence|stall|etcd)',

  'model/*',
  'daemon/process/boundary*',
  'daemon/{unit-file,guard-unit,replicas,large-cluster,key-change,copies,data-copies,array-copies}',
  'daemon/{daemon,two-daemons,launcher,bad-input,refused-files,state-directory,foreign-writer}',
  'daemon/{tasks/tasks,files/former-files}',
  'drivers/zfs/{copy,host-id,origin,zpool}',
  'drivers/sync/{btrfs-copy,relocation,rsync-snap,snapshots,zfs-faults}',
  'drivers/{container-image,container-lxc,pause-container,task-container,ip/container-address}',
  'drivers/{drbd/drbd,disk-emulated,postgresql,stored,systemd,systemd-killTarget,share/tgt}',
  'drivers/{fs/{unmount-share,volume},nginx,postgresql/driver,share-nfs,fence}',
  'host/spawn-lanes',
  'arbitration/io/etcd',
  'arrays/io/*',
  'cli/{array,drill,dr}',
  'planted/quick',
  'conformance/**/*',
  'demo/*',
  'web/{page/*,tls,lasting}',
  'witness/port',
  'alerts/stories',

  'sim/swarm',
  'forecast/simulated',
  'import/pacemaker-placement',
  'config/opensvc/generated',
];

/** The place of the first pattern that names the file, or -1 for a fast one. */
export function slowRank(path: string): number {
  return slow.findIndex((pattern) => matchesGlob(path, `test/${pattern}.test.ts`));
}
