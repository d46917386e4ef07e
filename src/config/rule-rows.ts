/**
 * Computes the timing rules of docs/safety.md. Each rule has one row for every link, disk, node or
 * service that it applies to. The letters in the rules mean: h beat, d network delay, S stall
 * limit, D longest disk access, R time between renewals, L lease, W wait of the other node, T
 * watchdog timeout, G grace, r error of the clock rate.
 */

import {biasMs, firstShotMs} from './fence-time.ts';
import {formatDuration as time} from '../kernel/duration.ts';
import {
  beatsTolerated,
  diskDeadMsMin,
  feedSlackMs,
  heldMs,
  leasesOf,
  renewalsTolerated,
  stopReserveMs,
  waitMarginMs,
  watchedWaitMs,
} from './inequalities.ts';
import type {TimedConfig} from './inequalities.ts';
import type {Place} from './place.ts';
import type {DiskConfig, ServiceConfig} from './types.ts';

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

/** I1: a link must not count as silent after three lost beats and a stall. */
export function deadRows({links, timing}: TimedConfig): readonly Row[] {
  const {beatMs, delayMs, stallMs} = timing;
  return links.map(({id: subject, deadMs: leftMs, place}) => ({
    subject,
    numbers: `${time(leftMs)} >= 3 x ${time(beatMs)} + ${time(delayMs)} + ${time(stallMs)}`,
    leftMs,
    rightMs: beatsTolerated * beatMs + delayMs + stallMs,
    remedy: deadRemedy(leftMs, timing),
    place,
  }));
}

/**
 * Rule I13: the next heartbeat acknowledgement must arrive before the last one expires. This needs
 * a round trip, so the network delay counts twice.
 */
export function promiseRows({links, timing}: TimedConfig): readonly Row[] {
  const {beatMs, delayMs, stallMs} = timing;
  return links.map(({id: subject, deadMs: leftMs, place}) => ({
    subject,
    numbers: `${time(leftMs)} >= 3 x ${time(beatMs)} + 2 x ${time(delayMs)} + ${time(stallMs)}`,
    leftMs,
    rightMs: promiseMsMin(timing),
    remedy: deadRemedy(leftMs, timing),
    place,
  }));
}

function promiseMsMin({beatMs, delayMs, stallMs}: TimedConfig['timing']): number {
  return beatsTolerated * beatMs + 2 * delayMs + stallMs;
}

/** Returns the hint for a violation of I1 or I13. It suggests values that satisfy both rules. */
function deadRemedy(deadMs: number, timing: TimedConfig['timing']): string {
  const {delayMs, stallMs} = timing;
  const longestBeatMs = Math.floor((deadMs - 2 * delayMs - stallMs) / beatsTolerated);
  const lower = longestBeatMs >= 50 ? ` or beat = ${time(longestBeatMs)}` : '';
  return `Write dead = ${time(promiseMsMin(timing))}${lower}.`;
}

/**
 * Rule I2: a node must not look dead just because two of its writes to the heartbeat disk were slow
 * and a peer read them late. Peers read the disk only once per renewal interval.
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
    const rightMs = renewMs + renewalsTolerated * 2 * ioMs;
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

/**
 * I4: a lease must be long enough for one more renewal and then a stop of the service. Otherwise
 * one slow write would stop a healthy service. The rule is computed for the service that takes
 * longest to stop. Services that need no lease do not count.
 */
export function stopRows(config: TimedConfig): readonly Row[] {
  const slowest = slowestToStop(config);
  if (slowest === null) return [];
  const {service, stopMs} = slowest;
  return stoppedBy(config).map(({id, ioMs, renewMs, leaseMs}) => ({
    subject: `${id} and ${service.name}`,
    numbers: `${time(leaseMs)} - ${time(stopMs)} >= ${time(renewMs)} + 2 x ${time(ioMs)}`,
    leftMs: leaseMs - stopMs,
    rightMs: renewMs + 2 * ioMs,
    remedy:
      'While no other node answers, one slow lease renewal would make ha stop the service. Write ' +
      `lease = ${time(2 * (renewMs + 2 * ioMs))}.`,
    place: service.place,
  }));
}

