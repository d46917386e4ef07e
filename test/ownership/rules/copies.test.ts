/** When the copy on this node may lack a confirmed write. */

import type {Bid} from '../../../src/replica/roles.ts';
import {
  refuseUnsafePromotion,
  mayHaveForgottenWrites,
  settleDoubts,
} from '../../../src/ownership/promotion.ts';
import {mayContinueWithoutUs, promisesToRead} from '../../../src/ownership/read-promise.ts';
import {isAlive} from '../../../src/state/peer.ts';
import {Replica} from '../../../src/replica/replica.ts';
import {cases, node1, node2, node3, node4, now, type Scene, type Twist} from './scene.ts';
import {
  ago,
  broken,
  confirmed,
  copying,
  disk,
  etcd,
  left,
  majority,
  etcdDown,
  noSlot,
  oldRelease,
} from './twists.ts';
import {noClaim, ordered, own, peer, recorded, recordOf, reports} from './twists.ts';
import {diskless, says, silent, three, witness} from './twists.ts';
import {saved, trusted} from './twists.ts';

const doubt = ({engine, service}: Scene) =>
  refuseUnsafePromotion(
    engine,
    service,
    [...engine.peers.values()].filter((one) => !isAlive(one)),
  );
const replication =
  (change: Partial<Scene['service']['replication']>): Twist =>
  (s) =>
    Object.assign(s.service.replication, change);
const unsure: Twist = ({service: {replica}}) =>
  replica.believe({record: replica.record, isUnsure: true});
const bid =
  (node: typeof node1, score: number, change: Partial<Bid> = {}): Twist =>
  ({service}) => {
    service.ready.election ??= {bids: new Map()} as never;
    service.ready.election.bids.set(node, {score, isFinal: true, isBarred: false, ...change});
  };
const pending = {isFinal: false};
const [behind, unheard, waits] = ['copy-behind', 'copy-unheard', 'waiting-for-probe'];
const awaited = copying('awaited');

cases('by the record a copy', doubt, [awaited, recorded(node2, [])], {
  'that is left out is behind': [behind],
  'is behind a silent writer': [behind, silent()],
  'is behind a writer that the service does not list': [behind, {web: {nodes: [1]}}],
  'is behind a writer that was removed': [behind, recorded(node4, [])],
  'is promoted by force': [null, ordered('start', true)],
  'does not exist': [null, (s) => Object.assign(s.service.replication, {schemeOf: () => null})],
  'that is named is complete': [null, recorded(node2, [node1]), reports()],
  'is not if the records disagree': [
    behind,
    recorded(node2, [node1]),
    reports({record: recordOf(node1, [])}),
  ],
  'is not if the saved state is old': [behind, recorded(node2, [node1]), unsure],
  'is not then as the writer of a shared disk': [
    behind,
    copying('awaited', () => false),
    recorded(node1, []),
    unsure,
  ],
  'needs nothing of a writer with the same storage': [null, copying('awaited', () => false)],
  'of a mirror is served by a living writer': [null, copying('mirror'), unsure],
  'of a mirror is behind a silent one': [behind, copying('mirror'), silent()],
  'on a schedule is brought up to date by a move': [null, copying('scheduled')],
  'on a schedule is behind a silent writer': [behind, copying('scheduled'), silent()],
  'that has reached the writer is complete': [null, bid(node1, 5), bid(node2, 5)],
  'is not by positions that are not known': [behind, bid(node1, 0), bid(node2, 0)],
  'is not by a position that may grow': [behind, bid(node1, 5), bid(node2, 5, pending)],
  'is not by the position of a silent node': [behind, bid(node1, 5), bid(node2, 5), silent()],
  'is not by the scores of an agent': [behind, copying('agent'), bid(node1, 5), bid(node2, 5)],
});

