/** What this node itself, and the other services, have against a start. */

import {resourceId} from '../../../src/base/common/ids.ts';
import type {Claim} from '../../../src/config/service/rivals.ts';
import {
  forbidden,
  refuseIfLeaseFlaps,
  refuseWithoutLease,
} from '../../../src/ownership/own-conditions.ts';
import {rivalsYield, unrivalled, unshared} from '../../../src/ownership/rival-services.ts';
import {findRival, outranks} from '../../../src/ownership/rival.ts';
import {refuseIfResourceHeld} from '../../../src/ownership/held-resources.ts';
import {whyAwaitWatchdog, whyWatchdogMissing} from '../../../src/ownership/watchdog-rule.ts';
import type {HoldElsewhere} from '../../../src/state/inventory.ts';
import {cases, db, node1, node2, node3, node4, now, web, type Scene, type Twist} from './scene.ts';
import {
  ago,
  asked,
  broken,
  report,
  confirmed,
  disk,
  diskless,
  file,
  found,
  freeze,
} from './twists.ts';
import {
  here,
  ordered,
  own,
  owesProbe,
  peer,
  saved,
  says,
  sharing,
  silent,
  three,
} from './twists.ts';
import {watchdog} from './twists.ts';

cases('a start is forbidden', (s) => forbidden(s.engine, s.service), [], {
  'not by default': [null],
  'in a shutdown': ['node-leaving', own({leaving: 'stopping'})],
  'after the removal': ['service-removed', file({removed: true})],
  'on another node': ['not-a-member', here({listed: [node2]})],
  'by a freeze of the service': ['frozen', here({freeze})],
  'by one of the cluster': ['cluster-frozen', saved({clusterFrozen: freeze})],
  'by one of the node': ['node-frozen', saved({frozen: freeze})],
  'by a drain': ['node-drained', saved({drained: freeze})],
  'by a full disk': ['journal-refused', own({storageFault: 'ENOSPC'})],
  'beside a twin': ['duplicate-node', own({duplicateNode: true})],
});

cases(
  'a start lacks a lease',
  (s) => refuseWithoutLease(s.engine, s.service, s.reading.nodeLease),
  [],
  {
    'not by default': [null],
    'if all have ended': ['no-right', broken(), silent()],
    'if it is noted as lost': ['no-right', (s) => s.service.lease.noteLost(true)],
  },
);

const flapped =
  (ms: number): Twist =>
  ({service: {lease}}) => {
    for (const nowMs of [ago(50_000), ago(ms)]) lease.noteStopped({nowMs, deadMs: 5_000});
  };

cases(
  'a lease that has flapped delays a start',
  (s) => refuseIfLeaseFlaps(s.engine, s.service, s.reading.nodeLease),
  [],
  {
    'for four dead times': ['no-right', flapped(19_000)],
    'with a look before the lease would end': ['no-right', flapped(1_000), disk({writeMs: now})],
    'no longer': [null, flapped(20_000)],
    'not by order': [null, flapped(1_000), ordered()],
    'not without leases': [null, flapped(1_000), diskless],
  },
);

const guarded: Twist = {watchdogMs: 5_000, web: {serviceClass: 'data'}};
const automatic: Twist = ({engine}) =>
  Object.assign(engine.config.watchdogs.get(node1)!, {mode: 'automatic'});

cases('a start waits for the watchdog', (s) => whyAwaitWatchdog(s.engine, s.service), guarded, {
  'until it is armed': ['watchdog-arming'],
  'no longer': [null, watchdog({state: 'armed'})],
  'not if it has failed': [null, watchdog({state: 'failed'})],
  'not if there is none': [null, {watchdogMs: 0}],
  'not for a weaker class': [null, {web: {serviceClass: 'exclusive'}}],
  'not on the only node': [null, {web: {nodes: [1]}}],
});

cases('a start lacks the watchdog', (s) => whyWatchdogMissing(s.engine, s.service), guarded, {
  'that is required': ['watchdog-required', watchdog({detail: 'as told'})],
  'not once it is armed': [null, watchdog({state: 'armed'})],
  'not if it is automatic': [null, automatic],
  'not if there is none': [null, {watchdogMs: 0}],
  'not for a weaker class': [null, {web: {serviceClass: 'exclusive'}}],
});

