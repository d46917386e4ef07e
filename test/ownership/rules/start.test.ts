/** The request to start, its permit, and what that does to the ownership. */

import {describe, expect, it} from 'vitest';
import type {ActionPlan} from '../../../src/failover/types.ts';
import {rulesOf} from '../../../src/fsm/service-machine.ts';
import type {PermitScope, Rule} from '../../../src/fsm/types.ts';
import {haveNodeFactsChanged} from '../../../src/engine/turn/node-facts.ts';
import * as epoch from '../../../src/ownership/epoch.ts';
import {checkInvariants} from '../../../src/ownership/invariants.ts';
import {issuePermit} from '../../../src/ownership/permit.ts';
import {no} from '../../../src/ownership/refusal.ts';
import {StartRequest} from '../../../src/ownership/start-request.ts';
import {cases, db, fails, having, node1, node2, node3, now, sceneOf, web} from './scene.ts';
import type {Scene, Twist} from './scene.ts';
import {
  ago,
  asked,
  broken,
  report,
  confirmed,
  copying,
  disk,
  diskless,
  file,
  found,
  etcd,
} from './twists.ts';
import {freeze, here, left, newOrders, noClaim, owesProbe, peer, recorded} from './twists.ts';
import {says, silent, stalled, three, witness} from './twists.ts';

function requestOf({engine, service, reading}: Scene, rules: readonly Rule[]): StartRequest {
  const request = new StartRequest(engine, service, reading);
  for (const rule of rules) request.passes(rule);
  return request;
}
const refusalBy =
  (...rules: readonly Rule[]) =>
  (scene: Scene) =>
    requestOf(scene, rules).refusal;
const clone: Twist = {web: {flex: {min: 1, target: 2, max: 2}}};
const flapped: Twist = ({service: {lease}}) => {
  for (const nowMs of [ago(2_000), ago(1_000)]) lease.noteStopped({nowMs, deadMs: 5_000});
};

cases('a start', refusalBy(...rulesOf.service), [], {
  'passes by default': [null],
  'is not allowed': ['frozen', here({freeze})],
  'needs a probe': ['waiting-for-probe', owesProbe()],
  'needs the peers out': ['peer-runs-it', says('STARTED')],
  'needs their files': ['config-skew', peer({greeting: 'turned-away'})],
  'needs a daemon that is awake': ['stalled', stalled],
  'needs a whole copy': [
    'copy-unheard',
    copying('awaited'),
    recorded(node2, [node1]),
    silent(),
    says('START_READY'),
    (s) => s.service.replica.lapse([node2], 0),
  ],
  'needs a lease': ['no-right', (s) => s.service.lease.noteLost(true)],
  'needs a steady one': ['no-right', flapped],
  'needs the watchdog': ['watchdog-arming', {watchdogMs: 5_000, web: {serviceClass: 'data'}}],
  'must be heard': ['unacknowledged', peer({ackSequence: 99})],
  'must be heard by all': [
    'unacknowledged',
    three,
    peer({ackSequence: 99}),
    peer({ackSequence: 99}, node3),
  ],
  'need not be heard by a node of other services': [
    null,
    three,
    {web: {nodes: [1, 3]}},
    peer({ackSequence: 99}),
  ],
  'of an instance needs a consent': ['unacknowledged', clone, peer({ackSequence: 99})],
});

const unread = disk({readSequence: 99});
const stored =
  (word: string): Twist =>
  (s) =>
    Object.assign(s.service.replication, {sent: {stored: word}});

cases('a takeover', refusalBy('peersOut', 'acknowledged'), silent(), {
  'follows the read after its claim': [null],
  'does not come before it': ['unacknowledged', unread],
  'nor with a watchdog': ['unacknowledged', unread, peer({watchdogMs: 1_000})],
  'nor if one of two nodes is off': ['unacknowledged', unread, three, confirmed(node3)],
  'nor before the claim is sent': ['unacknowledged', (s) => s.service.announcement.begin()],
  'nor with one of two disks': ['unacknowledged', {disks: 2}, unread],
  'needs two of three': [null, {disks: 3}, unread],
  'needs no claim after a goodbye': [null, unread, left()],
  'has its claim on the witness': [null, witness],
  'needs it on the witness beside the disk': [
    'unacknowledged',
    {etcd: true},
    etcd({readSequence: 99}),
  ],
  'needs it on the disk beside the witness': ['unacknowledged', {etcd: true}, unread],
  'waits for its record': ['unacknowledged', stored('no')],
  'goes on with it': [null, stored('yes')],
});

