/**
 * Evaluates the timing rules of docs/reference/rules.md. A rule gives one result (a `Row`) for each
 * link, disk, node or service that it applies to. The formulas use these letters:
 * - h: heartbeat interval; d: network delay; S: longest stall of the daemon; G: grace period
 * - D: longest disk access; R: lease renewal interval; L: lease duration
 * - W: how long a peer waits before a takeover; T: watchdog timeout; r: clock rate error
 */

import {biasMs, firstShotMs} from './fence-time.ts';
import {formatDuration as time} from '../../base/common/duration.ts';
import {
  beatsTolerated,
  diskDeadMsMin,
  feedSlackMs,
  leasesOf,
  renewalsTolerated,
  stopReserveMs,
} from './inequalities.ts';
import type {TimedConfig} from './inequalities.ts';
import type {Place} from '../findings/place.ts';
import type {DiskConfig, ServiceConfig} from '../types.ts';
import {storesOf} from '../../lease/groups.ts';
import {waitMarginMs, watchedWaitMs} from '../../lease/margins.ts';

/**
 * The result of a rule for one link, disk, node or service. rules.ts adds the id, the formula and
 * the severity of the rule.
 */
export interface Row {
  readonly subject: string;
  /** The formula with the numbers of this configuration. */
  readonly numbers: string;
  readonly leftMs: number;
  readonly rightMs: number;
  readonly remedy: string;
  readonly place: Place;
}

/** Where a rule is broken, check/dead-advice.ts finds the values. */
const deadRemedy = 'Write a longer "dead" or a shorter "beat".';

/**
 * Rule I1: the dead time of a link must outlast three lost heartbeats and a stall of the daemon.
 */
export function deadRows({links, timing}: TimedConfig): readonly Row[] {
  const {beatMs, delayMs, stallMs} = timing;
  return links.map(({id: subject, deadMs: leftMs, place}) => ({
    subject,
    numbers: `${time(leftMs)} >= 3 x ${time(beatMs)} + ${time(delayMs)} + ${time(stallMs)}`,
    leftMs,
    rightMs: beatsTolerated * beatMs + delayMs + stallMs,
    remedy: deadRemedy,
    place,
  }));
}

/**
 * Rule I13: a peer that acknowledges a heartbeat promises not to take over for one dead time. The
 * next acknowledgement must arrive before that promise expires. An acknowledgement takes a round
 * trip, so the network delay counts twice.
 */
export function promiseRows({links, timing}: TimedConfig): readonly Row[] {
  const {beatMs, delayMs, stallMs} = timing;
  return links.map(({id: subject, deadMs: leftMs, place}) => ({
    subject,
    numbers: `${time(leftMs)} >= 3 x ${time(beatMs)} + 2 x ${time(delayMs)} + ${time(stallMs)}`,
    leftMs,
    rightMs: promiseMsMin(timing),
    remedy: deadRemedy,
    place,
  }));
}

export function promiseMsMin({beatMs, delayMs, stallMs}: TimedConfig['timing']): number {
  return beatsTolerated * beatMs + 2 * delayMs + stallMs;
}

/**
 * Rule I2: the dead time of a heartbeat disk must be long enough that a healthy node never looks
 * dead. So the dead time must cover two slow writes by that node, plus the time until a peer
 * notices the write. A peer reads the disk only once per renewal interval.
 */
export function diskDeadRows({disks}: TimedConfig): readonly Row[] {
  return disks.map((disk) => {
    const rightMs = diskDeadMsMin(disk);
    return {
      subject: disk.id,
      numbers: `${time(disk.deadMs)} >= 3 x ${time(disk.renewMs)} + 2 x ${time(disk.ioMs)}`,
      leftMs: disk.deadMs,
      rightMs,
      remedy: `Write dead = ${time(rightMs)}, or reduce "io".`,
      place: disk.place,
    };
  });
}

/** I3: a lease must stay valid even if three renewals in a row time out. */
export function leaseRows({disks}: TimedConfig): readonly Row[] {
  return disks.map(({id: subject, renewMs, ioMs, leaseMs: leftMs, place}) => {
    const rightMs = leaseMsMin({renewMs, ioMs});
    return {
      subject,
      numbers: `${time(leftMs)} >= ${time(renewMs)} + ${2 * renewalsTolerated} x ${time(ioMs)}`,
      leftMs,
      rightMs,
      remedy: `Write lease = ${time(rightMs)}, or reduce "io".`,
      place,
    };
  });
}