const heldHere = (scope: 'cluster' | 'node', successor = web): Twist =>
  own({
    holds: [
      {holder: db, rid: resourceId('ip#1'), thing: {id: 'a', text: 'port 80', scope}, successor},
    ],
  });
const heldThere = (hold: Partial<HoldElsewhere> = {holder: db}): Twist =>
  saved({holds: [{node: node2, heir: web, ...hold}]});

cases(
  'a thing is held',
  refuseIfResourceHeld,
  {db: {}},
  {
    'not by default': [null],
    'on this node': ['thing-held', heldHere('node')],
    'not for another service': [null, heldHere('node', db), heldThere({heir: db})],
    'on a living peer': ['thing-held', heldThere()],
    'on one that may lack the files': ['thing-held', heldThere({holder: db, isAsked: true})],
    'not on a node that was removed': [null, heldThere({node: node4})],
    'not once the lease of its holder is over': [null, heldThere(), silent()],
    'while that lease lasts': ['thing-held', heldThere(), silent(node2, 8_500)],
    'by a holder of a weaker class': [
      'thing-held',
      heldThere(),
      silent(),
      {db: {serviceClass: 'address'}},
    ],
    'by a holder that does not list this node': [
      'thing-held',
      heldThere(),
      silent(),
      {db: {nodes: [2]}},
    ],
    'by a holder that is being removed': [
      'thing-held',
      heldThere(),
      silent(),
      file({removed: true}, db),
    ],
    'by an unknown holder': ['thing-held', heldThere({}), silent()],
    'not on a node that is off': [null, heldThere({}), confirmed()],
  },
);

cases(
  'for a start elsewhere a thing is held',
  (s) => refuseIfResourceHeld({...s, isElsewhere: true}),
  {db: {}},
  {
    'if it is one of the cluster': ['thing-held', heldHere('cluster')],
    'not if each node has its own': [null, heldHere('node')],
  },
);

const dbSays = (state: Parameters<typeof says>[0], node = node2): Twist => says(state, node, db);
const dbHere = (change: Parameters<typeof here>[0]): Twist => here(change, db);
const asDb = (ask: (scene: Scene) => unknown) => (scene: Scene) =>
  ask({...scene, service: scene.engine.byName.get(db)!});
const onNode: Partial<Claim> = {thing: {id: 'a', text: 'port 80', scope: 'node'}, isUnique: false};

cases('a service with the same thing', unrivalled, sharing(), {
  'that is down everywhere is no rival': [null],
  'runs here': ['claimed-twice', dbHere({state: 'STARTED'})],
  'must be probed here': ['waiting-for-probe', owesProbe(db)],
  'is about to start here': ['claimed-twice', dbHere({state: 'START_READY'})],
  'runs on the peer': ['claimed-twice', dbSays('STARTED')],
  'is unknown on the peer': ['peer-state-unknown', (s) => s.peer.reports.delete(db)],
  'is about to start there': ['claimed-twice', dbSays('START_READY')],
  'is first by its name': ['claimed-twice', here({state: 'START_READY'}), dbSays('START_READY')],
  'is being moved': ['claimed-twice', report({handTo: 1}, node2, db)],
  'ran on a node that is out': [null, dbSays('STARTED'), report({handTo: 1}, node2, db), silent()],
  'may run on a silent node': ['peer-not-proven-dead', diskless, silent()],
  'has a weaker proof than this one needs': [
    'claimed-twice',
    diskless,
    silent(),
    {db: {serviceClass: 'address'}},
  ],
  'has a lease that this node can not rely on': ['claimed-twice', silent(), {db: {nodes: [2]}}],
  'does not list this node, and is down': [null, {db: {nodes: [2]}}, dbHere({state: 'UNKNOWN'})],
  'has no lease, and needs none': [
    null,
    silent(),
    {web: {serviceClass: 'address'}, db: {nodes: [2], serviceClass: 'address'}},
  ],
  'is gone from this daemon': [null, dbSays('STARTED'), (s) => s.engine.byName.delete(db)],
});