cases(
  'one of two copies',
  doubt,
  [three, awaited, recorded(node2, [node1, node3], {acks: 1}), left()],
  {
    'is complete if it is the further one': [null, bid(node1, 5), bid(node3, 5)],
    'is behind the further one': [behind, bid(node1, 4), bid(node3, 5), bid(node4, 1, pending)],
    'waits for the other': [waits, bid(node1, 4), bid(node3, 0, pending)],
    'is behind without any position': [
      behind,
      {nodes: 4},
      recorded(node2, [node1, node3, node4], {acks: 1}),
    ],
  },
);

cases(
  'beside a living writer a standby',
  doubt,
  [awaited, recorded(node2, [node1]), bid(node1, 4)],
  {
    'that reaches as far is complete': [null, bid(node2, 4)],
    'that ends earlier is behind': [behind, bid(node2, 5)],
    'lacks only what was not confirmed if it was watched': [
      null,
      bid(node2, 5),
      replication({hasRunUninterrupted: true}),
    ],
    'is not compared by an agent': [null, bid(node2, 5), copying('agent')],
    'waits for its own position': [waits, bid(node1, 9, pending), bid(node2, 4)],
    'waits for that of the writer': [waits],
    'waits for it after a stop': [waits, says('FROZEN_STOP')],

    'does not wait for a failed writer': [null, says('START_FAILED')],
    'does not wait for one without a report': [null, noClaim],
    'does not wait for a frozen one': [null, peer({frozen: true})],
    'does not wait for an unfit one': [null, peer({unfit: true})],
    'goes by the last position of such a writer': [
      behind,
      peer({frozen: true}),
      bid(node2, 5, pending),
    ],
  },
);

cases(
  'a writer that has crashed',
  doubt,
  [copying('agent'), recorded(node1, [node2]), replication({isReloaded: true})],
  {
    'yields to a standby that has stayed up': [behind, reports()],
    'yields to one that is being checked': [
      behind,
      bid(node2, 0, {isBarred: true, isFinal: false}),
    ],
    'yields to one that is ready': [behind, bid(node2, 1), noClaim],
    'goes on if it has lost nothing': [null, replication({isReloaded: false})],
    'goes on if the standby has crashed too': [null, reports({isReloaded: true})],
    'goes on if the agent bars it': [null, bid(node2, 0, {isBarred: true})],
    'goes on if its promotion has failed': [null, says('START_FAILED')],
    'goes on if it is gone': [null, left()],
    'goes on if it is at the other site': [null, {web: {drp: [2]}}],
  },
);

/** This daemon has not heard the node. */
const neverHeard =
  (node = node2): Twist =>
  ({service}) => {
    const {record} = service.replica;
    Object.assign(service, {
      replica: new Replica(node1, {record, isUnsure: false}, [node]),
    });
  };
/** This node had no lease for a while. */
const lapsed =
  (node = node2): Twist =>
  (s) =>
    s.service.replica.lapse([node], ago(30_000));
/** The node had a lease when it was last heard. */
const leased: Twist = (s) => s.service.replica.hear(node2, {nowMs: ago(60_000), isLeased: true});
const alone = recorded(node1, []);
const loneAgent = [copying('agent'), alone, trusted({brokenMs: -Infinity})];

