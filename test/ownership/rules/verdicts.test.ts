/** Verdicts on the evidence as the engine collects it: endings, long leases, unguarded services. */

import {byAddition} from '../../../src/base/common/proof.ts';
import {cases, node2, node3, now, web, type Scene, type Twist} from './scene.ts';
import {
  ago,
  broken,
  confirmed,
  diskless,
  heard,
  left,
  marked,
  member,
  newOrders,
} from './twists.ts';
import {on, peer, row, says, silent, three, witness} from './twists.ts';

function verdict({reading, peer: other, service}: Scene): unknown {
  const {decision, cause, waitMs} = reading.judged(other, web, service.config.serviceClass).verdict;
  return {reason: `${decision} ${cause.reason}`, detail: cause.detail, waitMs};
}
const partial = peer({guard: 'partial'});
const watched: Twist = [member({watchdogMs: 5_000}), peer({watchdogMs: 5_000})];
const frozen: Twist = [peer({frozen: true}), says('STARTED')];
const leased = row({present: {life: 2}});
const hearsay: Twist = ({engine}) =>
  engine.peers
    .get(node3)!
    .witness.set(node2, {incarnation: 2, sequence: 1, advancedMs: now, heardMs: ago(300)});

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
  'is unguarded until its watchdog fires': [
    'wait lease-unguarded',
    partial,
    witness,
    watched,
    marked(),
  ],
  'has a long lease on the disk': ['wait disk-wait', peer({leaseMs: 64_000})],
  'has a long lease in etcd': ['wait arbiter-wait', witness, marked(), member({extraMs: 1_001})],
  'has had one': ['take arbiter-granted', witness, marked(), member({extraMs: 1_000})],
  'has written one disk later than the other': [
    'take disk-lease-expired',
    {disks: 2},
    on('hb#3', {ageMs: 20_000}),
  ],
  'is heard by a third': ['refuse peer-alive', three, hearsay],
  'may have a twin': ['refuse duplicate-node', heard({twinMs: 700})],
  'has left, but holds a lease': ['wait arbiter-wait', witness, left(), leased],
  'holds a lease that its class does not need': [
    'take outside-sees-us',
    witness,
    leased,
    {web: {serviceClass: 'none'}},
  ],
});