cases('the service with the first name', asDb(unrivalled), [sharing(), says('START_READY')], {
  'goes on once it has announced its start': [null, dbHere({state: 'START_READY'})],
  'goes on if it was handed over': [null, report({handTo: 1}, node2, db)],
  'yields before that': ['claimed-twice'],
});

cases('a rival for a thing of each node', unrivalled, sharing(onNode), {
  'counts here': ['claimed-twice', dbHere({state: 'STARTED'})],
  'does not count on the peer': [null, dbSays('STARTED'), dbHere({handTo: 2})],
  'does not count if they do not meet here': [
    null,
    dbHere({state: 'STARTED'}),
    sharing({...onNode, nodes: [node2]}),
  ],
});

cases('the rivals have yielded', rivalsYield, sharing(), {
  'if none is about to start': [null],
  'not before the peer has heard of the start': ['unacknowledged', peer({ackSequence: 99})],
  'without a silent peer': [null, peer({ackSequence: 99}), silent(), dbSays('START_READY')],
  'not while one is about to start': ['claimed-twice', dbSays('START_READY')],
});

const probed =
  (state: 'up' | 'down'): Twist =>
  ({service}) => {
    const resources = [
      {rid: 'other', state: 'up'},
      {rid: service.config.resources[0]!.rid, state},
    ];
    Object.assign(service, {probe: {resources}});
  };

cases('a shared thing may come back', unshared, sharing(), {
  'if the rival is down': [null],
  'not if it runs on the peer': ['claimed-twice', dbSays('STARTED'), probed('down')],
  'if it has never gone': [null, dbSays('STARTED'), probed('up')],
  'not while the rival is busy here': ['claimed-twice', dbHere({sidePlan: {}})],
  'beside a silent peer that had stopped it': [null, diskless, silent()],
  'beside a peer that has not reported it': [null, (s) => s.peer.reports.delete(db)],
  'not if the service was found running': ['peer-not-proven-dead', diskless, silent(), found],
});

const runs = (node: typeof node2, epoch: number, owner = true): Twist =>
  report({state: 'STARTED', epoch, owner}, node);

cases(
  'the other node that runs it',
  (s) => findRival(s.engine, s.service)?.peer.name ?? null,
  three,
  {
    'is none by default': [null],
    'is not a silent one': [null, runs(node2, 1), silent()],
    'has the higher epoch': [node3, runs(node2, 1), runs(node3, 2)],
    'has it in any order': [node2, runs(node2, 2), runs(node3, 1), {web: {nodes: [3, 2, 1]}}],
    'has not started it by hand': [node3, runs(node2, 2, false), runs(node3, 1)],
    'comes first in a tie': [node2, runs(node2, 1), runs(node3, 1)],
    'comes first in the list of the service': [
      node3,
      runs(node2, 1),
      runs(node3, 1),
      {web: {nodes: [3, 2, 1]}},
    ],
    'is none before it has probed again': [null, runs(node2, 1), asked()],
    'is one that starts it, even then': [node2, says('STARTING'), asked()],
    'is one that does not probe in time': [node2, runs(node2, 1), asked(10_000)],
  },
);

const keeps = ({engine, service}: Scene) => outranks(engine, service, findRival(engine, service)!);
const reversed: Twist = {web: {nodes: [2, 1]}};
const otherFiles = peer({configDigest: 'other'});

cases(
  'this node keeps a service that runs twice',
  keeps,
  [here({owner: true, epoch: 2}), runs(node2, 2)],
  {
    'with the higher epoch': [true, runs(node2, 1), reversed],
    'not with the lower one': [false, runs(node2, 3)],
    'not if it was started by hand here': [false, runs(node2, 1), here({owner: false})],
    'in a tie if it comes first': [true],
    'not if it comes later': [false, reversed],
    'not then against a release that is too old': [
      false,
      reversed,
      peer({configDigest: 'too old: ours'}),
    ],
    'by its name if the files differ': [true, reversed, otherFiles],
    'not by a later name': [false, three, {self: node3, web: {nodes: [3, 2, 1]}}, otherFiles],
  },
);
