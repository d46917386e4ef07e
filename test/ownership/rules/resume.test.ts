/** When a service that was suspended 10 s ago may run again. */

import {rulesOf} from '../../../src/fsm/service-machine.ts';
import {StartRequest} from '../../../src/ownership/start-request.ts';
import {digestOf} from '../../../src/state/peer-release.ts';
import {cases, db, node1, node2, node3, node4, now, web, type Scene, type Twist} from './scene.ts';
import {
  ago,
  broken,
  report,
  copying,
  disk,
  etcd,
  file,
  heard,
  here,
  left,
  etcdDown,
  oldEntry,
  oldRelease,
} from './twists.ts';
import {majority, noClaim, on, own, peer, recorded, reports, says} from './twists.ts';
import {restarted, sharing, silent, stillSlot, three} from './twists.ts';
import {fenced, saved, trusted, witness} from './twists.ts';

function refusal({engine, service, reading}: Scene): unknown {
  const request = new StartRequest(engine, service, reading);
  for (const rule of rulesOf.resume) request.passes(rule);
  return request.refusal;
}
const since =
  (ms: number): Twist =>
  (s) =>
    s.service.lease.suspend(ago(ms));
const known = saved({peers: [node1, node2, node3, node4].map((node) => ({node, incarnation: 1}))});
const suspended: Twist = [here({state: 'UNKNOWN', owner: true, epoch: 2}), since(10_000), known];
const older = (word: string): Twist => [
  {web: {resources: 2}},
  ({service}) => Object.assign(service.config.resources[1]!, {older: word}),
];

cases('beside a living peer a service', refusal, suspended, {
  'resumes': [null],
  'resumes if the peer has run it earlier': [null, report({owner: true})],
  'not if the peer has used the same epoch': ['higher-epoch', report({owner: true, epoch: 2})],
  'resumes if the peer only knows that epoch': [null, report({epoch: 2})],
  'not if the peer runs it': ['higher-epoch', says('STARTED')],
  'not if this node is no owner any more': ['higher-epoch', here({owner: false})],
  'not after a change': ['outcome-unknown', older('changed')],
  'resumes after a rename': [null, older('renamed')],
  'not after its removal': ['outcome-unknown', file({removed: true})],
  'not if another service waits for its thing': [
    'outcome-unknown',
    own({holds: [{holder: db}, {holder: web}]}),
  ],
  'resumes beside the hold of another': [null, own({holds: [{holder: db}]})],
  'not if another service claims its thing': ['outcome-unknown', sharing()],
  'not beside a twin of this node': ['duplicate-node', own({duplicateNode: true})],
  'not without a lease': ['no-right', broken(), heard({echoMs: ago(9_000)})],
  'not by a presumed lease': [
    'no-right',
    disk({writeMs: null, bornMs: now}),
    heard({echoMs: null}),
  ],
  'not if the peer has lost its state': ['outcome-unknown', report({unseen: true})],
  'not if the daemon of the peer has restarted since': ['outcome-unknown', restarted(10_000)],
  'resumes if that daemon was heard before the deadline': [null, restarted(10_001)],
  'not beside a new daemon with a witness either': ['outcome-unknown', restarted(1_000), witness],
  'resumes by the word of the peer beside a restored disk': [null, trusted({brokenMs: now})],
  'not if it has lost its record': [
    'outcome-unknown',
    copying('awaited'),
    recorded(node1, [node2]),
    reports({record: null}),
  ],
  'not before the peer has reported': ['peer-state-unknown', noClaim],
  'not before it has heard of the suspension': ['unacknowledged', peer({ackSequence: 99})],
  'not by a part of its report': ['unacknowledged', peer({complete: false})],
  'not by half a promise': ['unacknowledged', heard({echoMs: ago(2_500)})],
  'resumes by a little more': [null, heard({echoMs: ago(2_499)})],
  'not without a promise': ['unacknowledged', heard({echoMs: null})],
  'resumes by the disk if the peer was last heard before the deadline': [
    null,
    peer({ackSequence: 99, lastSignOfLifeMs: ago(10_001)}),
  ],
  'not if it was heard at the deadline': [
    'unacknowledged',
    peer({ackSequence: 99, lastSignOfLifeMs: ago(10_000)}),
  ],
  'not for good if one of two doubts is final': [
    'outcome-unknown',
    three,
    peer({ackSequence: 99}),
    report({unseen: true}, node3),
  ],
  'resumes without the word of the other site': [
    null,
    {web: {drp: [2]}},
    silent(),
    says('STARTED'),
  ],
  'waits for that word while that site is heard': [
    'unacknowledged',
    {web: {drp: [2]}},
    peer({ackSequence: 99}),
  ],
});

