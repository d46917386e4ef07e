/** What the other nodes have against a start on this one. */

import {expect, it} from 'vitest';
import {
  refuseUntilPeerProbe,
  refuseUntilOwnProbe,
  remainingProbeWaitMs,
} from '../../../src/ownership/fresh-probe.ts';
import {
  refuseUnacknowledgedInstance,
  checkPeersAllowStart,
} from '../../../src/ownership/instance.ts';
import {refuseIfConfigMayBeStale} from '../../../src/ownership/listening.ts';
import {isFrozenThere} from '../../../src/ownership/directives-rule.ts';
import {refuseAutomaticSiteStart, epochsUnheard} from '../../../src/ownership/other-site.ts';
import {unprovenPeers} from '../../../src/ownership/peers-stopped.ts';
import {Holders} from '../../../src/state/holders.ts';
import {mergeRows} from '../../../src/state/directive-record.ts';
import {cases, node1, node2, node3, node4, now, sceneOf} from './scene.ts';
import type {Scene, Twist} from './scene.ts';
import {ago, asked, report, confirmed, diskless, fence, fenced, freeze} from './twists.ts';
import {heard, here, left, newOrders, noClaim, on, ordered} from './twists.ts';
import {own, owesProbe, peer, saved, says, silent, stalled, three, witness} from './twists.ts';

/** The refusal, or each node that was passed on a proof. */
function passed(scene: Scene): unknown {
  const answer = checkPeersAllowStart(scene);
  return answer.ok ? answer.over.map((one) => `${one.peer.name} ${one.verdict.proof}`) : answer;
}
const remembered = (facts: Partial<ConstructorParameters<typeof Holders>[0]>): Twist =>
  here({holders: new Holders({peerLatch: null, ...facts})});
const ofClass = (serviceClass: 'none' | 'address' | 'data'): Twist => ({web: {serviceClass}});

cases('a living peer', passed, [], {
  'that has stopped the service is passed': [[]],
  'that is about to start is passed': [[], says('START_READY')],
  'runs it': ['peer-runs-it', says('STARTED')],
  'has frozen it': ['peer-frozen', says('FROZEN_START')],
  'has failed to stop it': ['peer-stop-failed', says('STOP_FAILED')],
  'has not probed it': ['peer-state-unknown', says('UNKNOWN')],
  'has not reported it': ['peer-state-unknown', noClaim],
  'has orders on their way': ['peer-state-unknown', newOrders],
  'is too old': ['config-skew', peer({configDigest: 'too old: ours'})],
  'has other files': ['config-skew', peer({configDigest: 'other'})],
  'has a twin': ['duplicate-node', heard({hasStranger: true})],
  'has just restarted': ['duplicate-node', heard({youngMs: 300})],
  'has not answered this daemon': ['peer-unheard', peer({wasEverConnected: false})],
  'does not hear this node': ['one-way', peer({proven: false})],
  'has not probed again': ['waiting-for-probe', asked()],
  'has not probed again for long': ['peer-state-unknown', asked(10_000)],
  'is not the only one that has not': ['peer-state-unknown', three, asked(10_000)],
  'is the last one that has not': [
    'peer-state-unknown',
    [three, asked(10_000), (s) => s.service.reprobe.noteAnswers([node3], [node2, node3])],
  ],
});

cases('a silent peer', passed, silent(), {
  'is passed when its lease is over': [['node2 P2']],
  'is passed whatever orders it had': [['node2 P2'], newOrders],
  'is passed after a goodbye': [['node2 P4'], left()],
  'may still have its lease': ['disk-wait', silent(node2, 8_500)],
  'proves nothing without a lease': ['peer-not-proven-dead', diskless],
  'was fenced too lately to be fenced again': [
    'fenced-recently',
    diskless,
    {fence: 'off'},
    fence({autoAtMs: ago(1_000)}),
  ],
  'is not judged in a stall': ['stalled', stalled],
  'had frozen it': ['peer-frozen', says('FROZEN_START')],
  'had frozen it, whatever an old slot says': [
    'peer-frozen',
    remembered({peerLatch: {node: node2, state: 'FROZEN_START'}}),
  ],
  'is not bound by the latch of another': [
    ['node2 P2'],
    remembered({peerLatch: {node: node3, state: 'FROZEN_START'}}),
  ],
  'had failed to stop it': ['peer-stop-failed', says('STOP_FAILED')],
  'had failed to stop it, and is off': [['node2 P4'], says('STOP_FAILED'), fenced],
  'had run it': [['node2 P2'], says('STARTED')],
  'has left it running': ['peer-state-unknown', left(), says('STARTED')],
  'has left without a report': ['peer-state-unknown', left(), noClaim],
  'may still have its lease on the witness': ['arbiter-wait', witness, silent(node2, 10_500)],
  'has lost its lease there': [['node2 P2'], witness],
  'had frozen it, according to the witness': ['peer-frozen', witness, says('FROZEN_START')],
});

