/** The faults that `ha timeline` simulates. */

import type {ClusterConfig} from '../../config/types.ts';
import type {OwnerState} from './owner.ts';
import type {Signs} from './types.ts';

export interface FaultSpec {
  readonly id: string;
  /**
   * Returns the fault's title. `owner` is the text to use for the node that runs the service: its
   * name, or the words `a node`.
   */
  readonly title: (owner: string, config: ClusterConfig) => string;
  readonly signs: Signs;
  readonly owner: OwnerState;
  /** Returns why the fault can not happen with this configuration, or null if it can. */
  readonly absent: (config: ClusterConfig) => string | null;
}

/** What people call the heartbeat disks of this cluster. */
export function diskName({disks}: Pick<ClusterConfig, 'disks'>): 'bucket' | 'shared disk' {
  return disks.length > 0 && disks.every(({bucket}) => bucket) ? 'bucket' : 'shared disk';
}

/** Where a node renews its lease. It must stop its services if it loses that and its links. */
export function leasePlaces(config: ClusterConfig): string {
  const disk = config.disks.length > 0 ? [`the ${diskName(config)}`] : [];
  return (
    [...disk, ...(config.witness === null ? [] : ['the witness'])].join(' and ') || 'its lease'
  );
}

const always = (): null => null;
const needsDisk = ({disks}: ClusterConfig): string | null =>
  disks.length > 0 ? null : 'no shared disk is configured';
const needsWitness = ({witness}: ClusterConfig): string | null =>
  witness === null ? 'no witness is configured' : null;
const needsLease = (config: ClusterConfig): string | null =>
  config.witness === null ? needsDisk(config) : null;
const nothingLeft = {links: false, disk: false, witness: false} as const;
/**
 * What the takeover node observes when only the active node has failed: it gets no sign of life
 * from the active node, but still hears all other nodes.
 */
const ownerGone = {...nothingLeft, others: true} as const;

export const faultSpecs: readonly FaultSpec[] = [
  {
    id: 'power-loss',
    title: (owner) => `${owner} loses power`,
    signs: {...ownerGone, powerless: true},
    owner: 'off',
    absent: always,
  },
  {
    id: 'panic',
    title: (owner) => `the kernel of ${owner} dies, and its power stays on`,
    signs: ownerGone,
    owner: 'off',
    absent: always,
  },
  {
    id: 'daemon-crash',
    title: (owner) => `the daemon of ${owner} dies or hangs, and is not replaced`,
    signs: {...ownerGone, hasGuard: true},
    owner: 'unattended',
    absent: always,
  },
  {
    id: 'network-cut',
    title: () => 'every link is cut, but the nodes stay up',
    signs: {links: false, disk: true, witness: true},
    owner: 'alive',
    absent: ({links}) => (links.length > 0 ? null : 'no network link is configured'),
  },
  {
    id: 'disk-loss',
    title: (owner, config) => `${owner} loses the ${diskName(config)}`,
    signs: {links: true, disk: false, witness: true},
    owner: 'alive',
    absent: needsDisk,
  },
  {
    id: 'isolation',
    title: (owner, config) => `every link is cut and ${owner} loses ${leasePlaces(config)}`,
    signs: nothingLeft,
    owner: 'alive',
    absent: needsLease,
  },
  {
    id: 'arbiter-loss',
    title: () => 'no node can reach the witness',
    signs: {links: true, disk: true, witness: false},
    owner: 'alive',
    absent: needsWitness,
  },
  {
    id: 'pause',
    title: (owner) => `${owner} hangs for a long time, then continues`,
    signs: ownerGone,
    owner: 'asleep',
    absent: always,
  },
];