cases('a repair', refusalBy(...rulesOf.repair), three, {
  'passes by default': [null],
  'not of a removed service': ['service-removed', file({removed: true})],
  'not in a freeze': ['frozen', here({freeze})],
  'not before new orders': ['peer-state-unknown', newOrders],
  'not beside another node': ['peer-runs-it', says('STARTED', node3)],
  'not before the others have probed': ['waiting-for-probe', asked()],
  'needs no proof for what was started here': [null, diskless, silent()],
  'needs one for what was found running': ['peer-not-proven-dead', diskless, silent(), found],
  'of an instance asks nobody': [
    null,
    clone,
    asked(),
    found,
    says('STARTED'),
    says('STARTED', node3),
  ],
});

cases(
  'an agent starts a crashed primary in order to stop it',
  refusalBy(...rulesOf.recovery),
  here({owner: true}),
  {
    'beside a standby': [null],
    'not after a takeover': ['higher-epoch', report({owner: true, epoch: 2})],
    'not beside a silent node that may have taken over': ['disk-unreadable', silent(), broken()],
    'not in a stall': ['stalled', stalled],
    'not without a lease': ['no-right', (s) => s.service.lease.noteLost(true)],
  },
);

it('a request asks each rule once, and none after a refusal', () => {
  const {engine, service, reading} = sceneOf();
  const seen: string[] = [];
  const request = new StartRequest(engine, service, reading, {
    due: () => (seen.push('due'), null),
    room: () => (seen.push('room'), no('frozen', '')),
  });
  const rules = ['due', 'due', 'room', 'room', 'due', 'allowed'] as const;
  expect(rules.map((rule) => request.passes(rule))).toEqual([
    true,
    true,
    false,
    false,
    true,
    false,
  ]);
  expect([seen, request.refusal?.rule, request.stoppedPeers]).toEqual([
    ['due', 'room'],
    'room',
    [],
  ]);
});

const permitOf = (scene: Scene, scope: PermitScope = 'service') =>
  issuePermit(requestOf(scene, rulesOf[scope]), scope);
const takenOver = (scene: Scene) => {
  issuePermit(Object.assign(requestOf(scene, ['peersOut']), {hasPassed: () => true}), 'service');
  return [scene.service.epoch, scene.service.startGrounds];
};
const agreed = {proof: 'P4', gone: [], left: []};
const byLease = {proof: 'P2', gone: [node2], left: []};

cases('a permit gives the epoch and the grounds', takenOver, [], {
  'beside a living peer': [[2, agreed]],
  'after a goodbye': [[2, {proof: 'P4', gone: [node2], left: [node2]}], left()],
  'over a silent peer, which may have started once more': [[3, byLease], silent()],
  'by the weakest proof': [[3, having({proof: 'P2', left: [node3]})], three, silent(), left(node3)],
  'by the weakest proof, in any order': [[3, having({proof: 'P2'})], three, left(), silent(node3)],
  'above the record of the copies': [[6, agreed], recorded(node1, [], {epoch: 5})],
  'above all that the other site may have used': [
    [1_003, having({proof: 'P4'})],
    {web: {drp: [2]}},
    says('STARTED'),
    confirmed(),
  ],
  'after a run on a living peer': [[2, {...agreed, behind: true}], report({owner: true})],
  'after a run on a silent one': [[3, byLease], report({owner: true}), silent()],
  'after a run here': [[2, agreed], here({owner: true})],
});

describe('a permit', () => {
  const planOf = (change: object = {}) =>
    ({
      service: web,
      epoch: 1,
      steps: [{standby: true}, {standby: false}],
      ...change,
    }) as unknown as ActionPlan;

  it('records its verdicts, and ends the doubt about the lease', () => {
    const scene = sceneOf(silent(), (s) => {
      for (const nowMs of [ago(50_000), ago(40_000)])
        s.service.lease.noteStopped({nowMs, deadMs: 5_000});
    });
    permitOf(scene);
    const data = having({decision: 'take', over: node2, epoch: 3, proof: 'P2', class: 'exclusive'});
    expect(scene.engine.out).toEqual([
      {type: 'record', entry: having({kind: 'verdict', service: web, data})},
    ]);
    expect([scene.service.owner, scene.service.lease.steadyAtMs(1)]).toEqual([true, -Infinity]);
  });

  it('needs each rule of its scope, and no refusal', () => {
    expect(() =>
      issuePermit(requestOf(sceneOf(), ['configured']), 'part'),
    ).toThrowErrorMatchingSnapshot();
    const refused = requestOf(sceneOf(broken(), silent()), ['configured', 'entitled']);
    expect(fails(() => issuePermit(refused, 'standby'))).toBe(true);
  });

  it('covers one plan', () => {
    const permit = permitOf(sceneOf(), 'part');
    permit.spend(planOf());
    expect(() => permit.spend(planOf())).toThrowErrorMatchingSnapshot();
  });

  it.each([
    ['part', {service: db}, true],
    ['part', {epoch: 2}, true],
    ['standby', {}, true],
    ['standby', {steps: [{standby: true}]}, false],
  ] as const)('for %s, spent on %j, fails: %s', (scope, change, isWrong) => {
    expect(fails(() => permitOf(sceneOf(), scope).spend(planOf(change)))).toBe(isWrong);
  });
});

