/** The clusters that are put under stress, one for each kind of proof by which they take over. */

import type {Cluster} from '../cluster/harness/cluster.ts';
import {bmcFences} from '../cluster/kit/bmc-fences.ts';
import {plugBucket, withBucket} from '../cluster/kit/bucket.ts';
import {arbitratorSection, EtcdMembers} from '../cluster/kit/etcd.ts';
import type {PairOptions} from '../cluster/kit/pair.ts';
import {mediumSections} from './medium/faulty-medium.ts';
import type {MediumKind} from './medium/proxy.ts';

export interface ChaosStage {
  readonly name: string;
  readonly options: PairOptions;
  /** The others can switch a node off. Without that its daemon or its guard must be able to act. */
  readonly isFenced: boolean;
  /** The lease, or the dead time if there is none. */
  readonly leaseMs: number;
  /** A claim of its address takes the name of the node to the file `pointer`, sometimes late. */
  readonly hasPointer?: true;
  /** The lease is in this medium, behind a proxy that misbehaves. */
  readonly medium?: MediumKind;
  readonly prepare?: (cluster: Cluster) => Promise<unknown>;
}

const provider = `#!/bin/bash
[ $1 = claim ] || exec cat $2
((RANDOM % 5)) || exit 1
((RANDOM % 3)) || { setsid -f sh -c "sleep $((RANDOM % 6)); echo $HA_MACHINE >$2" &>/dev/null; exit; }
echo $HA_MACHINE >$2
`;

export const claimedAddress = (shared: string): readonly string[] => [
  '[ip#9]',
  'ipname = 203.0.113.9',
  'ipdev = eth0',
  'netmask = 32',
  'holder_interval = 3s',
  ...['claim', 'holder'].map((verb) => `${verb} = /etc/ha/provider ${verb} ${shared}/pointer`),
];

export const stages: readonly ChaosStage[] = [
  {
    name: 'disk',
    options: {disk: 'faulty', serviceClass: 'exclusive'},
    isFenced: false,
    leaseMs: 4_000,
  },
  {name: 'fence', options: {...bmcFences, serviceClass: 'data'}, isFenced: true, leaseMs: 2_000},
  {
    name: 'majority',
    options: {nodes: ['node1', 'node2', 'node3'], disk: 'none', settings: ['no_quorum = stop']},
    isFenced: false,
    leaseMs: 4_000,
  },
  {
    name: 'etcd',
    options: {disk: 'none', sections: arbitratorSection('5s')},
    isFenced: false,
    leaseMs: 5_000,
    prepare: (cluster) => EtcdMembers.start(cluster),
  },
  {
    name: 'bucket',
    options: {...withBucket, extra: {...withBucket.extra, provider}},
    hasPointer: true,
    isFenced: false,
    leaseMs: 4_000,
    prepare: (cluster) => plugBucket(cluster, 'minio'),
  },
  {name: 'faulty-bucket', options: withBucket, isFenced: false, leaseMs: 4_000, medium: 'bucket'},
  {
    name: 'faulty-etcd',
    options: {disk: 'none', sections: mediumSections.etcd},
    isFenced: false,
    leaseMs: 5_000,
    medium: 'etcd',
  },
];

/** How well the guard can hold the service. The seeds take turns. */
export const variants: readonly {readonly name: string; readonly options: PairOptions}[] = [
  {name: 'no cgroups', options: {cgroups: 'none'}},
  {name: 'held by cgroups', options: {}},
  {name: 'a resource that only a reset ends', options: {resources: ['leftovers = keep']}},
  {name: 'held by cgroups', options: {}},
];