it.each(['STOPPED', 'STARTED'] as const)('a verdict is kept beside a peer that is %s', (state) => {
  const scene = sceneOf(three, diskless, silent(node3), says(state));
  checkPeersAllowStart(scene);
  expect(scene.service.verdicts.get(node3)).toMatchObject({verdict: {proof: 'P1'}, atMs: now});
});

cases('a node that could not be the target of a move says so', passed, [three, says('STARTED')], {
  'not if the silent node is out': ['peer-runs-it', silent(node3)],
  'not if that will soon be proved': ['peer-runs-it', silent(node3, 8_500)],
  'if there is no proof': ['peer-runs-it', diskless, silent(node3)],
  'if there is none for one of two': [
    'peer-runs-it',
    {nodes: 4},
    silent(node3, 8_500),
    silent(node4),
    on('hb#2', {fault: 'torn'}, node4),
  ],
  'if the proof is too weak for the other site': [
    'peer-runs-it',
    {web: {drp: [3]}},
    silent(node3, 8_500),
    says('UNKNOWN', node3),
  ],
  'not while it waits for something else': [
    'peer-frozen',
    says('FROZEN_START'),
    diskless,
    silent(node3),
  ],
});

const unproven =
  (target: typeof node1) =>
  ({engine, service, reading}: Scene) =>
    unprovenPeers(engine, service, {reading, target}).map((one) => [
      one.peer.name,
      one.weak !== null,
    ]);

cases('a move to node2 lacks a proof', unproven(node2), [three, silent(node3)], {
  'not if that node is out': [[]],
  'for a node without one': [[[node3, false]], diskless],
  'not for a disaster node that was down': [[], diskless, {web: {drp: [3]}}],
  'for a lease across the sites': [[[node3, true]], {web: {drp: [2]}}],
  'not for an address across the sites': [[], {web: {drp: [2]}}, ofClass('address')],
});

cases('a silent disaster node', passed, [{web: {drp: [2]}}, silent()], {
  'that was down needs no proof': [[]],
  'with other files does': ['config-skew', peer({isSkewed: true})],
  'that this daemon has not heard does': ['proof-too-weak', peer({wasEverConnected: false})],
  'with a part of its report does': ['proof-too-weak', peer({complete: false})],
  'with a latch does': [
    'proof-too-weak',
    remembered({peerLatch: {node: node2, state: 'STOP_FAILED'}}),
  ],
  'without a report does': ['proof-too-weak', noClaim],
  'that ran it must be off': [['node2 P4'], says('STARTED'), fenced],
  'is no rival of class none': [['node2 P2'], says('STARTED'), ofClass('none')],
  'keeps an address': ['proof-too-weak', says('STARTED'), ofClass('address')],
  'yields an address to an order': [['node2 P2'], says('STARTED'), ofClass('address'), ordered()],
  'yields an address to a move': [
    ['node2 P2'],
    three,
    says('STARTED'),
    ofClass('address'),
    report({handTo: 1}, node3),
  ],
  'yields nothing else to an order': ['proof-too-weak', says('STARTED'), ordered()],
  'needs a proof for its own site': [['node2 P2'], three, {web: {drp: [2, 3]}, self: node3}],
});

const ranOn2 = report({owner: true});
const unheard = peer({wasEverConnected: false});

cases(
  'a start needs an order',
  (s) => refuseAutomaticSiteStart(s.engine, s.service),
  {web: {drp: [2]}},
  {
    'not at the main site': [null],
    'at the disaster site': ['other-site', {self: node2}],
    'after a run there': ['other-site', ranOn2],
    'if there may have been one': ['other-site', unheard],
    'not if it ran here last': [null, unheard, here({owner: true})],
    'not before the first start': [null, unheard, here({epoch: 0})],
    'not by a node that is not in the cluster': [null, {web: {drp: [3]}}],
  },
);

