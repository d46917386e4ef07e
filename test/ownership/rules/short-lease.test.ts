/** The short lease: when that of a peer has ended, and how far our own reaches. */

import {diskId} from '../../../src/base/common/ids.ts';
import {storeMayShowShortLease, isAlone} from '../../../src/ownership/alone.ts';
import {addressesEndMs, deadlineOf} from '../../../src/ownership/deadline.ts';
import {longLeaseDeadlines, NodeLease} from '../../../src/ownership/node-lease.ts';
import {shortEndMs, shortEvidence} from '../../../src/ownership/short-lease.ts';
import type {ThirdNodeReport} from '../../../src/state/peer.ts';
import {cases, node2, node3, node4, now, type Scene, type Twist} from './scene.ts';
import {
  ago,
  broken,
  cluster,
  disk,
  heard,
  left,
  link,
  majority,
  etcd,
  oldRelease,
  witnessId,
} from './twists.ts';
import {on, peer, silent, three, witness} from './twists.ts';

const short = {lease: 'short'} as const;
const long = cluster({lease: 'long'});
/** node2 had the short lease, and was last heard a dead time and a second ago. */
const gone: Twist = [short, peer({lease: 'short'}), silent(node2, 6_000)];
const isShort: Twist = ({lease}) => (lease.isShort = true);
/** These nodes and stores may take our lease for short. */
const unaware =
  (...names: readonly string[]): Twist =>
  ({lease}) =>
    (lease.unaware = names);
const unawareEtcd: Twist = ({lease}) => (lease.unaware = [...lease.unaware, witnessId]);
/** What a third node has last heard of node2. We have its heartbeat 100. */
const report = (change: Partial<ThirdNodeReport> = {}, node = node3): Twist => [
  peer({reportedMs: ago(100), daemonSinceMs: 0}, node),
  ({engine}) =>
    engine.peers.get(node)!.thirdNodeReports.set(node2, {
      incarnation: 1,
      sequence: 100,
      advancedMs: ago(2_000),
      heardMs: null,
      ...change,
    }),
];
const later = report({sequence: 101});
const neverHeard = peer({incarnation: 0, wasEverConnected: false});

cases('the short lease of a peer ends', (s) => shortEndMs(s.engine, s.peer) - now, gone, {
  'a dead time after its last sign': [-1_000],
  'a dead time after our link has come back': [3_000, link({watchedSinceMs: ago(2_000)})],
  'never if our files have the long lease': [Infinity, long],
  'never if it has asked for the long lease': [Infinity, peer({lease: 'long'})],
  'never if it has a later daemon': [Infinity, peer({latestIncarnation: 2})],
  'half a lease later if only an earlier daemon heard it': [3_000, peer({wasEverConnected: false})],
  'half of the longest lease later': [4_000, {etcd: true}, peer({wasEverConnected: false})],
  'no later after a goodbye': [-1_000, peer({wasEverConnected: false}), left(node2, 6_000)],
  'never if nothing is known of it': [Infinity, neverHeard],
  'later if a node of the majority has heard more': [3_000, majority, later],
  'no later if it has heard the same': [-1_000, majority, report()],
  'no later where a majority is no lease': [-1_000, three, later],
});

const evidence = ({engine, peer: one}: Scene) => shortEvidence(engine, one).short;
const onDisks = (scene: Scene) => evidence(scene)?.onDisks;
const byMajority = (scene: Scene) => evidence(scene)?.byMajority;
const asking: Twist = ({engine}) => (engine.ownLease.askedSequence = 100);
const askedOn = (name: string): Twist => peer({askedOn: new Set([diskId(name)])});

cases('the disks show that it has not asked for the long lease', onDisks, [gone, asking], {
  'after a read': [true],
  'not before the short one has ended': [undefined, silent(node2, 4_999)],
  'at its end': [true, silent(node2, 5_000), disk({readMs: now})],
  'not by a read from before that': [false, disk({readMs: ago(1_001)})],
  'not without a read': [false, disk({readMs: null})],
  'not while our own lease is short': [false, isShort],
  'not by a read from before our own request': [false, disk({readSequence: 99})],
  'not if its slot was never found': [false, on('hb#2', {watchedMs: 0})],
  'not if one disk of three has its request': [false, {disks: 3}, askedOn('hb#4')],
  'after a read of the disk and the witness': [true, {etcd: true}],
  'not without a read of the witness': [false, {etcd: true}, etcd({readMs: null})],
  'not by the witness without the disk': [false, {etcd: true}, disk({readMs: null})],
  'not if only the witness has its request': [false, {etcd: true}, askedOn(witnessId)],
  'not by the outdated slot of a peer of release 0.6': [false, witness, oldRelease],
});

const newThird = (ms: number): Twist => peer({daemonSinceMs: ago(ms)}, node3);
const four = [{nodes: 4}, report({}, node4)];

