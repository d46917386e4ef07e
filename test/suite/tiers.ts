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
  platforms: ['documents/{freebsd-*,hast-carp,zfs-iscsi}'],
  network: ['documents/{bgp,live-migration}'],
  recipes: ['recipes/!(bare|haproxy|nginx|nfs|postgresql-replication)', 'replicas/switchovers'],
  replication: [
    'replicas/{mariadb,pgsqlms}',
    'replicas/postgresql/{backup,far-standby,maintenance,networks,physical-slots}',
    'replicas/postgresql/{in-and-out,patroni,settings,strict}',
    'cluster/{disaster-site,drill}',
  ],
  resources: [
    'drivers/container-{image,lxc}',
    'drivers/sync/{btrfs-copy,rsync-snap}',
    'documents/array-proxy',
    'import/pacemaker-{failures,placement}',
    'cluster/pacemaker-migration',
  ],
  // These two parts run files of the gate again, with more cases.
  models: [],
  play: [],
  versions: ['versions/*', 'upgrade/too-old'],
  packages: ['packages/!(install)'],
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
  const part = Object.entries(extended).find(([, patterns]) => isIn(patterns));
  if (part !== undefined) return part[0] as Tier;
  if (played.includes(path)) return 'played';
  return isIn(alsoFast) || (needOf(path) === 'pure' && !isIn(slowPure)) ? 'fast' : 'gate';
}
