/** Verdicts on the evidence as the engine collects it: endings, long leases, unguarded services. */

import {expect, test} from 'vitest';
import {mayFenceWithoutDelay} from '../../../src/judge/leases.ts';
import {peerEvidence} from '../../../src/ownership/evidence.ts';
import {byAddition} from '../../../src/base/common/proof.ts';
import {cases, node2, node3, now, sceneOf, web, type Scene, type Twist} from './scene.ts';
import {
  ago,
  broken,
  confirmed,
  diskless,
  heard,
  left,
  newOrders,
  etcdDown,
  oldEntry,
  oldRelease,
} from './twists.ts';
import {fence, on, peer, says, silent, three, witness} from './twists.ts';

function verdict({reading, peer: other, service}: Scene): unknown {
  const {decision, cause, waitMs} = reading.judgePeer(
    other,
    web,
    service.config.serviceClass,
  ).verdict;
  return {reason: `${decision} ${cause.reason}`, detail: cause.detail, waitMs};
}
const partial = peer({guard: 'partial'});
const frozen: Twist = [peer({frozen: true}), says('STARTED')];
const hearsay: Twist = ({engine}) =>
  engine.peers
    .get(node3)!
    .thirdNodeReports.set(node2, {incarnation: 2, sequence: 1, advancedMs: now, heardMs: ago(300)});

const wentOff = fence({state: 'confirmed', isSilentSincePowerOff: true, sinceMs: ago(500)});
const linkAndDisk = (scene: Scene): unknown => {
  const {reading, peer: other} = scene;
  return reading.judgePeer(other, web, 'data').verdict.evidence.map(({says: word}) => word);
};

cases('a node that was heard until its device said "off"', verdict, wentOff, {
  'is out': ['take fenced'],
  'is not out before the disk was read': ['refuse peer-alive', fence({sinceMs: now})],
  'is not out after an order to the device': [
    'refuse peer-alive',
    fence({isSilentSincePowerOff: false}),
  ],
  'is not out while a third node hears it': ['refuse peer-alive', three, hearsay],
  'is not out while it holds an etcd lease of release 0.6': [
    'refuse peer-alive',
    witness,
    oldEntry(true),
  ],
});

cases('its evidence', linkAndDisk, [], {
  'is alive while it is heard': [['alive', 'alive']],
  'is silent once it is off': [['silent', 'unchanged'], wentOff],
});

cases('a silent node', verdict, silent(), {
  'has not joined': [
    'take operator-confirmed-dead',
    confirmed(),
    peer({confirmedDead: {by: byAddition, bootId: ''}}),
  ],
  'is frozen': ['refuse peer-node-frozen', frozen, newOrders],
  'may have come back': ['refuse disk-unreadable', left(), broken()],
  'is unguarded': ['refuse lease-unguarded', partial],
  'was frozen': ['refuse lease-unguarded', frozen],
  'is unguarded, and has no lease': ['refuse peer-not-proven-dead', partial, diskless],
  'is unguarded, and still has its lease': ['wait disk-wait', partial, silent(node2, 8_500)],
  'has a long lease on the disk': ['wait disk-wait', peer({leaseMs: 64_000})],
  'has a long lease on the witness': ['wait arbiter-wait', witness, peer({leaseMs: 64_000})],
  'has lost its lease on the witness': ['take arbiter-granted', witness],
  'runs release 0.6 beside a witness': ['refuse arbiter-no-member', witness, oldRelease],
  'runs release 0.6 beside a disk and a witness': [
    'refuse arbiter-no-member',
    {etcd: true},
    oldRelease,
  ],
  'runs release 0.6 without a witness': ['take disk-lease-expired', oldRelease],
  'has written one disk later than the other': [
    'take disk-lease-expired',
    {disks: 2},
    on('hb#3', {ageMs: 20_000}),
  ],
  'is heard by a third': ['refuse peer-alive', three, hearsay],
  'may have a twin': ['refuse duplicate-node', heard({twinMs: 700})],
});

const hasLost =
  (leaseMs = 0) =>
  ({engine, peer: other}: Scene): boolean =>
    mayFenceWithoutDelay(peerEvidence(engine, other), {leaseMs, deadMs: 5_000});

cases('the lease of a node has run out', hasLost(), [], {
  'not while its slot changes': [false],
  'when its slot was seen to stand still for the dead time': [true, silent(node2, 8_100)],
  'not a moment sooner': [false, silent(node2, 8_099)],
  'not if this node lacks the disk': [false, silent(), broken()],
  'not on one of two disks': [false, {disks: 2}, silent(), broken()],
  'on the witness after its dead time': [true, witness, silent(node2, 10_100)],
  'not before that': [false, witness, silent(node2, 10_099)],
  'not on the disk alone beside a witness': [false, {etcd: true}, silent(), etcdDown],
});

cases('a longer lease has run out', hasLost(12_000), [], {
  'not after the dead time': [false, silent(node2, 12_099)],
  'after its own time': [true, silent(node2, 12_100)],
});

test.each([
  [[5_000, 5_000], true],
  [[5_000, 4_999], false],
  [[9_000], false],
])('a majority of two that has missed a node for %j: %s', (quietMs, isLost) => {
  const {engine, peer: other} = sceneOf([]);
  const quorum = {needed: 2, quietMs, waitMs: 16_000, stopMs: 5_000, stepMs: 1_000};
  const evidence = {...peerEvidence(engine, other), quorum};
  expect(mayFenceWithoutDelay(evidence, {leaseMs: 0, deadMs: 5_000})).toBe(isLost);
});
