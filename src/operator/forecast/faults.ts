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
  readonly title: (owner: string) => string;
  readonly signs: Signs;
  readonly owner: OwnerState;
  /** Returns why the fault can not happen with this configuration, or null if it can. */
  readonly absent: (config: ClusterConfig) => string | null;
}

const always = (): null => null;
const needsDisk = ({disks}: ClusterConfig): string | null =>
  disks.length > 0 ? null : 'no shared disk is configured';
const needsArbiter = ({arbiter}: ClusterConfig): string | null =>
  arbiter === null ? 'no arbiter is configured' : null;
const needsLease = (config: ClusterConfig): string | null =>
  config.arbiter === null ? needsDisk(config) : null;
const nothingLeft = {links: false, disk: false, arbiter: false} as const;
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
    title: () => 'every link is cut, but both nodes stay up',
    signs: {links: false, disk: true, arbiter: true},
    owner: 'alive',
    absent: ({links}) => (links.length > 0 ? null : 'no network link is configured'),
  },
  {
    id: 'disk-loss',
    title: (owner) => `${owner} loses the shared disk`,
    signs: {links: true, disk: false, arbiter: true},
    owner: 'alive',
    absent: needsDisk,
  },
  {
    id: 'isolation',
    title: (owner) => `every link is cut and ${owner} loses the disk`,
    signs: nothingLeft,
    owner: 'alive',
    absent: needsLease,
  },
  {
    id: 'arbiter-loss',
    title: () => 'no node can reach the arbiter',
    signs: {links: true, disk: true, arbiter: false},
    owner: 'alive',
    absent: needsArbiter,
  },
  {
    id: 'pause',
    title: (owner) => `${owner} hangs for a long time, then continues`,
    signs: ownerGone,
    owner: 'asleep',
    absent: always,
  },
];
