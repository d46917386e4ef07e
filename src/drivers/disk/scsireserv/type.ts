/**
 * SCSI persistent reservations on whole disks. They are taken before any other resource of the
 * family `disk` starts, and released after all of them have stopped. They are configured in a
 * section `[disk#N]` with `type = scsireserv`, or with `scsireserv = yes` in a section that names a
 * disk.
 */

import {compareNames, resourceId} from '../../../base/common/ids.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {keyTwins, parseKey, type KeyScheme} from '../../../base/common/reservation-key.ts';
import {quote} from '../../../config/findings/findings.ts';
import {baseDefaults, type ResourceBase} from '../../../config/declare/base.ts';
import type {DiskSource} from '../../../base/common/disk-source.ts';
import {
  defineType,
  type AnyResource,
  type ReadOptions,
  type Addition,
  type Reading,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import type {Values} from '../../../config/declare/values.ts';
import {reportMissing} from '../../../config/declare/missing-key.ts';
import {key} from '../../../config/read/key.ts';

export interface ScsiReservation extends ResourceBase {
  readonly type: 'disk.scsireserv';
  /** The configured disks: their paths on this node, without duplicates. */
  readonly devices: readonly string[];
  /**
   * The volume groups, md arrays, pools or devices to protect. Each start looks up the physical
   * disks behind them anew, and reserves those disks. Empty if `devices` lists the disks directly.
   */
  readonly below: readonly DiskSource[];
  /** The reservation keys that the nodes register on the disks. */
  readonly scheme: KeyScheme;
  /**
   * True if a node that takes the reservation also aborts running commands of the previous node.
   * Not all disks support this.
   */
  readonly preemptAbort: boolean;
}

/** The limit for the number of disks. A start handles them one after the other. */
const devicesMax = limits.service.reservedDisks.most;
/** The start order of a reservation. It is below that of any disk, so reservations start first. */
const firstOfAll = -1;

const off = {default: false, otherwise: 'the value in `[DEFAULT]`, or `no`'} as const;

/** The settings of a reservation. They may be written in `[disk#1]` or in `[disk#1pr]`. */
export const reservationKeys = {
  prkey: key.word(
    'A key of your choice for [SCSI reservations](reference/rules.md#reservations), with up ' +
      'to 16 hexadecimal digits. Each node needs a different key.',
    {otherwise: 'the value in `[DEFAULT]`, or a computed key', scoped: true},
  ),
  no_preempt_abort: key.boolean(
    "If `yes`, a takeover does not abort the other node's outstanding writes, so they may " +
      'still reach the disk afterwards.',
    off,
  ),
};

const keys = {
  devs: key.paths(
    'All disks of the service, named by their paths in `/dev/disk/by-id` or `/dev/mapper`. ' +
      'Partitions are not allowed.',
    {scoped: true},
  ),
  ...reservationKeys,
};

/**
 * The keys for SCSI reservations in the section of a disk or file system. `scsireserv = yes`
 * requests a reservation of the resource's disks, and the other keys configure it.
 */
export const reservedKeys = {
  promote_rw: key.boolean(
    'If `yes`, the underlying disks are made writable before the resource starts, in case ' +
      'they are write-protected. This works only on Linux.',
    off,
  ),
  scsireserv: key.boolean(
    'If `yes`, the underlying disks are protected by [SCSI ' +
      'reservations](reference/rules.md#reservations).',
    off,
  ),
  ...reservationKeys,
};

export const scsiReservationKind: ResourceKind<ScsiReservation> = defineType({
  type: 'disk.scsireserv',
  holdsData: true,
  keys,
  read({noPreemptAbort}, reading) {
    const devices = devicesOf(reading);
    const scheme = schemeOf(reading.values, reading);
    if (devices === null || scheme === null) return null;
    return {devices, below: [], scheme, preemptAbort: !noPreemptAbort, startOrder: firstOfAll};
  },
  needs: () => ({programs: ['sg_persist']}),
  digest: ({devices, below, scheme, preemptAbort}) => [
    preemptAbort,
    devices.length + below.length,
    ...[...scheme.fixed].map(([node, own]) => `${node}=${own}`),
  ],
});

/**
 * The reservation that `scsireserv = yes` adds to a resource, such as `disk#1pr` for `disk#1`. Null
 * if the section does not request it, or if the resource uses no disk of this host. The reservation
 * is never optional: without it, another node could write to the disk.
 */
function impliedReservation(
  resource: AnyResource,
  below: readonly DiskSource[],
  {values, ...options}: Reading<typeof reservedKeys>,
): ScsiReservation | null {
  if (!values.get('scsireserv')) return null;
  if (below.length === 0) {
    const message = `scsireserv has no effect, because [${values.name}] does not name any disk`;
    options.report('HA_CONF_NOT_USED', values.placeOf('scsireserv'), message);
    return null;
  }
  if (resource.encap) {
    // The section gives the device path as the container sees it. On the host, where reservations
    // are taken, the same path may be a different disk.
    const message = `scsireserv has no effect, because [${values.name}] runs in a container`;
    const hint =
      'To reserve the disk, add a [disk#N] section with type = scsireserv. In "devs", give ' +
      'the path that the disk has on the host.';
    options.report('HA_CONF_NOT_USED', values.placeOf('scsireserv'), message, hint);
    return null;
  }
  const scheme = schemeOf(values, options);
  if (scheme === null) return null;
  const {startMs, stopMs, probeMs, disabled, monitor, place} = resource;
  return {
    ...baseDefaults,
    startMs,
    stopMs,
    probeMs,
    disabled,
    monitor,
    place,
    rid: resourceId(`${resource.rid}pr`),
    type: 'disk.scsireserv',
    devices: [],
    below,
    scheme,
    preemptAbort: !values.get('no_preempt_abort'),
  };
}

/** Adds to the draft what the section requests for its disks: a reservation, `promote_rw`. */
export const reservable: Addition = {
  keys: reservedKeys,
  add(draft, reading: Reading<typeof reservedKeys>) {
    const {resource} = draft;
    const implied = impliedReservation(resource, reading.storedOn(resource), reading);
    return {
      ...draft,
      ...(reading.values.get('promote_rw') && {resource: {...resource, promoteRw: true}}),
      ...(implied !== null && {implied}),
    };
  },
};

function devicesOf({values, report}: Reading<typeof keys>): readonly string[] | null {
  const devices = values.get('devs');
  if (devices === null) {
    if (values.has('devs')) return null;
    // A section such as `[disk#1pr]` names no disks. It only has settings for the reservation of
    // `[disk#1]`, which `withSettings` applies.
    if (values.name.endsWith('pr')) return [];
    reportMissing(values, 'devs', '/dev/disk/by-id/NAME', {report});
    return null;
  }
  const unique = [...new Set(devices)].toSorted(compareNames);
  if (unique.length <= devicesMax) return unique;
  const message = `the key "devs" lists ${unique.length} disks, but the limit is ${devicesMax}`;
  report('HA_CONF_TOO_MANY', values.placeOf('devs'), message);
  return null;
}

/**
 * Returns what is needed to compute the SCSI reservation key of each node, including the keys set
 * with `prkey`. Null after an error. A node needs the keys of all nodes, to tell whether a key on a
 * disk belongs to a peer or to a host outside the cluster.
 */
function schemeOf(values: Values<typeof reservationKeys>, options: ReadOptions): KeyScheme | null {
  const {cluster, nodes, report} = options;
  const fixed = new Map<string, string>();
  for (const node of nodes) {
    const written = values.on(node).get('prkey');
    if (written === null) continue;
    const own = parseKey(written);
    if (own === null) {
      const message = `"prkey" must be 1 to 16 hexadecimal digits, but is ${quote(written)}`;
      report('HA_CONF_BAD_VALUE', values.placeOf('prkey'), message, 'Write prkey = 0x1234abcd.');
      return null;
    }
    fixed.set(node, own);
  }
  const scheme = {cluster, nodes, fixed};
  const twins = keyTwins(scheme);
  if (twins === null) return scheme;
  const lines = new Set(nodes.map((node) => values.on(node).placeOf('prkey').line));
  if (lines.size === 1 && fixed.size === nodes.length) {
    const message = 'prkey is ignored, because it would give all nodes the same reservation key';
    report('HA_CONF_PRKEY_SHARED', values.placeOf('prkey'), message);
    return {cluster, nodes, fixed: new Map()};
  }
  const message = `${twins.join(' and ')} have the same reservation key; each node needs its own`;
  report('HA_CONF_PRKEY_TWICE', values.placeOf('prkey'), message);
  return null;
}