cases('a silent node that was never heard', doubt, [awaited, silent()], {
  'may have written': [unheard, neverHeard()],
  'may have, though it was left out': [unheard, alone, neverHeard()],
  'can not have beside an agent that wrote alone': [null, loneAgent, neverHeard()],
  'can if the disk is new': [unheard, loneAgent, trusted({brokenMs: 0}), neverHeard()],
  'can if no disk shows that this state is current': [unheard, loneAgent, diskless, neverHeard()],
  'can if that disk cannot be read': [unheard, loneAgent, broken(), neverHeard()],
  'can not if the agent has run since this boot': [
    null,
    loneAgent,
    diskless,
    neverHeard(),
    (s) => (s.service.replication.primaryBoot = s.engine.bootId),
  ],
  'can if it ran in an earlier boot': [
    unheard,
    loneAgent,
    diskless,
    neverHeard(),
    replication({primaryBoot: 'earlier'}),
  ],
  'can not if this daemon has heard it': [null, loneAgent, diskless, lapsed()],
  'can not with the same storage': [
    null,
    copying('agent', () => false),
    alone,
    diskless,
    neverHeard(),
  ],
  'can if it may not know that': [
    unheard,
    copying('agent'),
    alone,
    replication({earlierSyncSets: [recordOf(node1, [])]}),
    neverHeard(),
  ],
  'can if the agent had a standby': [
    unheard,
    copying('agent'),
    recorded(node1, [node2]),
    neverHeard(),
  ],
  'can if another agent wrote alone': [
    unheard,
    three,
    copying('agent', (from) => from === node2),
    recorded(node3, []),
    neverHeard(),
  ],
  'can before the first record': [unheard, copying('agent'), neverHeard()],
  'is no source with the same storage': [null, copying('awaited', () => false), neverHeard()],
  'is no source of a schedule at the other site': [
    null,
    copying('scheduled'),
    {web: {drp: [2]}},
    neverHeard(),
  ],
  'is one at this site': [unheard, copying('scheduled'), neverHeard()],
  'is one of a database at the other site': [unheard, {web: {drp: [2]}}, neverHeard()],
  'is found behind one that is out': [unheard, three, silent(node3), neverHeard(node3)],
});

cases('a node that was removed', doubt, awaited, {
  'may have written if it was named': [unheard, recorded(node1, [node4]), lapsed(node4)],
  'may have as the writer': [unheard, recorded(node4, [node1]), neverHeard(node4)],
  'has not if it was left out': [null, alone, neverHeard(node4)],
  'has not with the same storage': [
    null,
    copying('awaited', () => false),
    recorded(node1, [node4]),
    lapsed(node4),
  ],
  'has not as a standby while this node had its lease': [
    null,
    {web: {nodes: [1]}},
    recorded(node1, [node2]),
    leased,
  ],
  'may have made the first record while this node had none': [unheard, lapsed(node4)],
  'is not doubted before that for being unheard': [null, neverHeard(node4)],
  'is not forgotten as a stranger': [
    null,
    {web: {nodes: [1]}},
    neverHeard(),
    reports({isUnsure: true}),
  ],
});

const standby = recorded(node2, [node1]);

cases(
  'a silent node that was about to start',
  doubt,
  [three, awaited, silent(), says('START_READY')],
  {
    'keeps this complete copy in its record': [null, recorded(node3, [node1])],
    'does so as the writer': [
      null,
      recorded(node2, [node1, node3], {acks: 1}),
      bid(node1, 5),
      bid(node3, 5),
    ],
    'does so before the first record': [null],
    'may leave out one that has only caught up': [
      unheard,
      recorded(node3, []),
      bid(node1, 5),
      bid(node3, 5),
    ],
    'may have run while this node had no lease': [unheard, standby, lapsed(), reports()],
    'may have if it was starting': [unheard, says('STARTING'), standby, lapsed(), reports()],
    'has not if it has left': [null, left(), standby, lapsed()],
  },
);

cases('after a lapse a silent node', doubt, [awaited, silent(), standby, lapsed()], {
  'has stored its record on the disk': [null, reports()],
  'may have stored none': [unheard],
  'has stored it on the witness': [null, witness, reports()],
  'may have stored none on the witness': [unheard, witness],
  'has told a majority': [null, majority],
  'is doubted also as a standby': [unheard, recorded(node1, [node2])],
  'is not doubted as the writer of a mirror': [null, copying('mirror')],
});

const lately = peer({stateSinceMs: ago(5_000)});
const dead = peer({state: 'dead'});

