/** What begins and ends the knowledge that a peer is off, has other files, or has another disk. */

import {describe, expect, it} from 'vitest';
import {diskId} from '../../../src/base/common/ids.ts';
import {byAddition} from '../../../src/base/common/proof.ts';
import {haveNodeFactsChanged} from '../../../src/engine/turn/node-facts.ts';
import * as endings from '../../../src/ownership/endings.ts';
import {isEndingOutdated} from '../../../src/ownership/outdated-endings.ts';
import {doubtUnheard, isUnmet, refreshSkew} from '../../../src/ownership/skew.ts';
import * as slots from '../../../src/ownership/slot-trust.ts';
import {cases, having, node2, node3, now, sceneOf, type Scene, type Twist} from './scene.ts';
import {ago, broken, confirmed, disk, diskless, fence, fenced, heard, etcdDown} from './twists.ts';
import {left, majority, on, own, peer, saved} from './twists.ts';
import {silent, stillSlot, three, witness} from './twists.ts';
import {frameOf} from '../../heartbeat/cluster-of-frames.ts';
import {mediumHash} from '../../../src/heartbeat/medium-hash.ts';
import type {Receipt} from '../../../src/heartbeat/types.ts';

const byRoot = {node: node2, by: 'root', incarnation: 4, bootId: 'boot'};

/** What is known of the peer's end after the act, and what the engine does about it. */
const after =
  (act: (scene: Scene) => unknown) =>
  (scene: Scene): string => {
    haveNodeFactsChanged(scene.engine);
    act(scene);
    const {engine, peer: other} = scene;
    const words = {
      left: other.left,
      confirmed: other.confirmedDead !== null,
      fenced: other.fence.state === 'confirmed',
      spared: other.graceAfterReturn !== null,
      saved: engine.out.some(({type}) => type === 'persist-node'),
      due: engine.peerDueMs === now,
      dirty: haveNodeFactsChanged(engine),
    };
    return Object.entries(words)
      .flatMap(([word, holds]) => (holds ? [word] : []))
      .join(' ');
  };
const onDisk = saved({confirmed: [byRoot]});

cases('a peer begins', ({engine}) => endings.savedEnding(engine, node2), [], {
  'as joining': [{state: 'joining', confirmedDead: null, latestIncarnation: 0}],
  'as dead by its confirmation': [
    {state: 'dead', confirmedDead: byRoot, latestIncarnation: 4},
    onDisk,
  ],
  'not by that of another': [
    having({state: 'joining'}),
    saved({confirmed: [{...byRoot, node: node3}]}),
  ],
});

const known = saved({
  peers: [
    {node: node3, incarnation: 9},
    {node: node2, incarnation: 5},
  ],
});

cases('the last incarnation', (s) => endings.lastIncarnation(s.engine, s.peer), [], {
  'is the heard one': [1, known],
  'is the saved one if none was heard': [5, known, peer({wasEverConnected: false})],
  'is the seen one if none was saved': [1, peer({wasEverConnected: false})],
});

describe('a confirmation', () => {
  it('makes the peer dead, and is saved', () => {
    const {engine, peer: other} = sceneOf(three, silent());
    endings.recordDeathConfirmation(engine, other, byRoot);
    expect(other).toMatchObject({state: 'dead', stateSinceMs: now, latestIncarnation: 4});
    expect(engine.out).toEqual([{type: 'persist-node', facts: having({confirmed: [byRoot]})}]);
  });

  it.each([
    [diskless, 'boot'],
    [{}, ''],
  ])('of a new node counts it out only without leases', (files, bootId) => {
    const {engine, peer: other} = sceneOf(files);
    endings.confirmDeadUntilJoined(engine, other);
    expect(other.confirmedDead).toMatchObject({node: node2, incarnation: 0, bootId});
  });

  it('leaves its promise and its majority for a while when it ends', () => {
    const {engine, peer: other} = sceneOf(majority, confirmed(), own({startedMs: now}));
    endings.cancelDeathConfirmation(engine, other);
    expect(other.graceAfterReturn).toEqual({sinceMs: now, quorumMs: now + 9_800});
  });
});

cases(
  'confirmations are saved',
  after(({engine}) => endings.saveConfirmations(engine)),
  [],
  {
    'not if there were none and are none': [''],
    'if the last one has gone': ['saved dirty', onDisk],
    'if there is one': ['confirmed saved dirty', confirmed(), onDisk],
  },
);

cases(
  'a heartbeat',
  after((s) => endings.noteHeartbeat(s.engine, s.peer)),
  [],
  {
    'changes nothing of a living peer': [''],
    'ends a confirmation': ['spared saved dirty', confirmed(), onDisk],
    'leaves no promise of one from an earlier boot': ['dirty', confirmed(node2, 'old')],
  },
);

cases(
  'a goodbye',
  after((s) => endings.noteCleanShutdown(s.engine, s.peer)),
  [],
  {
    'counts': ['left dirty'],
    'counts once': ['left', left()],
    'not from an earlier daemon': ['', peer({latestIncarnation: 2})],
    'not beside a second machine': ['', heard({hadStranger: true})],
  },
);