const sentRecord: Twist = (s) => Object.assign(s.service.replication, {sent: {}});
const lapsed: Twist = (s) => s.service.replica.lapse([node2], now);
const overAll = ({engine, service}: Scene) =>
  epochsUnheard(
    engine,
    service,
    [...engine.peers.values()].map((one) => ({peer: one})),
  );

cases('a takeover skips epochs', overAll, three, {
  'not within a site': [0],
  'across the sites': [1_000, {web: {drp: [2]}}],
  'not after a goodbye': [0, {web: {drp: [2]}}, left()],
  'by force over a record that it may have missed': [
    1_000,
    ordered('start', true),
    sentRecord,
    lapsed,
  ],
  'not without force': [0, sentRecord, lapsed],
  'not without a record': [0, ordered('start', true), lapsed],
  'not if it has missed nothing': [0, ordered('start', true), sentRecord],
});

const frozenByOrder: Twist = ({engine}) =>
  mergeRows(engine.standing.record, [
    {id: 'a', version: 1, kind: 'freeze', node: node2, info: freeze},
  ]);

cases(
  'the service may run on a frozen peer',
  (s) => isFrozenThere(s.engine, s.peer, s.service),
  says('STARTED'),
  {
    'not if it is not frozen': [false, newOrders],
    'by an order': [true, frozenByOrder],
    'by its word, until its orders arrive': [true, peer({frozen: true}), newOrders],
    'not by its word after that': [false, peer({frozen: true})],
    'not for an ordered start': [false, frozenByOrder, ordered()],
    'not if it was down': [false, frozenByOrder, says('STOPPED')],
    'not if it was about to start': [false, frozenByOrder, says('START_READY')],
    'if nobody knows where it ran': [true, frozenByOrder, noClaim],
    'not if it ran here': [false, frozenByOrder, noClaim, here({owner: true})],
    'if it was last heard there': [
      true,
      frozenByOrder,
      says('UNKNOWN'),
      here({owner: true}),
      remembered({holder: node2}),
    ],
    'not if it was last heard elsewhere': [
      false,
      frozenByOrder,
      says('UNKNOWN'),
      remembered({holder: node3}),
    ],
  },
);

const clone = (max: number): Twist => ({
  nodes: 3,
  self: node2,
  web: {flex: {min: 1, target: max, max}},
});
const outlasts = remembered({outlasting: [node1]});

cases('an instance of a clone', passed, clone(2), {
  'starts beside another': [[], says('STARTED', node1)],
  'starts over a node that is out': [['node1 P2'], silent(node1), says('STARTED', node3)],
  'does not start beside two': ['enough-instances', says('STARTED', node1), says('STARTED', node3)],
  'yields to an earlier node that is about to': [
    'enough-instances',
    clone(1),
    says('START_READY', node1),
  ],
  'yields not to a later one': [[], clone(1), says('START_READY', node3)],
  'waits for orders': ['peer-state-unknown', {self: node1}, newOrders],
  'waits for a node with other files': ['config-skew', peer({configDigest: 'other'}, node1)],
  'waits for a twin': ['duplicate-node', heard({hasStranger: true}, node1)],
  'waits for a silent node with other files': [
    'peer-frozen',
    silent(node1),
    says('FROZEN_START', node1),
    peer({isSkewed: true}, node1),
  ],
  'counts a living node that is changing its files': [
    [],
    says('STARTED', node1),
    peer({isSkewed: true}, node1),
  ],
  'counts a silent node without a proof': [[], diskless, silent(node1)],
  'names the doubt that ends by time': [
    'disk-wait',
    says('STOP_FAILED', node1),
    silent(node3, 8_500),
  ],
  'names it in any order': ['disk-wait', says('STOP_FAILED', node3), silent(node1, 8_500)],
  'names next a failed stop': [
    'peer-stop-failed',
    says('UNKNOWN', node1),
    says('STOP_FAILED', node3),
  ],
  'names next a fencing': [
    'fencing',
    diskless,
    {fence: 'off'},
    says('UNKNOWN', node1),
    silent(node3),
  ],
});

