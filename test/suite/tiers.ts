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
    'cluster/{interfaces,ipv6-only,names,neighbours,ping,reach,stray,wake,web,web-*}',
  ],
  recipes: ['recipes/!(bare|nginx|postgresql-replication)', 'replicas/switchovers'],
  replication: [
    'replicas/{clone-*,mariadb,order,pgsqlms,redis,role-screens}',
    'replicas/postgresql/{backup,far-standby,maintenance,networks,physical-slots}',
    'replicas/postgresql/{force,in-and-out,lost-files,patroni,poolers,settings,start,strict}',
    'replicas/postgresql/{adopt,backup,carry,probe,ready,restore,start,stuck,upkeep}-driver',
    'cluster/{clones,disaster-site,drill}',
  ],
  resources: [
    'drivers/{container-image,container-lxc,disk-emulated,share-nfs,task-container}',
    'drivers/ip/container-address',
    'drivers/{share,sync,zfs}/*',
    'arrays/io/*',
    'documents/{array-proxy,standby-storage}',
    'cluster/{*-copies,container,reservation,vg-driver}',
  ],
  conformance: ['conformance/*'],
  migration: [
    'import/pacemaker-{failures,placement}',
    'cluster/{keepalived,pacemaker}-migration',
    'documents/opensvc-migration',
  ],
  operations: [
    'cluster/{alerts,broken,cgroups,clock,daemon,edits,moved,only-tasks,patch,retry}',
    'cluster/{second-day,unchecked,upgrade,uptime}',
    'documents/restore',
    'daemon/unit-file',
    'limits/limits',
  ],
  searches: ['search/{operator,seeds-failed-once}', 'planted/hunt'],
  // These two parts run files of the gate again, with more cases.
  models: [],
  play: [],
  versions: ['versions/*', 'upgrade/too-old'],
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
  'documents/play',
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