/** The slot was written after the deadline. */
const lateSlot = peer({lastSignOfLifeMs: ago(10_000)});
const tooOld = peer({configDigest: digestOf({configDigest: 'ours'})});
const unknown = 'outcome-unknown';

cases('beside a silent peer, by the disk, it', refusal, [suspended, silent()], {
  'resumes if the slot is older than the deadline': [null, says('START_READY')],
  'not if the slot has a claim': [unknown, lateSlot, says('START_READY')],
  'resumes if it has none': [null, lateSlot],
  'resumes if the peer had not probed yet': [null, lateSlot, says('UNKNOWN'), report({epoch: 2})],
  'resumes if the peer had run it earlier': [
    null,
    lateSlot,
    says('UNKNOWN'),
    report({owner: true}),
  ],
  'not by the slot of a new daemon': [unknown, lateSlot, restarted(10_000)],
  'not by a disk that was restored since': [unknown, trusted({brokenMs: ago(10_000)})],
  'resumes by one that was restored before': [null, trusted({brokenMs: ago(10_001)})],
  'not by a disqualified disk': ['disk-unreadable', trusted({disqualified: 'it lags'})],
  'not by an unverified disk': ['disk-unreadable', trusted({verified: new Set()})],
  'not without a report': [unknown, lateSlot, noClaim],
  'not by a peer without its state': [unknown, lateSlot, report({unseen: true})],
  'not by a part of a report': [unknown, lateSlot, peer({complete: false})],
  'not by a peer with other files': ['config-skew', lateSlot, peer({isSkewed: true})],
  'not by a peer whose release is too old': [unknown, tooOld],
  'resumes if the slot was last written just before the deadline': [
    null,
    peer({lastSignOfLifeMs: ago(10_001)}),
    noClaim,
  ],
  'waits for the read that follows its renewal': ['no-right', disk({readMs: ago(101)})],
  'not without a read': ['disk-unreadable', disk({readMs: null})],
  'not by a renewal at the deadline': [unknown, since(100)],
  'not by a renewal that is half used': [unknown, disk({writeMs: ago(4_000)})],
  'resumes by one that is not': [null, disk({writeMs: ago(3_999)})],
  'not by a slot that was never written': ['disk-unreadable', on('hb#2', {watchedMs: 0})],
  'not by a damaged slot': ['disk-unreadable', on('hb#2', {fault: 'torn'})],
  'not by a disk that may be a copy': ['disk-unreadable', stillSlot],
  'waits for the read of both disks': ['no-right', {disks: 2}, disk({readMs: ago(101)}, 1)],
  'resumes after a whole goodbye': [null, left(), disk({readMs: ago(101)})],
  'waits for the read after a part of one': [
    'no-right',
    left(),
    disk({readMs: ago(101)}),
    peer({complete: false}),
  ],
});

cases('beside a silent peer, by the witness, it', refusal, [suspended, witness, silent()], {
  'resumes with a lease': [null],
  'resumes whatever the peer said long ago': [null, says('STARTED')],
  'resumes although the disk has failed': [null, {disks: 1}, broken()],
  'not if the witness was restored since': [unknown, trusted({brokenMs: ago(10_000)})],
  'resumes if it was restored before': [null, trusted({brokenMs: ago(10_001)})],
  'not by an unverified witness': ['arbiter-unreachable', trusted({verified: new Set()})],
  'not if the slot has a claim': [unknown, lateSlot, says('START_READY')],
  'not without a lease': ['arbiter-unreachable', etcdDown, heard({echoMs: now})],
  'waits for the read that follows its renewal': ['no-right', etcd({readMs: ago(101)})],
  'not if the heartbeats have shown release 0.6': ['arbiter-no-member', oldRelease],
  'not if the witness shows release 0.6': ['arbiter-no-member', oldEntry()],
});

