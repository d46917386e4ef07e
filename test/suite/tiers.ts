/**
 * Assigns each test file to the command that runs it: `npm test`, the gate, or a part of
 * `npm run test:extended`. All patterns are relative to test/, and omit `.test.ts`. A run writes the
 * duration of each file to node_modules/.cache/test-times.txt.
 */

import {matchesGlob} from 'node:path';
import {setUps} from '../../scripts/lib/set-ups.mjs';
import {needOf} from './needs.ts';

/** The files of the parts of `npm run test:extended`. The first part that names a file gets it. */
export const extended = {
  cloud: ['providers/*', 'documents/cloud-*'],
  platforms: [
    'documents/{freebsd-*,hast-carp,zfs-iscsi}',
    '{drivers,emulators}/{carp,hast}/*',
    'cluster/{carp,hast}',
  ],
  network: [
    'documents/{bgp,live-migration,routes,virtual-mac}',
    'cluster/{interfaces,ip-driver,ipv6-only,names,neighbours,ping,reach,stray,wake,web,web-*}',
  ],
  recipes: ['recipes/!(postgresql-replication)', 'replicas/switchovers'],
  replication: [
    'replicas/{clone-*,mariadb,order,pgsqlms,redis,role-screens}',
    'replicas/postgresql/!(hung-daemon|lost-standby|primary|three-nodes|three-on-a-lease)',
    'cluster/{clones,disaster-site,drbd,drill}',
    'cli/drill',
  ],
  resources: [
    'drivers/{beside,container-image,container-lxc,disk-emulated,share-nfs,task-container}',
    'drivers/ip/container-address',
    'drivers/fs/{btrfs,still-written,unmount-share}',
    'drivers/{share,sync,zfs}/*',
    '{arrays/io/*,cli/array}',
    'documents/{array-proxy,standby-storage}',
    'cluster/{*-copies,container,fs-driver,local-volume,reservation,vg-driver}',
  ],
  conformance: ['conformance/*', 'cluster/harness'],
  migration: [
    'import/pacemaker-{failures,placement}',
    'cluster/{keepalived,pacemaker}-migration',
    'documents/opensvc-migration',
  ],
  operations: [
    'cluster/{alerts,alone,broken,cgroups,clock,daemon,edits,guard-spares,moved,only-tasks}',
    'cluster/{patch,retry,second-day,unchecked,upgrade,uptime,witness}',
    'documents/restore',
    'daemon/{large-cluster,sync/folders,unit-file}',
    '{config/io/writers,demo/faults,limits/limits}',
    'web/{lasting,page/picture,page/scenes}',
  ],
  searches: [
    'search/{fence,operator,power-cut,quorum,seeds-failed-once}',
    '{alerts/stories,forecast/simulated,planted/hunt,screens/second-by-second}',
    'engine/{placement/placement,replication/copy-record}',
    'sim/{ailing,alerts,change,fence-races}',
  ],
  // This part runs files of the gate again, with more cases.
  models: [],
  play: ['documents/play'],
  versions: ['versions/*', 'upgrade/{defaults,postgresql,too-old}'],
  packages: ['packages/*'],
  vm: ['vm/*'],
} as const;

/** Files that `npm test` runs although they start programs. The demo has real daemons. */
export const alsoFast: readonly string[] = ['demo/demo'];

/** Pure files that take too long for `npm test`, and run in the gate instead. */
export const slowPure: readonly string[] = [
  'search/*',
  'sim/!(scenarios*)',
  'sim/exceptions/*',
  'engine/{placement/{placement,reach},service/{affinity,order}}',
  'forecast/simulated',
  'config/{things,opensvc/generated}',
  'fuzz/core',
  'heartbeat/fuzz',
  'promises/configuration',
  'status/{instances,history/incidents}',
];

/** Long files start first, in this order, so that a run does not end by waiting for one of them. */
export const long: readonly string[] = [
  'sim/scenarios-*',
  'search/seeds-*',
  'screens/*',
  'daemon/apply/apply',
  'daemon/process/boundary',
  'replicas/postgresql/{patroni,poolers,standby,strict}',
  'replicas/**/*',
  '{documents,recipes,upgrade}/*',
  'cluster/{alone,etcd,fence,guard-*,hast,partition,reservation,second-day,takeover,witness}',
];

/** These files run through `npm run play`, in test/documents/play.test.ts. */
const played = setUps.flatMap(({files}) => files);

export type Tier = 'fast' | 'gate' | 'played' | keyof typeof extended;

export const isNamed = (path: string, pattern: string): boolean =>
  matchesGlob(path, `test/${pattern}.test.ts`);

/** A new file needs no entry here. It is fast if it is pure, and otherwise belongs to the gate. */
export function tierOf(path: string): Tier {
  const isIn = (patterns: readonly string[]): boolean => patterns.some((one) => isNamed(path, one));
  if (isIn(alsoFast) || (needOf(path) === 'pure' && !isIn(slowPure))) return 'fast';
  const part = Object.entries(extended).find(([, patterns]) => isIn(patterns));
  if (part !== undefined) return part[0] as Tier;
  return played.includes(path) ? 'played' : 'gate';
}
