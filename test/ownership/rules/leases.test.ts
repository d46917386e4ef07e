/** How long this node may run a service. Times are counted from now. */

import {hasStore, isAlone, confirmationsReplaceLease} from '../../../src/ownership/alone.ts';
import {addressesEndMs, deadlineOf, isReportStored} from '../../../src/ownership/deadline.ts';
import {contenders, isLeased, mayAttestP3} from '../../../src/ownership/needs-lease.ts';
import {NodeLease} from '../../../src/ownership/node-lease.ts';
import type {LeaseBasis} from '../../../src/lease/lease.ts';
import {cases, node1, node2, node3, now, web, type Scene, type Twist} from './scene.ts';
import {
  ago,
  broken,
  cluster,
  confirmed,
  disk,
  diskless,
  etcd,
  etcdDown,
  witnessId,
} from './twists.ts';
import {guard, here, left, majority, noClaim, on, own, peer, says} from './twists.ts';
import {silent, stillSlot, three, watchdog, witness} from './twists.ts';

const never = [-Infinity, -Infinity, -Infinity];

/** The end of the permission, the begin of the stop, and the guard's deadline. */
const times =
  (basis?: LeaseBasis) =>
  ({engine, service}: Scene) => {
    const lease = new NodeLease(engine, basis);
    const all = [
      lease.mustBeStoppedMs(service),
      lease.stopBeginsMs(service),
      lease.guardDeadlineMs(service),
    ];
    return all.map((ms) => ms - now);
  };
const written = (...agesMs: readonly number[]): Twist => [
  {disks: agesMs.length},
  agesMs.map((ms, index) => disk({writeMs: ago(ms)}, index)),
];
const extended: Twist = ({lease}) => (lease.isExtended = true);
const trusted = (ms: number): Twist =>
  guard({stallGraceUntilMs: now + ms, deadlines: new Map([[web, 0]])});
/** The daemon has started a second ago, and has obtained nothing yet. */
const newDaemon: Twist = [
  own({startedMs: ago(1_000), viewSinceMs: ago(1_000)}),
  ({engine, hearings}) => {
    for (const one of engine.media) Object.assign(one, {writeMs: null, bornMs: ago(1_000)});
    for (const one of hearings.values()) one.echoMs = null;
  },
];

cases('a node may run a service', times(), [], {
  'by its disk, or a little longer by a promise': [[7_900, 4_900, 8_050]],
  'by the promise alone': [[4_800, 3_800, 8_050], written(7_000)],
  'by the disk alone': [[7_900, 4_900, 7_900], silent()],
  'by the first promise that ends': [[2_000, 1_000, 5_250], three, broken(), silent(node3, 3_000)],
  'by the middle one of three disks': [[5_000, 2_000, 5_000], silent(), written(100, 6_000, 3_000)],
  'by the older one of two disks': [[5_000, 2_000, 5_000], silent(), written(3_000, 100)],
  'by the extended lease on the disk': [[63_900, 60_900, 63_900], extended],
  'by the witness': [[9_900, 6_900, 9_900], witness, silent()],
  'by the witness without its disk': [[9_900, 6_900, 9_900], {etcd: true}, silent(), broken()],
  'by its disk without the witness': [[7_900, 4_900, 7_900], {etcd: true}, silent(), etcdDown],
  'by the extended lease on the witness': [[69_900, 66_900, 69_900], witness, extended],
  'by a majority': [[9_800, 6_800, 9_800], majority],
  'by no promise beside a majority': [
    [1_800, 800, 1_800],
    majority,
    cluster({quorum: {leaseMs: 2_000}}),
  ],
  'for ever if there are no leases': [[Infinity, Infinity, Infinity], diskless],
  'for ever if no other node could': [[Infinity, Infinity, Infinity], {web: {nodes: [1]}}],
  'by a confirmation in place of a promise': [[5_000, 4_000, 8_250], broken(), confirmed()],
  'for a while after a confirmation has ended': [
    [3_000, 2_000, 6_250],
    [broken(), silent(), peer({graceAfterReturn: {sinceMs: ago(2_000)}})],
  ],
  'until the time that the guard trusts': [[7_900, 6_000, 8_050], trusted(6_000)],
  'for longer than the guard trusts': [[7_900, 4_900, 8_050], trusted(4_000)],
  'not by the trust of a guard that does not hold it': [
    [7_900, 4_900, 8_050],
    guard({stallGraceUntilMs: now + 6_000}),
  ],
  'by the shortest lease for the slack': [
    [8_000, 5_000, 8_050],
    {etcd: true},
    etcd({writeMs: ago(2_000)}),
  ],
});

cases('a new daemon presumes', times(), newDaemon, {
  'a lease on the disk and a promise': [[7_000, 4_000, 7_250]],
  'a lease in etcd': [[9_000, 6_000, 9_000], witness],
  'a lease in an etcd that is away': [[9_000, 6_000, 9_000], witness, etcd({fault: 'unreachable'})],
  'a majority': [[9_000, 6_000, 9_000], majority],
});

cases('a new daemon has proven', times('proven'), newDaemon, {
  'no lease on the disk': [never, trusted(6_000)],
  'no lease in etcd': [never, witness],
  'no majority': [never, majority],
});

cases('the stamp of the leases', ({reading}) => reading.nodeLease.sumOfRenewals, [], {
  'is the sum of the end and of the last acknowledgement': [107_900 + 99_800],
  'leaves out one that has no end': [99_800, diskless],
});