/** This node reaches node3 again since so many ms. A heartbeat interval is 1 s. */
const returned = (ms: number): Twist => peer({stateSinceMs: ago(ms)}, node3);
/** The disk cannot rule out that node2 has taken over. */
const doubted: Twist = [suspended, three, silent(), trusted({brokenMs: ago(10_000)})];

cases('when a partition ends and one peer is still unreachable, a service', refusal, doubted, {
  'waits for two intervals after the return of the other peer': ['peer-unheard', returned(500)],
  'still waits just before they are over': ['peer-unheard', returned(1_999)],
  'is given up when they are over': [unknown, returned(2_000)],
  'is given up at once if the missing peer was fenced': [unknown, returned(500), fenced],
});

const oneWay = peer({proven: false});
const unanswered = peer({wasEverConnected: false});

cases('beside a peer that does not hear this node, a service', refusal, [suspended, witness], {
  'resumes if the witness rules out a takeover': [null, oneWay],
  'resumes by the witness if the peer has never answered': [null, unanswered],
  'waits if the witness was restored since': ['one-way', oneWay, trusted({brokenMs: now})],
  'waits unless the peer reports it as down': ['one-way', oneWay, says('START_READY')],
  'waits if the peer has not reported on it': ['one-way', oneWay, noClaim],
  'waits if there is another objection to the peer': [
    'duplicate-node',
    oneWay,
    heard({hasStranger: true}),
  ],
});

const newsAt =
  (ms: number): Twist =>
  ({engine}) =>
    engine.peers.get(node3)!.thirdNodeReports.set(node2, {
      incarnation: 1,
      sequence: 1,
      advancedMs: ago(ms),
      heardMs: null,
    });

cases('beside a silent peer, by a majority, it', refusal, [suspended, majority, silent()], {
  'resumes if nobody has heard the peer': [null],
  'resumes if that was over a dead time before the deadline': [
    null,
    peer({lastSignOfLifeMs: ago(15_001)}),
    newsAt(15_001),
  ],
  'not if this node heard it later': [unknown, peer({lastSignOfLifeMs: ago(15_000)})],
  'not if the third node did': [unknown, newsAt(15_000)],
  'not if the third node has a new daemon': [
    'quorum-wait',
    peer({daemonSinceMs: ago(10_000)}, node3),
  ],
  'not if it has not answered since': [unknown, since(200)],
  'not with two of four': [
    unknown,
    {nodes: 4},
    peer({daemonSinceMs: ago(10_000)}, node3),
    (s) => {
      s.engine.peers
        .get(node3)!
        .thirdNodeReports.set(node2, {incarnation: 1, sequence: 1, advancedMs: 0, heardMs: null});
    },
  ],
});

const clone = (max: number): Twist => ({
  nodes: 3,
  self: node2,
  web: {flex: {min: 1, target: max, max}},
});
const waits = (node: typeof node1, ms: number): Twist =>
  report({state: 'UNKNOWN', owner: true, sinceMs: ago(ms)}, node);

cases('an instance of a clone', refusal, [suspended, clone(1)], {
  'resumes beside fewer than the limit': [null, clone(2), says('STARTED', node1)],
  'not if one fills it': ['higher-epoch', says('STARTED', node3)],
  'not if a frozen one does': ['higher-epoch', says('FROZEN_START', node3)],
  'resumes beside one on a node that is long silent': [null, says('STARTED', node3), silent(node3)],
  'yields to a suspended one that comes first': ['higher-epoch', waits(node1, 5_000)],
  'waits if that may be a new daemon': ['peer-state-unknown', waits(node1, 4_999)],
  'waits if that is no owner': [
    'peer-state-unknown',
    waits(node1, 5_000),
    report({owner: false}, node1),
  ],
  'waits for one that comes later': ['peer-state-unknown', waits(node3, 5_000)],
  'waits for a report': ['peer-state-unknown', noClaim],
  'resumes beside a stopped owner': [null, report({owner: true}, node1)],
});
