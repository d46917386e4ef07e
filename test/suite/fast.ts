/**
 * Which test files are fast, slow or nightly, and the order in which they start. A run writes the
 * time of each file to node_modules/.cache/test-times.txt.
 */

import {matchesGlob} from 'node:path';
import {needOf} from './needs.ts';

/**
 * Files that take more than about ten seconds, as patterns below test/, without `.test.ts`. They
 * start first, in this order.
 */
export const long: readonly string[] = [
  'cluster/zfs-iscsi',
  'recipes/two-sites',
  'cluster/pacemaker-migration',
  'recipes/*',
  'cluster/**/*',

  'daemon/{apply/apply,process/boundary*}',
  'daemon/{unit-file,guard-unit,replicas,large-cluster,key-change,copies,data-copies,array-copies}',
  'daemon/{daemon,two-daemons,launcher,bad-input,refused-files,state-directory,foreign-writer}',
  'daemon/{tasks/tasks,files/former-files,removed-node}',
  'drivers/zfs/{copy,host-id,origin,zpool}',
  'drivers/sync/{btrfs-copy,relocation,rsync-snap,snapshots,zfs-faults}',
  'drivers/{container-image,container-lxc,pause-container,task-container,ip/container-address}',
  'drivers/{drbd/drbd,disk-emulated,postgresql,stored,systemd,systemd-kill-target,share/tgt}',
  'drivers/{fs/{unmount-share,volume},nginx,postgresql/driver,share-nfs,fence}',
  'host/spawn-lanes',
  'arbitration/io/etcd',
  'arrays/io/*',
  'cli/{array,drill,dr}',
  'conformance/**/*',
  'demo/*',
  'web/{page/*,tls,lasting}',
  'witness/port',
  'alerts/stories',

  'sim/scenarios',
  'engine/placement/placement',
  'sim/{swarm,workday}',
  'forecast/simulated',
  'import/pacemaker-placement',
  'config/opensvc/generated',
];

/** What `npm test` shows even if that takes long or starts programs. The demo has real daemons. */
export const essential: readonly string[] = [
  '{fsm,ownership,config,promises,demo}/**/*',
  'sim/scenarios',
];

/** They replay a page of the manual on a cluster, and the gate has no time for them. */
export const guides: readonly string[] = [
  'cluster/zfs-iscsi',
  'cluster/pacemaker-migration',
  'cluster/second-day',
];

/** Long tests of optional parts and rare cases. The gate has time only for the shorter ones. */
export const extras: readonly string[] = [
  'cluster/drill',
  'cluster/hast',
  'cluster/disaster-site',
  'cluster/keepalived-migration',
  'cluster/web-certificate',
  'drivers/sync/btrfs-copy',
  'drivers/container-image',
  'drivers/container-lxc',
  'drivers/disk-emulated',
  'drivers/ip/container-address',
  'drivers/sync/rsync-snap',
  'drivers/sync/relocation',
  'drivers/sync/snapshots',
  'drivers/sync/symclone',
  'drivers/sync/zfs-faults',
  'drivers/task-container',
  'drivers/zfs/copy',
  'drivers/zfs/host-id',
  'drivers/zfs/origin',
  'conformance/fence-hypervisors',
  'cli/dr',
  'daemon/array-copies',
  'daemon/large-cluster',
  'daemon/process/boundary',
  'alerts/stories',
  'web/lasting',
  'web/page/scenes',
];

/** Of the recipes the gate plays these. `npm run test:recipes` plays all. */
const slowRecipes = 'recipes/{bare,haproxy,nginx}';

export const isNamed = (path: string, pattern: string): boolean =>
  matchesGlob(path, `test/${pattern}.test.ts`);

/** The place of the first pattern of `long` that names the file, or -1. */
export function longRank(path: string): number {
  return long.findIndex((pattern) => isNamed(path, pattern));
}

/** A new test that waits, or needs root or a package, is left to the gate without being listed. */
function isFast(path: string): boolean {
  const need = needOf(path);
  if (need !== 'pure' && need !== 'processes') return false;
  if (essential.some((pattern) => isNamed(path, pattern))) return true;
  return need === 'pure' && longRank(path) === -1;
}

/** The fast files are those of `npm test`. The gate runs them and the slow ones. */
export function partOf(path: string): 'fast' | 'slow' | 'nightly' {
  if (isFast(path)) return 'fast';
  const isLeft = isNamed(path, 'recipes/*') && !isNamed(path, slowRecipes);
  const isListed = [...guides, ...extras].some((pattern) => isNamed(path, pattern));
  return isLeft || isListed ? 'nightly' : 'slow';
}