cases('a majority has missed it', byMajority, [gone, majority, report()], {
  'with one more node of three': [true],
  'not with one more of four': [false, {nodes: 4}],
  'with two more of four': [true, four],
  'by a report from the end of the lease': [true, peer({reportedMs: ago(1_000)}, node3)],
  'not by an earlier one': [false, peer({reportedMs: ago(1_001)}, node3)],
  'by a node that is a round ahead': [true, report({sequence: 101, advancedMs: ago(6_000)})],
  'not by one that may have granted more': [false, report({sequence: 102, advancedMs: 0})],
  'not by one that has never heard it': [false, report({sequence: 0})],
  'not by one that knows another daemon': [false, report({incarnation: 2, advancedMs: 0})],
  'not by one that does not hear us': [false, peer({proven: false}, node3)],
  'not by one with other files': [false, peer({configDigest: 'other'}, node3)],
  'by a new daemon from before its last answer': [true, newThird(6_001)],
  'not by a later one': [false, newThird(6_000)],
  'not if it has never answered': [false, newThird(11_999), heard({echoMs: null})],
  'by any daemon after the wait for a long lease': [true, newThird(12_000), heard({echoMs: null})],
});

cases('no majority has missed it', byMajority, gone, {
  'where that is no lease, even if it does not count': [
    false,
    peer({confirmedDead: {bootId: 'boot'}}),
  ],
});

const unwritten = (index = 0): Twist => disk({writeMs: null}, index);

cases('with the short lease a node is alone', (s) => isAlone(s.engine), [short, silent()], {
  'if its slot asks for the long one': [true],
  'not while the disk may not know that': [false, unaware('hb#2')],
  'not before its first write': [false, unwritten()],
  'before that with the long lease': [true, unwritten(), long],
  'not with one disk of two written': [false, {disks: 2}, unwritten()],
  'with two of three': [true, {disks: 3}, unwritten()],
  'not with one of three': [false, {disks: 3}, unwritten(), unwritten(1)],
  'with etcd alone': [true, witness],
});

cases('a medium may take our lease for short', (s) => storeMayShowShortLease(s.engine), short, {
  'not if only a node does': [false, unaware(node2)],
  'if one disk of two does': [true, {disks: 2}, unaware('hb#3')],
  'if etcd does': [true, {etcd: true}, unawareEtcd],
});

const endsMs = ({engine, service}: Scene) =>
  new NodeLease(engine, 'proven').guardDeadlineMs(service) - now;

cases('the guard ends a service', endsMs, short, {
  'by the long lease if all know of it': [8_050],
  'by the disk if only the peer does not': [7_900, unaware(node2)],
  'by the short promise if neither does': [4_045, unaware(node2, 'hb#2')],
  'by the short promise if etcd does not': [4_045, witness, unaware(node2), unawareEtcd],
  'by etcd if it knows': [9_900, witness, unaware(node2)],
});

const afterRequest = ({engine}: Scene) =>
  Object.values(longLeaseDeadlines(engine)).map((ms) => ms - now);

cases('a request of the guard would give', afterRequest, [short, {etcd: true}], {
  'the leases of the disk and of etcd': [[7_900, 9_900], unaware('hb#2'), unawareEtcd],
  'nothing on a disk that was not written': [[-Infinity, 9_900], unwritten()],
});

const deadline =
  (lastMs: number) =>
  ({engine, service}: Scene) => {
    const nodeLease = {presumed: new NodeLease(engine), proven: new NodeLease(engine, 'proven')};
    return deadlineOf(engine, service, {nodeLease, lastMs: now + lastMs}).endMs > now;
  };
const leaseless: Twist = [short, broken(), silent(), unaware('hb#2')];

cases('a first deadline leaves time for a stop', deadline(Infinity), leaseless, {
  'not if a medium may take the lease for short': [false],
  'if all know of the long lease': [true, unaware()],
});

cases('a deadline of the long lease stays', deadline(2_000), leaseless, {
  'while that is asked for': [true],
  'not once the lease is short': [false, isShort],
});

const addressesEnd = ({engine, service}: Scene) => addressesEndMs(engine, service)! - now;

cases('the addresses go', addressesEnd, [short, {disks: 2}], {
  'late if each disk knows of the long lease': [5_350],
  'as without disks if one does not': [4_350, unaware('hb#3')],
});

/** The end of the lease, and the begin of the stop. */
const ofMajority = ({engine, service}: Scene) => {
  const lease = new NodeLease(engine, 'proven');
  return [lease.mustBeStoppedMs(service), lease.stopBeginsMs(service)].map((ms) => ms - now);
};
const neverAnswered = [node2, node3].map((node) => heard({echoMs: null}, node));

cases('a majority gives a lease', ofMajority, [short, majority], {
  'with time for a stop if all know of the long one': [[9_800, 6_800]],
  'with time for a stop if one of two others knows': [[9_800, 6_800], unaware(node2)],
  'without time for a stop if none knows': [[4_045, 4_045], unaware(node2, node3)],
  'not to a new daemon': [[-Infinity, -Infinity], unaware(node2), neverAnswered],
});