function leaseMsMin({renewMs, ioMs}: Pick<DiskConfig, 'renewMs' | 'ioMs'>): number {
  return renewMs + renewalsTolerated * 2 * ioMs;
}

/**
 * Rule I4: one slow lease renewal must not stop a healthy service. A node has to begin stopping a
 * service early enough to finish before the lease expires. So the lease, minus the stop time, must
 * leave room for a slow renewal. Of the services that need a lease, only the slowest to stop is
 * checked.
 */
export function stopRows(config: TimedConfig): readonly Row[] {
  const slowest = slowestToStop(config);
  if (slowest === null) return [];
  const {service, stopMs} = slowest;
  return stoppedBy(config).map(({id, ioMs, renewMs, leaseMs, enough}) => ({
    subject: `${id} and ${service.name}`,
    numbers: `${time(leaseMs)} - ${time(stopMs)} >= ${time(renewMs)} + 2 x ${time(ioMs)}`,
    leftMs: leaseMs - stopMs,
    rightMs: renewMs + 2 * ioMs,
    remedy:
      'The lease is too short for the stop time of the service. ' +
      'If no peer is reachable, one slow lease renewal would make ha stop the service. ' +
      `Write ${enough}.`,
    place: service.place,
  }));
}

/**
 * Returns the timing settings of each disk lease and of the witness lease. For the witness, `ioMs`
 * is the timeout of a request to etcd. `enough` is the setting that satisfies rule I4 if half of
 * the lease is reserved for the stop.
 */
function stoppedBy({disks, witness}: TimedConfig): readonly {
  readonly id: string;
  readonly ioMs: number;
  readonly renewMs: number;
  readonly leaseMs: number;
  readonly enough: string;
}[] {
  const onDisks = disks.map((disk) => {
    const enoughMs = Math.max(2 * (disk.renewMs + 2 * disk.ioMs), leaseMsMin(disk));
    return {...disk, enough: `lease = ${time(enoughMs)} in [${disk.id}]`};
  });
  if (witness === null) return onDisks;
  const {id, ioMs, renewMs, leaseMs} = witness;
  // The renewal interval is a quarter of the TTL, and grows with it.
  const enough = `ttl = ${time(Math.ceil((8 * ioMs) / 1_000) * 1_000)} in [${id}]`;
  return [...onDisks, {id, ioMs, renewMs, leaseMs, enough}];
}

function slowestToStop({
  disks,
  witness,
  services,
  watchdogs,
}: TimedConfig): {readonly service: ServiceConfig; readonly stopMs: number} | null {
  const leased = services.filter(({serviceClass, nodes}) => {
    const isBound = serviceClass === 'data' && watchdogs.size > 0;
    return nodes.length > 1 && (serviceClass === 'exclusive' || isBound);
  });
  return (
    leased
      .map((service) => ({service, stopMs: stopReserveMs(service, leasesOf({disks, witness}))}))
      .sort((left, right) => right.stopMs - left.stopMs)[0] ?? null
  );
}

/**
 * Rule I8: a node that has lost quorum must have stopped its services before another node starts
 * them. The row checks that the other nodes wait at least as long as the lease lasts, despite clock
 * errors. Rule I5 covers the leases on stores.
 */
export function turnedDownRows({quorum, timing, place}: TimedConfig): readonly Row[] {
  if (quorum?.leaseMs == null) return [];
  const {waitMs, leaseMs} = quorum;
  const ratio = timing.clockErrorRatio;
  return [
    {
      subject: 'no_quorum',
      numbers: `${time(waitMs)} x ${1 - ratio} >= ${time(leaseMs)} x ${1 + ratio}`,
      leftMs: waitMs * (1 - ratio),
      rightMs: leaseMs * (1 + ratio),
      remedy: 'ha computes both values. No action is needed.',
      place,
    },
  ];
}

/** I12: a lease on the witness must stay valid even if two requests in a row time out. */
export function witnessRows({witness}: TimedConfig): readonly Row[] {
  if (witness === null) return [];
  const {id: subject, leaseMs: leftMs, renewMs, ioMs: timeoutMs, place} = witness;
  const rightMs = renewMs + 2 * timeoutMs;
  return [
    {
      subject,
      numbers: `${time(leftMs)} >= ${time(renewMs)} + 2 x ${time(timeoutMs)}`,
      leftMs,
      rightMs,
      remedy: `Write timeout = ${time(Math.floor((leftMs - renewMs) / 2))} or less.`,
      place,
    },
  ];
}