/**
 * Returns the times of all disk leases and of the arbiter lease. For the arbiter, `ioMs` is the
 * timeout of a request to etcd.
 */
function stoppedBy({disks, arbiter}: TimedConfig): readonly {
  readonly id: string;
  readonly ioMs: number;
  readonly renewMs: number;
  readonly leaseMs: number;
}[] {
  if (arbiter === null) return disks;
  const {id, timeoutMs: ioMs, renewMs, ttlMs: leaseMs} = arbiter;
  return [...disks, {id, ioMs, renewMs, leaseMs}];
}

function slowestToStop({
  disks,
  arbiter,
  services,
  watchdogs,
}: TimedConfig): {readonly service: ServiceConfig; readonly stopMs: number} | null {
  const leased = services.filter(({serviceClass, nodes}) => {
    const isBound = serviceClass === 'data' && watchdogs.size > 0;
    return nodes.length > 1 && (serviceClass === 'exclusive' || isBound);
  });
  return (
    leased
      .map((service) => ({service, stopMs: stopReserveMs(service, leasesOf({disks, arbiter}))}))
      .sort((left, right) => right.stopMs - left.stopMs)[0] ?? null
  );
}

/**
 * I8: a node that has lost its lease in the arbiter, or its majority, must have stopped its
 * services before another node starts them. I5 is the same rule for leases on disks.
 */
export function turnedDownRows({arbiter, quorum, timing, place}: TimedConfig): readonly Row[] {
  const ratio = timing.clockErrorRatio;
  const rowOf = (own: {subject: string; waitMs: number; leaseMs: number; place: Place}): Row => ({
    subject: own.subject,
    numbers: `${time(own.waitMs)} x ${1 - ratio} >= ${time(own.leaseMs)} x ${1 + ratio}`,
    leftMs: own.waitMs * (1 - ratio),
    rightMs: own.leaseMs * (1 + ratio),
    remedy: 'ha computes both values. No action is needed.',
    place: own.place,
  });
  const rows: Row[] = [];
  if (arbiter !== null) {
    const {id: subject, ttlMs: waitMs} = arbiter;
    rows.push(rowOf({subject, waitMs, leaseMs: heldMs(waitMs, ratio), place: arbiter.place}));
  }
  if (quorum?.leaseMs != null) {
    const {waitMs, leaseMs} = quorum;
    rows.push(rowOf({subject: 'no_quorum', waitMs, leaseMs, place}));
  }
  return rows;
}

/** I12: a lease in the arbiter must stay valid even if two requests in a row time out. */
export function arbiterRows({arbiter}: TimedConfig): readonly Row[] {
  if (arbiter === null) return [];
  const {id: subject, ttlMs: leftMs, renewMs, timeoutMs, place} = arbiter;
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
 * I5: another node must wait until the owner of a lease on a disk has stopped its services or was
 * reset. There is one row for each disk. A watchdog makes the wait longer, so each node with a
 * watchdog has a further row for each disk.
 */
export function waitRows(config: TimedConfig): readonly Row[] {
  const {disks, watchdogs, timing} = config;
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
 * Rule I6: a short stall of the daemon must not trigger the watchdog. The daemon feeds the watchdog
 * four times per timeout, so at least 3/4 of the timeout is left when a stall begins. The rule
 * allows a stall of only 2/3 of the timeout. The difference is a margin for a late feed.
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
 * I11: two nodes must not switch each other off. So the node that runs more services fences at
 * once, and the other node waits as long as this fencing can take.
 */
export function fenceRows(config: TimedConfig): readonly Row[] {
  const nodes = [...new Set(config.fences.map(({node}) => node))];
  return nodes.map((node) => {
    const leftMs = biasMs(config, node);
    const rightMs = firstShotMs(config, node);
    return {
      subject: `fence#${node}`,
      numbers: `${time(leftMs)} >= ${time(rightMs)}`,
      leftMs,
      rightMs,
      remedy:
        `Two nodes could switch each other off. Write delay = ${time(rightMs)} in ` +
        `[fence#${node}].`,
      place: config.fences.find((fence) => fence.node === node)!.place,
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