describe('the ownership', () => {
  it('is taken with a higher epoch only', () => {
    const {service} = sceneOf();
    expect(() => epoch.takeOwnership(service, 1)).toThrowErrorMatchingSnapshot();
    epoch.takeOwnership(service);
    expect(service).toMatchObject({epoch: 2, owner: true});
  });

  it('has the state of the machine, and a freeze', () => {
    const {service} = sceneOf();
    epoch.followMachine(service);
    epoch.setFreeze(service, freeze);
    expect(service).toMatchObject({state: 'UNKNOWN', freeze});
  });

  it('of a node is saved and announced', () => {
    const {engine} = sceneOf();
    haveNodeFactsChanged(engine);
    epoch.setNodeFreezes(engine, {drained: freeze});
    expect(engine.out).toEqual([{type: 'persist-node', facts: having({drained: freeze})}]);
    expect([engine.announce, haveNodeFactsChanged(engine)]).toEqual([true, true]);
  });
});

const ceded = ({service}: Scene) => (
  epoch.cedeOwnership(service, 3),
  [service.epoch, service.owner]
);

cases('after the start of another node', ceded, here({owner: true, state: 'STARTED'}), {
  'this one is no owner': [[3, false]],
  'its epoch does not fall': [[5, false], here({epoch: 5})],
  'a running instance keeps its owner': [[3, true], clone],
  'a stopped one does not': [[3, false], clone, here({state: 'STOPPED'})],
});

cases('the last owner', (s) => epoch.lastOwner(s.engine, s.service), [], {
  'is nobody by default': [null],
  'is this node': [node1, here({owner: true}), {web: {nodes: [2, 1]}}],
  'is the peer': [node2, report({owner: true})],
  'is not one of an earlier epoch': [null, report({owner: true, epoch: 0})],
  'is nobody for a clone': [null, clone, here({owner: true})],
});

cases('the service was handed over', (s) => epoch.handedBy(s.engine, s.service)?.name ?? null, [], {
  'by a peer that names this node': [node2, report({handTo: 1})],
  'not by one that names another': [null, report({handTo: 2})],
  'not by a silent one': [null, report({handTo: 1}), silent()],
  'not without a report': [null, noClaim],
});

function broke({engine, service}: Scene): unknown {
  try {
    return checkInvariants(engine, [service]) ?? null;
  } catch (error) {
    return {reason: 'assertion', detail: (error as Error).message};
  }
}
const inState = (state: 'STOPPED' | 'STARTED'): Twist =>
  here({state, actor: {getSnapshot: () => ({value: state})}});
const plan = (kind: 'start' | 'stop', repair = false): Twist => here({plan: {kind, repair}});

cases('the state is sound', broke, inState('STOPPED'), {
  'by default': [null, noClaim],
  'with a confirmation of the last daemon': [null, confirmed()],
  'not with one of an earlier daemon': ['assertion', confirmed(), peer({latestIncarnation: 2})],
  'not with another state than the machine': ['assertion', here({state: 'STARTED'})],
  'not with a start of what is down': ['assertion', plan('start')],
  'with a stop of it': [null, plan('stop')],
  'with a repair of it': [null, plan('start', true)],
  'with a start of what runs': [null, inState('STARTED'), plan('start')],
  'with the epoch of a peer': [null],
  'not with a higher one': ['assertion', report({epoch: 2})],
  'not with a lease that is lost later': [
    'assertion',
    (s) => s.service.lease.noteStopped({nowMs: now + 1, deadMs: 1}),
  ],
});