cases(
  'a goodbye stays',
  after((s) => endings.discardStaleShutdown(s.engine, s.peer)),
  [],
  {
    'while it is the last report': ['left', left()],
    'not beside a second machine': ['dirty', left(), heard({hadStranger: true})],
    'not if there was none': [''],
    'not for a new daemon': [
      '',
      left(),
      (s) => endings.discardStaleShutdown(s.engine, s.peer, {isNewDaemon: true}),
    ],
  },
);

cases(
  'incarnation 2',
  after((s) => endings.noteIncarnation(s.engine, s.peer, 2)),
  [],
  {
    'changes nothing of a living peer': [''],
    'cancels a goodbye': ['due dirty', left()],
    'cancels a fencing': ['due dirty', fenced],
    'cancels a confirmation': ['spared due dirty', confirmed()],
    'cancels nothing about itself': ['left', left(), peer({latestIncarnation: 2})],
  },
);

it.each([
  ['confirmed', 'none'],
  ['pending', 'pending'],
] as const)('a new daemon makes a fencing that is %s %s', (state, next) => {
  const {engine, peer: other} = sceneOf(left(), fence({state}));
  endings.noteIncarnation(engine, other, 2);
  expect(other.fence.state).toBe(next);
});

const hearsay: Twist = ({engine}) =>
  engine.peers
    .get(node3)!
    .thirdNodeReports.set(node2, {incarnation: 1, sequence: 101, advancedMs: now, heardMs: now});

cases(
  'a third node',
  after((s) => endings.noteHeardByOther(s.engine, s.peer)),
  three,
  {
    'ends a confirmation': ['spared dirty', confirmed(), hearsay],
    'ends a fencing that was told': ['due dirty', fenced, fence({reportedBy: node3}), hearsay],
    'ends no fencing that was seen': ['fenced', fenced, hearsay],
    'ends only the confirmation beside a failed fencing': [
      'spared dirty',
      confirmed(),
      fence({reportedBy: node3}),
      hearsay,
    ],
    'ends nothing without news': ['confirmed', confirmed()],
  },
);

cases('the last report is a goodbye', (s) => endings.endsWithCleanShutdown(s.engine, s.peer), [], {
  'if the peer was leaving': [true, peer({leaving: true})],
  'not otherwise': [false],
  'not if it keeps its services': [false, left(), peer({keepingUntilMs: now})],
  'not if a later daemon exists': [false, left(), peer({latestIncarnation: 2})],
});

const isOutdated = ({engine, peer: other, service}: Scene) =>
  isEndingOutdated(engine, other, service.config.serviceClass);
const added = peer({confirmedDead: {by: byAddition, bootId: ''}});

cases('an end may be outdated', isOutdated, [], {
  'not if there is none': [false, silent(), broken()],
  'not while the disk is read': [false, left(), disk({readMs: ago(7_999)})],
  'if the disk was not read': [true, left(), disk({readMs: ago(8_000)})],
  'if the disk was never read': [true, left(), disk({readMs: null})],
  'if the disk is not in use': [true, left(), own({media: []})],
  'if one of two disks is read': [true, {disks: 2}, left(), broken(1)],
  'not if two of three are': [false, {disks: 3}, left(), broken()],
  'if the slot is damaged': [true, left(), on('hb#2', {fault: 'torn'})],
  'if the disk may be a copy': [true, left(), stillSlot],
  'not for a new node in an old slot': [false, silent(), added, on('hb#2', {fault: 'foreign'})],
  'not if the witness is read': [false, witness, left()],
  'if the witness is not read': [true, witness, left(), etcdDown],
  'not if the witness is read beside a failed disk': [false, {etcd: true}, left(), broken()],
  'not with a majority': [false, majority, left()],
  'without a majority': [true, majority, left(), silent(node3)],
  'not for a confirmation of this boot': [false, confirmed(), broken()],
  'for one of an earlier boot': [true, diskless, confirmed(node2, 'old')],
  'not for a goodbye without leases': [false, diskless, left()],
  'not within a dead time of a goodbye': [false, left(node2, 4_999), broken()],
  'a dead time after it': [true, left(node2, 5_000), broken()],
  'for a goodbye of unknown age': [
    true,
    left(),
    broken(),
    on('hb#1', {ageMs: null}),
    on('hb#2', {ageMs: null}),
  ],
  'not within a dead time of a fencing': [false, fenced, fence({sinceMs: ago(100)}), broken()],
  'later': [true, fenced, broken()],
  'not for a class without a lease': [false, left(), broken(), {web: {serviceClass: 'address'}}],
});

const unreported = peer({configReport: null});

cases('a peer was never met', (s) => isUnmet(s.engine, s.peer), unreported, {
  'without any sign': [true, saved({peers: [{node: node3}]})],
  'not after a report': [false, peer({configReport: {}})],
  'not if the last daemon has heard it': [false, known],
});

const skew = (unheard?: readonly (typeof node2)[]) => (scene: Scene) => [
  after(({engine}) => refreshSkew(engine, unheard))(scene),
  scene.peer.isSkewed,
  scene.engine.facts.skewed ?? [],
];

