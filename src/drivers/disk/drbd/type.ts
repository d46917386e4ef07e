/** `[disk#N]` with `type = drbd` (`[drbd#N]` in older files): a disk that DRBD replicates. */

import {quote} from '../../../config/findings/findings.ts';
import {ownOnly, type Fault} from '../../../config/read/key-spec.ts';
import {
  defineType,
  type Resource,
  type ResourceKind,
  mustBe,
  type Reading,
} from '../../../config/declare/kind.ts';
import {key} from '../../../config/read/key.ts';
import {checkHost} from './config/check-host.ts';
import type {Settings} from '../../../config/read/settings.ts';
import {ownerKeys} from '../../../config/declare/owner.ts';
import {defaultPort} from './config/volume-section.ts';
import {parseAddress} from '../../../base/common/ip-address.ts';

/** OpenSVC uses these keys to create the DRBD resource. ha ignores them. */
const note = {type: 'text', fate: 'unused', scoped: true, ownOnly: true} as const;

const keys = {
  res: key.word(
    'The name of a resource in `drbd.conf`. All of its volumes are included. With `mnt`, this key is optional.',
    {
      required: 'r0',
      scoped: true,
      ownOnly: true,
      agree: true,
      field: 'name',
      check: nameFault,
    },
  ),
  // DRBD needs 10 s to notice that its peer has lost power, and connects only every 10 s.
  connect_timeout: key.duration(
    'How long a start waits for the replicas to connect and become up to date.',
    {range: [0, '10m'], default: '30s', field: 'connectMs'},
  ),
  disk: key.word(
    'The local backing disk, such as `/dev/vg1/web`. It is required with `mnt`. The resource that ' +
      'provides this disk may be a `standby` resource.',
    {scoped: true, ownOnly: true},
  ),
  mnt: key.path(
    'A mount point. If it is set, `ha` creates the DRBD resource and an ext4 file system on the ' +
      'empty device `disk`, and mounts it there.',
    {scoped: true, ownOnly: true},
  ),
  mnt_opt: key.word('With `mnt`, the mount options, separated by commas.', {
    scoped: true,
    ownOnly: true,
  }),
  ...ownOnly(ownerKeys),
  replication_port: key.integer(
    'With `mnt`, the TCP port that DRBD uses on both nodes. Each volume needs its own.',
    {range: [1, 65_535], default: defaultPort, ownOnly: true},
  ),
  address: key.word("With `mnt`, the IP address on which this node's DRBD replicates.", {
    otherwise: "the node's address on the first heartbeat network",
    scoped: true,
    ownOnly: true,
    check: (text) =>
      parseAddress(text) === null ? mustBe('address', 'an IP address', text) : null,
  }),
  auto_takeover: key.boolean(
    'If `yes`, the service fails over automatically even without the ' +
      '[fence handler](reference/hooks.md#drbd-fencing). The last writes may then be lost.',
    {default: false, ownOnly: true},
  ),
  addr: note,
  port: note,
  network: note,
  max_peers: note,
  template: note,
};

export interface DrbdDisk extends Resource<
  'disk.drbd',
  Pick<typeof keys, 'res' | 'connect_timeout'>
> {
  /** The key `disk`, if it is written. */
  readonly below?: string;
  /** Set if a takeover without the fence handler needs no operator. */
  readonly autoTakeover?: true;
  /** Set for a volume, which `ha` creates and configures itself (config/volume-section.ts). */
  readonly volumePort?: number;
  /** The key `address` of this node and of its peer, if it is written for a volume. */
  readonly ownAddress?: string;
  readonly peerAddress?: string;
}

/** A DRBD disk that `ha` creates and configures itself. */
export type Volume = DrbdDisk & Required<Pick<DrbdDisk, 'below' | 'volumePort'>>;

export const isVolume = (disk: DrbdDisk): disk is Volume => disk.volumePort !== undefined;

const volumePrograms = ['modprobe', 'blockdev', 'wipefs', 'mkfs.ext4', 'resize2fs'];

export const drbdKind: ResourceKind<DrbdDisk> = defineType({
  type: 'disk.drbd',
  olderSections: ['drbd'],
  holdsData: true,
  keys,
  read(settings, reading) {
    const {name, connectMs, disk, autoTakeover} = settings;
    const {base, values, report} = reading;
    if (base.standby) {
      const written = values.has('standby') ? 'standby' : 'always_on';
      const why = 'the passive replica is always kept up to date';
      report(
        'HA_CONF_NOT_USED',
        values.placeOf(written),
        `${written} has no effect for DRBD: ${why}`,
      );
    }
    const volume = settings.mnt === null ? {} : readVolume(settings, reading);
    if (volume === null) return null;
    const below = disk !== null && {below: disk};
    return {
      name,
      connectMs,
      standby: false,
      ...below,
      ...(autoTakeover && {autoTakeover}),
      ...volume,
    };
  },
  needs: (disk) =>
    isVolume(disk)
      ? {programs: ['drbdadm', 'drbdsetup', ...volumePrograms]}
      : {programs: ['drbdadm', 'drbdsetup'], drbd: [disk.name]},
  digest: ({name, volumePort}) => (volumePort === undefined ? [name] : [name, volumePort]),
  checkHost,
});

function readVolume(
  {disk, address, replicationPort}: Settings<typeof keys>,
  {node, nodes, drpnodes = [], values, refuse}: Reading<typeof keys>,
): Pick<DrbdDisk, 'volumePort' | 'ownAddress' | 'peerAddress'> | null {
  if (nodes.length !== 2 || drpnodes.length > 0) {
    const message = 'a DRBD volume needs a service with exactly two nodes, and without "drpnodes"';
    const hint =
      'Give the volume a service of its own, and tie it to the other with hard_affinity.';
    return refuse('mnt', {message, hint});
  }
  if (disk === null || !/^\/dev\/[\w/.:+@-]+$/.test(disk)) {
    const message = '"mnt" needs the key "disk" with the path of an empty device in /dev';
    return refuse(disk === null ? 'mnt' : 'disk', {message, hint: 'For example: disk = /dev/vdb'});
  }
  const peerAddress = values.on(nodes.find((one) => one !== node)!).get('address');
  if (address === null && peerAddress === null) return {volumePort: replicationPort};
  if (address === null || peerAddress === null || address === peerAddress) {
    const message = 'each node needs its own "address", or neither node may have one';
    return refuse('address', {message, hint: 'Write address@NODE for both nodes.'});
  }
  return {volumePort: replicationPort, ownAddress: address, peerAddress};
}

/** Refuses what drbdadm would take for an option, and `all`, which means every resource to it. */
function nameFault(name: string): Fault | null {
  if (/^[A-Za-z0-9_][A-Za-z0-9_.+-]{0,126}$/.test(name) && name !== 'all') return null;
  return {message: `the key "res" must be the name of a DRBD resource, but is ${quote(name)}`};
}