cases('the last record of a silent writer', doubt, [awaited, silent(), standby, leased], {
  'was read from the disk': [null, disk({readMs: ago(55_000)})],
  'can not be read': [unheard, broken()],
  'was never read': [unheard, disk({readMs: null})],
  'is being read': [unheard, broken(), peer({stateSinceMs: ago(4_999)})],
  'was not read by the deadline': [unheard, broken(), lately],
  'is not asked of a standby': [null, broken(), recorded(node1, [node2])],
  'is not on a disk that came later': [unheard, own({viewSinceMs: ago(59_999)})],
  'is on one that came with the doubt': [null, own({viewSinceMs: ago(60_000)})],
  'is not on a disk that was restored since': [unheard, trusted({brokenMs: ago(60_000)})],
  'is on one that was restored before': [null, trusted({brokenMs: ago(60_001)})],
  'is not on a disqualified disk': [unheard, trusted({disqualified: 'it lags'})],
  'is not on a witness that was restored since': [
    unheard,
    witness,
    trusted({brokenMs: ago(60_000)}),
  ],
  'is on the witness although the disk has failed': [null, {etcd: true}, broken()],
  'is on the disk although the witness has failed': [null, {etcd: true}, etcdDown],
  'was read on the witness after the node was off': [
    null,
    witness,
    dead,
    etcd({readMs: ago(55_000)}),
  ],
  'was not read after that': [unheard, witness, dead, etcd({readMs: ago(55_001)})],
  'is known to a majority': [null, majority, reports({}, node3)],
  'is not to a node without its state': [unheard, majority, reports({isUnsure: true}, node3)],
  'is not to a silent one': [unheard, majority, silent(node3, 90_000)],
  'is to one that was off before': [
    null,
    majority,
    confirmed(node3),
    peer({stateSinceMs: 0}, node3),
  ],
  'is to one that had left before': [null, majority, left(node3, 90_000)],
  'is not to one that left then': [unheard, majority, left(node3, 65_000)],
  'is not to two of four': [unheard, majority, {nodes: 4}, silent(node4)],
});

cases('a node that has lost its state', doubt, [awaited, standby], {
  'may have written while it was doubted': [unheard, lapsed(), reports({record: null})],
  'has not otherwise': [null, reports({record: null})],
});

/** This daemon first heard the present daemon of node3 so long ago. */
const knownFor = (ms: number): Twist =>
  saved({peers: [{node: node3, incarnation: 1, since: new Date(ago(ms)).toISOString()}]});
const forgetful = [awaited, recorded(node1, [node2]), reports({isUnsure: true}), lapsed()];

cases('a standby without its state, beside a third node,', doubt, [forgetful, reports({}, node3)], {
  'has not written if that one would know': [null, majority, knownFor(35_001)],
  'may have if that daemon is new': [unheard, majority, knownFor(35_000)],
  'may have if that node is unreachable': [unheard, majority, knownFor(35_001), silent(node3)],
  'may have if that node has no state': [
    unheard,
    majority,
    knownFor(35_001),
    reports({isUnsure: true}, node3),
  ],
  'may have with a lease on the disk': [unheard, three, knownFor(35_001)],
  'may have as an agent': [unheard, majority, knownFor(35_001), copying('agent')],
  'may have before this daemon started': [
    unheard,
    majority,
    saved({peers: [{node: node3, incarnation: 1}]}),
    neverHeard(),
  ],
});

