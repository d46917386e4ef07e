/** The promises to store the replication record and to read it, and what depends on them. */

import {rulesOf} from '../../../src/fsm/service-machine.ts';
import {refuseUnsafePromotion} from '../../../src/ownership/promotion.ts';
import {hasPromisedToRead} from '../../../src/ownership/read-promise.ts';
import {StartRequest} from '../../../src/ownership/start-request.ts';
import {canStoreRecord, peerAwaitingStore} from '../../../src/ownership/store-promise.ts';
import {usesStorePromise} from '../../../src/ownership/store-promise.ts';
import type {StorePromise} from '../../../src/state/replication.ts';
import {Replica} from '../../../src/replica/replica.ts';
import {cases, node1, node2, node3, now, type Scene, type Twist} from './scene.ts';
import {
  broken,
  confirmed,
  copying,
  diskless,
  fenced,
  link,
  etcd,
  etcdDown,
  oldEntry,
  oldRelease,
} from './twists.ts';
import {majority, ordered, peer, recorded, recordOf} from './twists.ts';
import {cluster, fence, reports, says, silent, three, trusted, witness} from './twists.ts';

const awaited = copying('awaited');
const uses = ({engine, service}: Scene) => usesStorePromise(engine, service);

cases('the promise to store the record', uses, [], {
  'applies to synchronous replication with a disk': [true, awaited],
  'applies to synchronous replication with a witness': [true, awaited, witness],
  'does not apply to a service without replicas': [false],
  'does not apply to scheduled replication': [false, copying('scheduled')],
  'does not apply without a medium': [false, awaited, diskless],
  'does not apply where quorum acts as the lease': [false, awaited, majority],
});

const canStore = ({engine}: Scene) => canStoreRecord(engine);
const unwritableWitness = etcd({fault: 'the database is full'});

cases('a node can store its record', canStore, [], {
  'on a working disk': [true],
  'on a working disk although its link has failed': [true, link({fault: 'ENETDOWN'})],
  'on two of three disks': [true, {disks: 3}, broken()],
  'on a working witness': [true, witness],
});

cases('a node cannot store its record', canStore, [], {
  'if its only disk has failed': [false, broken()],
  'if one of two disks has failed': [false, {disks: 2}, broken()],
  'if the witness is unreachable': [false, witness, etcdDown],
  'if the witness rejects writes': [false, witness, unwritableWitness],
  'if the disk works but the witness does not': [false, {etcd: true}, etcdDown],
  'if the witness works but the disk does not': [false, {etcd: true}, broken()],
});

const sent =
  (report: {stored: 'yes' | 'no'} | null): Twist =>
  ({service}) =>
    Object.assign(service.replication, {sent: report});
const promise =
  (change: Partial<StorePromise>): Twist =>
  ({service}) =>
    Object.assign(service.replication.storePromise, change);
/** This node's report is not on the medium yet, and node2 may rely on it. */
const unstored: Twist = [awaited, sent({stored: 'no'})];
const released = promise({releasedBy: new Set([node2])});
const relying = ({engine, service}: Scene) => peerAwaitingStore(engine, service)?.name ?? null;

cases('a report must be stored first', relying, unstored, {
  'for a peer that has not released this node': [node2],
  'for a peer that was fenced': [node2, fenced],
  'for a peer that this daemon has never heard': [node2, peer({incarnation: 0})],
  'for the third node if only the second has released this node': [node3, three, released],
});

cases('no peer waits for the report', relying, unstored, {
  'once it is stored': [null, sent({stored: 'yes'})],
  'before there is one': [null, sent(null)],
  'if the replication is not synchronous': [null, copying('scheduled')],
  'if an operator has confirmed that the peer is off': [null, confirmed()],
  'if the peer has released this node': [null, released],
  'if a stored record already excludes the peer': [
    null,
    promise({excluded: {nodes: [node2], version: 1}}),
  ],
  'if the service does not list the peer': [null, {web: {nodes: [1]}}],
});

function start({engine, service, reading}: Scene): unknown {
  const request = new StartRequest(engine, service, reading);
  for (const rule of rulesOf.service) request.passes(rule);
  return request.refusal;
}

/** The standby was fenced just now, so that this proof is not outdated. */
const standbyFenced: Twist = [recorded(node1, [node2]), fenced, fence({sinceMs: now})];

cases('a start after fencing', start, [unstored, standbyFenced], {
  'waits until its report is stored': ['unacknowledged'],
  'proceeds when its report is stored': [null, sent({stored: 'yes'})],
  'does not wait for the medium if it is forced': [null, ordered('start', true)],
});

const promotion = (scene: Scene) =>
  refuseUnsafePromotion(scene.engine, scene.service, [scene.peer]);
/** This daemon has not heard node2, and its predecessor has relied on node2's promise. */
const blackout: Twist = [
  awaited,
  silent(),
  ({service}) => {
    const state = {record: recordOf(node2, [node1]), isUnsure: false};
    Object.assign(service, {
      replica: new Replica(node1, state, [node2]),
    });
  },
  promise({isRelied: true}),
  trusted({brokenMs: -Infinity}),
];
const unheard = 'copy-unheard';

cases('after a blackout a standby is promoted alone', promotion, blackout, {
  'if the disk shows the last record of the primary': [null, reports()],
  'if the witness shows that record': [null, witness, reports()],
});

cases('after a blackout a standby waits for the primary', promotion, blackout, {
  'if it has not relied on the promise': [unheard, reports(), promise({isRelied: false})],
  'if the primary may have a different configuration': [unheard, reports(), peer({isSkewed: true})],
  'if the disk cannot be read': [unheard, reports(), broken()],
  'if the previous daemon did not know the disk': [unheard, reports(), trusted({brokenMs: 0})],
  'if the primary has left no record': [unheard],
  'if the primary was about to start the service': [unheard, reports(), says('START_READY')],
});

const hasPromised = (scene: Scene) => hasPromisedToRead(scene.engine, scene.service, scene.peer);
/** This node is the primary, and only fencing permits a takeover of its service. */
const byFencing: Twist = [
  {web: {serviceClass: 'data'}, fence: 'off'},
  awaited,
  recorded(node1, [node2]),
];
const byLease = {web: {serviceClass: 'exclusive'}} as const;

cases('a primary relies on its standby to read the record', hasPromised, byFencing, {
  'if the standby has announced the promise': [true, reports({readsStore: true})],
  'if it has announced the promise with a witness': [true, witness, reports({readsStore: true})],
  'if a standby of release 0.6 needs no witness to keep it': [
    true,
    oldRelease,
    reports({readsStore: true}),
  ],
  'if it has announced the promise under a different configuration': [
    true,
    reports({readsStore: true}),
    peer({isSkewed: true}),
  ],
});

cases('a primary does not rely on its standby to read the record', hasPromised, byFencing, {
  'before the standby has reported': [false],
  'if the report contains no promise': [false, reports()],
  'if its heartbeats show release 0.6 beside a witness': [
    false,
    witness,
    oldRelease,
    reports({readsStore: true}),
  ],
  'if the witness shows release 0.6': [false, witness, oldEntry(), reports({readsStore: true})],
  'if the promise was made to another primary': [
    false,
    three,
    reports({readsStore: true, record: recordOf(node3, [node2])}),
  ],
  'if the promise comes without a record': [false, reports({readsStore: true, record: null})],
  'without an announcement if an expired lease permits a takeover': [false, byLease, reports()],
  'without an announcement if there is no fence device': [false, cluster({fences: []}), reports()],
});