/**
 * Rule I5: before a takeover, a node must wait until the holder of a lease has stopped its
 * services or has been reset. Returns one row per store. A node with a watchdog needs a longer
 * wait, so there is an additional row per store for each such node.
 */
export function waitRows(config: TimedConfig): readonly Row[] {
  const {watchdogs, timing} = config;
  const disks = storesOf(config);
  const ratio = timing.clockErrorRatio;
  return [
    ...disks.map((disk) => waitRow({disk, ratio, watchdogMs: 0, waitMs: disk.waitMs})),
    ...[...watchdogs].flatMap(([node, {timeoutMs: watchdogMs}]) =>
      disks.map((disk) => {
        const waitMs = watchedWaitMs(disk.leaseMs, watchdogMs, ratio);
        return waitRow({disk, ratio, watchdogMs, waitMs, node});
      }),
    ),
  ];
}

function waitRow(terms: {
  readonly disk: DiskConfig;
  readonly ratio: number;
  readonly watchdogMs: number;
  readonly waitMs: number;
  readonly node?: string;
}): Row {
  const {disk, ratio, watchdogMs, waitMs, node} = terms;
  const {leaseMs, place} = disk;
  const lease = watchdogMs === 0 ? time(leaseMs) : `(${time(leaseMs)} + 2 x ${time(watchdogMs)})`;
  return {
    subject: node === undefined ? disk.id : `${disk.id} and the watchdog of ${node}`,
    numbers: `${time(waitMs)} x ${1 - ratio} >= ${lease} x ${1 + ratio} + ${time(waitMarginMs)}`,
    leftMs: waitMs * (1 - ratio),
    rightMs: (leaseMs + 2 * watchdogMs) * (1 + ratio) + waitMarginMs,
    remedy: 'ha computes the wait before a takeover (W) from the keys "lease" and "timeout".',
    place,
  };
}

/**
 * Rule I6: a short stall of the daemon must not make the watchdog reset the node. The daemon feeds
 * the watchdog every 1/4 of its timeout, so a stall of up to 3/4 of the timeout would be harmless.
 * The rule allows only 2/3, in case the last feed was late.
 */
export function watchdogRows({watchdogs, timing}: TimedConfig): readonly Row[] {
  const {stallMs} = timing;
  return [...watchdogs].map(([subject, {timeoutMs, place}]) => ({
    subject,
    numbers: `${time(timeoutMs)} - ${time(timeoutMs)} / 3 >= ${time(stallMs)}`,
    leftMs: feedSlackMs(timeoutMs),
    rightMs: stallMs,
    remedy: `Write timeout = ${time(Math.ceil(stallMs * 1.5))} or more.`,
    place,
  }));
}

/**
 * Rule I11: two nodes must not fence each other at the same time. The node that runs more services
 * fences its peer immediately. The peer waits for the fence delay before it tries to fence back.
 * This delay must be long enough for one attempt to switch the peer off.
 */
export function fenceRows(config: TimedConfig): readonly Row[] {
  const nodes = [...new Set(config.fences.map(({node}) => node))];
  return nodes.map((node) => {
    const leftMs = biasMs(config, node);
    const rightMs = firstShotMs(config, node);
    const {level, place} = config.fences.find((fence) => fence.node === node)!;
    const section = `[fence#${node}${level === 1 ? '' : `.${level}`}]`;
    return {
      subject: `fence#${node}`,
      numbers: `${time(leftMs)} >= ${time(rightMs)}`,
      leftMs,
      rightMs,
      remedy:
        `Two nodes could power each other off. Remove the key "delay" from ${section}: its ` +
        `default is at most ${time(rightMs)}.`,
      place,
    };
  });
}

/**
 * Rule I7: before a node starts a service, it must wait long enough to receive two heartbeats from
 * any other node that is about to start the same service.
 */
export function graceRows({timing, place}: TimedConfig): readonly Row[] {
  const {beatMs, delayMs, stallMs, graceMs: leftMs} = timing;
  const rightMs = 2 * beatMs + delayMs + stallMs;
  return [
    {
      subject: 'cluster',
      numbers: `${time(leftMs)} >= 2 x ${time(beatMs)} + ${time(delayMs)} + ${time(stallMs)}`,
      leftMs,
      rightMs,
      remedy: `Write grace = ${time(rightMs)}, or remove the key.`,
      place,
    },
  ];
}