cases(
  'a node has forgotten',
  (s) => mayHaveForgottenWrites(s.engine, s.service, node2),
  [awaited, standby],
  {
    'not with its record': [false, reports()],
    'not without a report': [false],
    'if it says so': [true, reports({isUnsure: true})],
    'if it has no record': [true, reports({record: null})],
    'not before the first one': [
      false,
      (s) => s.service.replica.believe({record: null, isUnsure: false}),
      reports(),
    ],
    'before the first one if it says so': [
      true,
      (s) => s.service.replica.believe({record: null, isUnsure: false}),
      reports({isUnsure: true}),
    ],
    'not as half of a mirror': [false, copying('mirror'), reports({record: null})],
    'not with the same storage': [false, copying('awaited', () => false), reports({record: null})],
    'not without copies': [
      false,
      (s) => Object.assign(s.service.replication, {schemeOf: () => null}),
      reports({record: null}),
    ],
    'not if it was left out': [false, alone, reports({record: null})],
    'if it may not know that': [
      true,
      alone,
      replication({earlierSyncSets: [recordOf(node1, [node3]), recordOf(node1, [node2, node3])]}),
      reports({record: null}),
    ],
    'not if only another standby may not know that it was left out': [
      false,
      alone,
      replication({earlierSyncSets: [recordOf(node1, [node3])]}),
      reports({record: null}),
    ],
  },
);

const settled = ({engine, service}: Scene) => (
  settleDoubts(engine, service),
  service.replica.doubts.size === 0
);

cases('a doubt ends', settled, [awaited, standby, leased], {
  'when the node is off and its record was read': [true, confirmed()],
  'when it has left': [true, left()],
  'not while it is only silent': [false, silent()],
  'not if the record was not read': [false, confirmed(), broken()],
  'not if it has lost its state': [false, left(), reports({record: null})],
  'not with its removal': [false, left(), lapsed(node4)],
});

/** Data on a disk that is no lease for it: only fencing proves node2 out. */
const byFencing: Twist = [
  {web: {serviceClass: 'data'}, fence: 'off'},
  copying('awaited'),
  recorded(node2, [node1]),
];
const byLease = {web: {serviceClass: 'exclusive'}} as const;
const doubting: Twist = ({service}) => service.replica.hear(node2, {nowMs: now, isLeased: true});
const promises = ({engine, service}: Scene) => promisesToRead(engine, service);

cases('a standby promises to read the stored record', promises, [byFencing, doubting], {
  'while it can read the disk': [true],
  'not while it can not': [false, disk({fault: 'EIO'})],
  'not while it does not write to the disk': [false, disk({writeMs: ago(60_000)})],
  'while the witness has a slot of the writer': [true, witness],
  'not while it has none': [false, witness, noSlot],
  'not while the writer runs release 0.6': [false, witness, oldRelease],
  'not while etcd is away': [false, witness, etcdDown],
  'not without a disk or etcd': [false, diskless],
  'not of a service that may run twice': [false, {web: {serviceClass: 'address'}}],
  'also without the disk where a lease is the proof': [true, byLease, disk({fault: 'EIO'})],
  'but not for a watchdog beside fencing': [false, peer({watchdogMs: 4_000}), disk({fault: 'EIO'})],
  'not for a copy that is not awaited': [false, copying('mirror')],
  'not to itself': [false, recorded(node1, [node2])],
});

cases('a standby promises nothing', promises, [], {
  'without a record': [false],
  'before it has its doubt': [false, byFencing],
});

const goesOn = (s: Scene) => mayContinueWithoutUs(s.engine, s.service, s.peer);
const said = (readsStore: boolean, sequence = 100): Twist =>
  replication({hasPromised: true, sent: {word: {readsStore}, sequence} as never});

cases('the writer may go on unheard', goesOn, [byFencing, disk({fault: 'EIO'})], {
  'not if this node can not read, and has promised nothing': [false],
  'not by a word that was no promise': [false, said(true), replication({hasPromised: false})],
  'not if it has sent nothing': [false, replication({hasPromised: true, sent: null})],
  'if it can read': [true, disk({fault: null})],
  'if a lease is the proof': [true, byLease],
  'while the promise stands': [true, said(true)],
  'until it has heard the end of the promise': [true, said(false, 101)],
  'not after that': [false, said(false)],
  'if the heartbeat may have had no room for that': [true, said(false), own({isPartial: true})],
});