cases('the time to stop has come', (s) => s.reading.nodeLease.mustBeginStop(s.service), silent(), {
  'when the reserve begins': [true, written(5_000)],
  'not before': [false, written(4_999)],
  'never for a service without a lease': [false, broken(), {web: {serviceClass: 'address'}}],
});

const binds = ({engine, service, reading}: Scene) => [
  isLeased(engine, service),
  reading.nodeLease.appliesTo(service),
];
const data = {web: {serviceClass: 'data'}} as const;

cases('a service needs a lease', binds, [], {
  'of class exclusive': [[true, true]],
  'not if there are none': [[false, false], diskless],
  'not on its only node': [[false, false], {web: {nodes: [1]}}],
  'not of class data without a watchdog': [[false, false], data],
  'of class data with a watchdog': [[true, true], data, {watchdogMs: 5_000}],
  'of class data with a majority': [[true, true], data, majority],
});

cases('others may rely on a reset', ({engine}) => mayAttestP3(engine), [], {
  'not without a watchdog': [false],
  'if one is configured': [true, {watchdogMs: 5_000}],
  'if one is still armed': [true, watchdog({proof: 'P3'})],
  'not if it is too weak': [false, {watchdogMs: 5_000}, watchdog({proof: 'P2'})],
});

cases('the contenders are', (s) => contenders(s.engine, s.service), [three, {web: {drp: [3]}}], {
  'the nodes of this site': [[node1, node2]],
  'also one whose files may differ': [[node1, node2, node3], peer({isSkewed: true}, node3)],
  'at a site of one node, only that': [[node3], {self: node3}],
});

const deadline =
  (lastMs: number) =>
  ({engine, service}: Scene) => {
    const nodeLease = {presumed: new NodeLease(engine), proven: new NodeLease(engine, 'proven')};
    const {stopMs, endMs} = deadlineOf(engine, service, {nodeLease, lastMs: now + lastMs});
    return [stopMs - now, endMs - now];
  };

cases('the first deadline', deadline(Infinity), [], {
  'is that of the proven lease': [[5_050, 8_050]],
  'of a new daemon is presumed, with half of the stop': [[5_750, 7_250], newDaemon],
  'without a lease leaves time for a stop': [[1_500, 3_000], broken(), silent()],
  'of a start without a lease has passed': [
    [-54_750, -51_750],
    broken(),
    silent(),
    here({state: 'STARTING'}),
  ],
});

cases('a deadline that the guard holds', deadline(2_000), here({state: 'STARTING'}), {
  'moves with a proven lease': [[5_050, 8_050]],
  'does not move with a presumed one': [[500, 2_000], newDaemon],
  'stays if the lease vanishes': [[500, 2_000], broken(), silent()],
});

const addressesEnd = ({engine, service}: Scene) => {
  const endMs = addressesEndMs(engine, service);
  return endMs && endMs - now;
};

cases('the addresses go', addressesEnd, diskless, {
  'a dead time after the last beat': [4_350],
  'a dead time after a beat out of turn': [4_750, guard({beatMs: ago(100)})],
  'a dead time after a beat that is due': [4_850, own({nextBeatMs: now})],
  'also if the peer has not reported the service': [4_350, noClaim],
  'not for a silent peer': [null, silent()],
  'not for a frozen peer': [null, peer({frozen: true})],
  'not for a drained peer': [null, peer({drained: true})],
  'not for a peer that leaves': [null, peer({leaving: true})],
  'not for a peer on which it is stopped by order': [null, says('FROZEN_STOP')],
  'not if takeovers are manual': [null, {takeover: 'manual'}],
  'not if the service does not fail over': [null, {web: {orchestrate: 'start'}}],
});

cases('the disks carry a report of 3 s ago', ({engine}) => isReportStored(engine, ago(3_000)), [], {
  'if a write began half an interval later': [true, written(2_000)],
  'not if it began earlier': [false, written(2_001)],
  'not on one of two': [false, written(100, 5_000)],
  'on two of three': [true, written(5_000, 100, 100)],
  'not on a disk that was never written': [false, disk({writeMs: null})],
  'on the witness alone': [true, {etcd: true}, broken()],
});

cases('this node has a medium', ({engine}) => hasStore(engine), [], {
  'with a disk': [true],
  'not with a broken one': [false, broken()],
  'not with one of two': [false, {disks: 2}, broken()],
  'with two of three': [true, {disks: 3}, broken()],
  'not with a link': [false, diskless],
  'with etcd': [true, witness],
  'not with an etcd that is away': [false, witness, etcdDown],
  'with etcd beside a broken disk': [true, {etcd: true}, broken()],
});

cases('this node is alone', ({engine}) => isAlone(engine), silent(), {
  'beside a silent peer': [true],
  'beside one that has left': [true, left()],
  'beside a dead one': [true, confirmed()],
  'not beside one that joins': [false, peer({state: 'joining'})],
  'not while a third node lives': [false, three],
  'not if one slot is damaged': [false, {disks: 2}, on('hb#3', {fault: 'torn'})],
  'not if the disk may be a copy': [false, stillSlot],
  'not if the slot on the witness is damaged': [
    false,
    {etcd: true},
    on(witnessId, {fault: 'torn'}),
  ],
  'not without a medium': [false, broken(), guard({stallGraceUntilMs: now})],
  'without one just after a stall': [true, broken(), guard({stallGraceUntilMs: now + 1})],
});

cases(
  'a confirmation replaces the lease',
  ({engine}) => confirmationsReplaceLease(engine),
  broken(),
  {
    'without a medium': [true, confirmed()],
    'not with one': [false, confirmed(), disk({fault: null})],
    'not if there is none': [false, silent()],
  },
);