cases('an instance that may outlast its node', passed, [clone(1), outlasts], {
  'is not believed of a living node': ['peer-state-unknown', says('UNKNOWN', node1)],
  'counts without a report': ['peer-state-unknown', silent(node1), noClaim],
  'counts with an old report': [
    'peer-state-unknown',
    silent(node1),
    peer({wasEverConnected: false}, node1),
  ],
  'does not count after a report': [['node1 P2'], silent(node1)],
  'does not count if the node is off': [['node1 P4'], confirmed(node1), noClaim],
  'does not count on another node': [['node3 P2'], silent(node3), says('UNKNOWN', node3)],
});

const late = peer({ackSequence: 99}, node1);

cases('an instance has the consent', refuseUnacknowledgedInstance, clone(2), {
  'beside one other start': [null, says('START_READY', node3)],
  'not beside two': ['unacknowledged', says('START_READY', node1), says('START_READY', node3)],
  'not beside a start and an instance': [
    'unacknowledged',
    says('STARTED', node1),
    says('START_READY', node3),
  ],
  'not before each node has heard of it': ['unacknowledged', late],
  'without a node that does not hear': [null, late, peer({proven: false}, node1)],
  'without a silent node': [null, late, silent(node1), peer({proven: true}, node1)],
});

cases(
  'a probe',
  (s) => refuseUntilOwnProbe(s.service) ?? refuseUntilPeerProbe(s.engine, s.service, s.peer),
  [],
  {
    'is not awaited by default': [null],
    'of this node is awaited after a freeze': ['waiting-for-probe', owesProbe()],
  },
);

it('the request of a peer for a probe renews the patience', () => {
  const {engine, service} = sceneOf(asked(9_000));
  service.reprobe.hearRequest(node2, 1, ago(1_000));
  expect(remainingProbeWaitMs(engine, service)).toBe(9_000);
});

const informed = ({engine, service}: Scene) => refuseIfConfigMayBeStale(engine, service);
const met = saved({peers: [{node: node2}]});
const unknownSender: Twist = ({engine}) =>
  Object.assign(engine.peerView.drops, {'unknown-sender': 1});
const unreadable = on('hb#1', {authFailing: true});
const sinceStart = (ms: number): Twist => own({startedMs: ago(ms)});
const unreported = peer({configReport: null});

cases(
  'a node that the service does not list',
  informed,
  {web: {nodes: [1]}},
  {
    'is no obstacle if it has our files': [null, sinceStart(0), unreadable, unknownSender],
    'nor if it has greeted with them': [null, unreported, unreadable, peer({greeting: 'same'})],
    'turns this node away': ['config-skew', peer({greeting: 'turned-away'})],
    'has greeted with other files': ['config-skew', peer({greeting: 'other'})],
    'did so, and is confirmed dead': [null, peer({greeting: 'turned-away'}), confirmed()],
    'did so, and has left': [null, peer({greeting: 'other'}), left(), unreported, sinceStart(0)],
    'did so, and is fenced': [null, peer({greeting: 'other'}), fenced],
    'did so, and was confirmed before this boot': [
      'config-skew',
      diskless,
      peer({greeting: 'other'}),
      confirmed(node2, 'old'),
    ],
    'is alive with other files': ['config-skew', peer({isSkewed: true})],
    'has only an old slot with other files': [null, peer({isSkewed: true}), silent()],
    'can not be read': ['config-skew', {links: 2}, unreported, unreadable],
    'may be the unknown sender': ['config-skew', unreported, unknownSender],
    'is judged by its proof if the service lists it': [
      null,
      {web: {nodes: [1, 2]}},
      peer({greeting: 'other'}),
    ],
  },
);

cases('a new daemon listens for such a node', informed, [{web: {nodes: [1]}}, unreported, met], {
  'for 30 s and a dead time after a boot': ['listening', sinceStart(34_700)],
  'no longer': [null, sinceStart(35_000)],
  'for 10 s and a dead time for an address': ['listening', ofClass('address'), sinceStart(13_000)],
  'no longer for an address': [null, ofClass('address'), sinceStart(15_000)],
  'for 5 s and a dead time without a boot': [
    null,
    sinceStart(10_000),
    (s) => Object.assign(s.engine.change, {isFirstRunSinceBoot: false}),
  ],
  'for a dead time if they have never met': [null, saved({peers: []}), sinceStart(5_000)],
  'for a dead time after it has heard a third': [
    null,
    [
      three,
      sinceStart(6_000),
      peer({addresses: new Map([['hb#1' as never, '::1']]), daemonSinceMs: ago(5_000)}, node3),
    ],
  ],
});