cases('skew', skew(), [], {
  'is absent by default': [['', false, []]],
  'follows another digest': [
    ['saved dirty', true, [node2]],
    peer({configReport: {digest: 'other'}}),
  ],
  'follows a decided change': [
    ['saved dirty', true, [node2]],
    peer({configReport: {digest: 'ours', hasDecided: true}}),
  ],
  'ends with our digest': [
    ['saved dirty', false, []],
    peer({isSkewed: true}),
    saved({skewed: [node2]}),
  ],
  'stays as saved until a report': [
    ['', true, [node2]],
    unreported,
    peer({isSkewed: true}),
    saved({skewed: [node2]}),
  ],
  'is not presumed of a quiet node': [['', false, []], unreported, known],
  'is presumed, and not saved, after a fall back': [
    ['', true, []],
    unreported,
    (s) => doubtUnheard(s.engine),
  ],
  'is not presumed then of a node that has reported': [
    ['', false, []],
    (s) => doubtUnheard(s.engine),
  ],
});

cases('a node that has missed a change', skew([node2]), unreported, {
  'is skewed': [['saved dirty', true, [node2]], known],
  'is not if it was never met': [['', false, []]],
});

const [hb2, hb3] = [diskId('hb#2'), diskId('hb#3')];

describe('a slot', () => {
  /** The peer is heard at each of these times. */
  const hear = ({engine, peer: other}: Scene, timesMs: readonly number[], isDiskless = false) => {
    for (const nowMs of timesMs)
      slots.expectSlots(
        Object.assign(engine, {nowMs}),
        other,
        frameOf({flags: {...frameOf({}).flags, diskless: isDiskless}}),
      );
  };
  const isDoubted = ({engine, peer: other}: Scene): boolean =>
    slots.slotDoubt(engine, other, hb2) !== null;

  it.each([
    ['is expected to change if the peer has a receipt for it', 7, true],
    ['is not expected to change while the writes of the peer fail', 0, false],
  ])('on the witness %s', (_title, position, isExpected) => {
    const {engine, peer: other} = sceneOf(witness);
    const {id} = engine.config.witness!;
    const receipts = [{medium: mediumHash(id), position} as Receipt];
    slots.expectSlots(engine, other, frameOf({receipts}));
    expect(slots.slotDoubt(engine, other, id) !== null).toBe(isExpected);
  });

  it('proves nothing before it has carried a heartbeat of that daemon', () => {
    const scene = sceneOf();
    slots.noteSlotsRead(scene.engine, hb2, now);
    expect(isDoubted(scene)).toBe(false);
    hear(scene, [now]);
    expect(isDoubted(scene)).toBe(true);
    slots.notePeerWriteSeen(scene.engine, scene.peer, hb2);
    hear(scene, [now]);
    expect([isDoubted(scene), scene.engine.out]).toEqual([false, []]);
    slots.forgetPeerWritesSeen(scene.peer);
    expect(isDoubted(scene)).toBe(false);
    hear(scene, [now]);
    expect(isDoubted(scene)).toBe(true);
    hear(scene, [now], true);
    expect(isDoubted(scene)).toBe(false);
  });

  it('stands still if a read that began after the dead time shows no change', () => {
    const scene = sceneOf(three, {disks: 2});
    const {engine} = scene;
    hear(scene, [now, now + 7_999, now + 8_000, now + 9_000]);
    slots.noteSlotsRead(engine, hb2, now + 8_000);
    expect(engine.out).toEqual([]);
    slots.noteSlotsRead(engine, hb2, now + 8_001);
    slots.noteSlotsRead(engine, hb2, now + 8_002);
    expect(engine.facts.stillSlots).toEqual([{node: node2, disk: hb2}]);
    slots.notePeerWriteSeen(engine, scene.peer, hb2);
    expect([engine.facts.stillSlots, isDoubted(scene)]).toEqual([[], false]);
    const told = engine.out.filter(({type}) => type !== 'persist-node');
    expect(told.map((effect) => JSON.stringify(effect))).toMatchSnapshot();
  });

  it('that stood still does so for the next daemon', () => {
    const stillSlots = [
      {node: node2, disk: hb2},
      {node: node3, disk: hb3},
    ];
    const trust = {isStill: true, hasSeenWrite: false, expectedChange: null};
    expect(slots.savedSlots(sceneOf(saved({stillSlots})).engine, node2)).toEqual(
      new Map([[hb2, trust]]),
    );
    expect(slots.savedSlots(sceneOf().engine, node2).size).toBe(0);
  });
});

cases('this node has no disk', ({engine}) => slots.isDiskless(engine), [], {
  'not while a write may still come': [false, disk({writeMs: ago(4_000)})],
  'after that': [true, disk({writeMs: ago(4_001)})],
  'before its first write': [true, disk({writeMs: null})],
  'if it does not use it yet': [true, own({media: []})],
  'with one of two': [true, {disks: 2}, broken(1)],
  'not with two of three': [false, {disks: 3}, broken()],
  'not if none is configured': [false, diskless],
});
