/** What the verdict is told about this node and its peer. */

import {describe, expect, it} from 'vitest';
import {noteJudged, ownEvidence, peerEvidence} from '../../../src/ownership/evidence.ts';
import {hasQuorum, hearsayOf, quorumSize} from '../../../src/ownership/quorum.ts';
import {cases, having, db, node2, node3, node4, now, sceneOf, web} from './scene.ts';
import type {Scene, Twist} from './scene.ts';
import {
  ago,
  broken,
  cluster,
  confirmed,
  disk,
  diskless,
  noSlot,
  oldEntry,
  oldRelease,
} from './twists.ts';
import {fence, fenced, heard, left, link, majority} from './twists.ts';
import {ordered, own, peer, says, silent, stillSlot, three, witness} from './twists.ts';
import {leaseOf} from '../../../src/ownership/node-lease.ts';

const calm = {stalled: false, isolated: false, pingReachable: null, quorum: null, carrier: true};
const graceEnds =
  (ms: number): Twist =>
  ({engine}) =>
    engine.stall.noteDrained({graceEndsMs: now + ms, sequence: 0});

cases('of itself a node knows', ({engine}) => ownEvidence(engine), [], {
  'that all is well': [{...calm, duplicateNode: false}],
  'that it has just stalled': [
    having({stalled: true}),
    (s) => s.engine.stall.begin({nowMs: now, lateMs: 1}),
  ],
  'that its grace runs': [having({stalled: true}), graceEnds(1)],
  'that its grace is over': [having({stalled: false}), graceEnds(0)],
  'that its only link is down': [having({isolated: true, carrier: false}), link({fault: 'down'})],
  'that one link is left': [having(calm), {links: 2}, link({fault: 'down'})],
  'that it has no links': [having({isolated: false, carrier: false}), {links: 0}],
});

const hb1 = {medium: 'hb#1', ageMs: 100, watchedMs: now, deadMs: 5_000, proven: true};
const hb2 = {medium: 'hb#2', readAgeMs: 100, writeAgeMs: 100, changeAgeMs: 100, watchedMs: now};
const about = ({engine, peer: other}: Scene) => peerEvidence(engine, other);
const heardBy =
  (node: typeof node3, ms: number | null, later: object = {sequence: 101}): Twist =>
  ({engine}) => {
    const report = {incarnation: 1, sequence: 100, advancedMs: ago(ms ?? 0), ...later};
    engine.peers.get(node)!.thirdNodeReports.set(node2, {...report, heardMs: ms && ago(ms)});
  };

cases('of a peer it knows', about, [], {
  'each medium': [
    {
      node: node2,
      links: [{...hb1, localFault: null, authFailing: false}],
      disks: [{...hb2, waitMs: 9_009, deadMs: 8_000, stopMs: 4_000, fault: null, watchdogMs: 0}],
      left: false,
      keepingMs: null,
      confirmedDead: null,
      heardThisLife: true,
      fence: null,
      quorum: null,
    },
  ],
  'how long it keeps its services': [having({keepingMs: 30}), peer({keepingUntilMs: now + 30})],
  'who has confirmed its end': [having({confirmedDead: {by: 'root'}}), confirmed()],
  'that it may have a twin': [having({twinMs: 7}), heard({twinMs: 7})],
  'who else hears it': [having({hearsay: having({node: node3})}), three, heardBy(node3, 10)],
  'that it can be fenced': [having({fence: 'none'}), {fence: 'off'}],
  'that it was fenced lately': [having({fence: 'damped'}), fence({autoAtMs: now})],
  'that it is fenced, even without a device': [
    having({fence: 'confirmed'}),
    fenced,
    fence({autoAtMs: now}),
  ],
  'since when a link is watched': [
    having({links: [having({watchedMs: 40})]}),
    link({watchedSinceMs: ago(40)}),
  ],
});

cases('of a slot it knows', (scene) => about(scene).disks.at(-1), [], {
  'that it was never read': [having({readAgeMs: null}), disk({readMs: null})],
  'since when it is watched': [having({watchedMs: 40}), disk({watchedSinceMs: ago(40)})],
  'that it may be on a copy': [having({fault: expect.any(String)}), stillSlot],
  'that it has a long lease': [having({isLong: true, stopMs: 10_000}), peer({leaseMs: 20_000})],
  'the configured times if it announces none': [
    having({waitMs: 9_009, stopMs: 4_000}),
    peer({leaseMs: 0}),
  ],
  'the times of its own disk, and that one lease of two is not long': [
    {
      ...hb2,
      medium: 'hb#3',
      waitMs: 40_000,
      deadMs: 8_000,
      stopMs: 15_000,
      fault: null,
      watchdogMs: 0,
    },
    [{disks: 2}, peer({leaseMs: 20_000})],
    ({engine}) => Object.assign(engine.config.disks[1]!, {waitMs: 40_000, leaseMs: 30_000}),
  ],
});

const slotless = {lacksSlot: 'old-release', watchedMs: 0, fault: null};

cases('of the witness it knows', (scene) => about(scene).disks.at(-1), witness, {
  'the same as of a disk': [
    {
      ...hb2,
      medium: 'arbitrator#1',
      isWitness: true,
      waitMs: 11_011,
      deadMs: 10_000,
      stopMs: 5_000,
      fault: null,
      watchdogMs: 0,
    },
  ],
  'that the peer has no slot': [having({lacksSlot: 'unused'}), noSlot],
  'that a slot is outdated if the heartbeats show release 0.6': [
    having({...slotless, changeAgeMs: null}),
    oldRelease,
  ],
  'that a slot is outdated if the witness shows release 0.6': [
    having({...slotless, changeAgeMs: null}),
    oldEntry(),
  ],
  'that a peer of release 0.6 held its lease at the last read': [
    having({...slotless, changeAgeMs: 100}),
    oldEntry(true),
  ],
});

cases('a majority is', ({engine}) => quorumSize(engine), [], {
  'two of two': [2],
  'two of three': [2, three],
  'three of four': [3, {nodes: 4}],
  'counted without a confirmed node': [2, {nodes: 4}, confirmed()],
  'counted with one that was confirmed before this boot': [3, {nodes: 4}, confirmed(node2, 'old')],
});

cases('this node has a majority', ({engine}) => hasQuorum(engine), majority, {
  'with one peer': [true, silent()],
  'not with one that does not hear it': [false, silent(), peer({proven: false}, node3)],
  'not with one that is silent': [false, silent(), peer({state: 'silent'}, node3)],
  'in no sense if none is configured': [null, cluster({quorum: null})],
});

cases(
  'the lease of a majority ends',
  (s) => leaseOf(s.engine, 'presumed').quorumEndMs - now,
  majority,
  {
    'by the newest echo that makes one': [9_800, silent()],
    'by the newest echo, in any order': [9_800, silent(node3)],
    'by the start of the daemon without any': [
      9_000,
      own({startedMs: ago(1_000)}),
      heard({echoMs: null}),
      heard({echoMs: null}, node3),
    ],
    'never for the last node that counts': [10_000, confirmed(), confirmed(node3)],
    'as it did before a confirmation ended': [
      12_000,
      peer({graceAfterReturn: {quorumMs: now + 12_000}}),
    ],
  },
);

cases(
  'hearsay is',
  (s) => hearsayOf(s.engine, s.peer),
  {nodes: 4},
  {
    'a later heartbeat': [{node: node3, ageMs: 1_000, restMs: 4_000}, heardBy(node3, 1_000)],
    'a later daemon': [having({node: node3}), heardBy(node3, 10, {incarnation: 2, sequence: 1})],
    'the newest report': [having({node: node4}), heardBy(node3, 20), heardBy(node4, 10)],
    'the newest report, in any order': [
      having({node: node3}),
      heardBy(node3, 10),
      heardBy(node4, 20),
    ],
    'not our own last heartbeat': [null, heardBy(node3, 10, {})],
    'not an earlier daemon': [null, peer({incarnation: 2}), heardBy(node3, 10)],
    'not as old as the dead time': [null, heardBy(node3, 5_000)],
    'not of unknown age': [null, heardBy(node3, null), own({nowMs: 1})],
  },
);

const counted = (...quietMs: number[]) => ({
  needed: 2,
  quietMs,
  waitMs: 12_000,
  stopMs: 5_000,
  stepMs: 1_000,
});

cases('a majority has not heard the peer', (scene) => about(scene).quorum, [majority, silent()], {
  'since the last news of each node': [counted(60_000, 29_800), heardBy(node3, 30_000)],
  'since its daemon is known': [counted(60_000, 9_800), peer({daemonSinceMs: ago(10_000)}, node3)],
  'for no time by a node without an echo': [
    counted(60_000, -Infinity),
    heard({echoMs: null}, node3),
  ],
  'by no word of a silent node': [counted(60_000), silent(node3)],
  'by no word of the peer itself': [
    counted(60_000),
    silent(node3),
    peer({state: 'alive', proven: true}),
  ],
  'on the link that has heard it last': [
    counted(40),
    {links: 2},
    silent(node3),
    link({watchedSinceMs: ago(40)}),
  ],
  'since this daemon listens': [
    counted(now),
    silent(node3),
    (s) => {
      Object.assign(s.hearings.get(node2)!.media.get('hb#1')!, {ageMs: null});
    },
  ],
});

const question = ({reading, peer: other}: Scene) =>
  reading.judgePeer(other, web, 'exclusive').question;
const marks = (scene: Scene) => {
  const {
    takeover,
    peer: {outdated, unguarded, frozen},
    own: {configSkew},
  } = question(scene);
  return {takeover, outdated, unguarded, frozen, ...(configSkew && {configSkew})};
};

cases('the question to the judge has', marks, silent(), {
  'the mode of the cluster': [{takeover: 'manual'}, {takeover: 'manual'}],
  'no manual mode for an order': [{takeover: 'proven'}, {takeover: 'manual'}, ordered()],
  'an end that may be outdated': [having({outdated: true}), left(), broken()],
  'a guard that does not hold it': [
    {takeover: 'proven', unguarded: 'service'},
    peer({guard: 'partial'}),
  ],
  'a frozen node': [
    having({frozen: true}),
    peer({frozen: true}),
    says('STARTED'),
    (s) => {
      s.engine.standing.peers.set(node2, {digest: 5, merged: 0} as never);
    },
  ],
  'other files': [{takeover: 'proven', configSkew: true}, peer({isSkewed: true})],
});

describe('a reading', () => {
  it('judges once for each peer and class', () => {
    const {reading, peer: other, engine} = sceneOf(three, diskless, silent(), {db: {}});
    const first = reading.judgePeer(other, web, 'exclusive');
    expect(reading.judgePeer(other, db, 'exclusive')).toBe(first);
    expect(reading.judgePeer(other, web, 'none').verdict.decision).toBe('take');
    expect(first.verdict.decision).toBe('refuse');
    expect(reading.judgePeer(engine.peers.get(node3)!, web, 'none').verdict.decision).toBe(
      'refuse',
    );
  });

  it('leaves the last verdict of a turn for the journal', () => {
    const {reading, peer: other, engine} = sceneOf(silent());
    const judged = reading.judgePeer(other, web, 'exclusive');
    noteJudged(engine, other, judged);
    const noted = other.judged.get('exclusive')!;
    expect(noted).toMatchObject({written: '', seen: '', fresh: judged, sinceMs: now, leftOut: 0});
    expect(engine.judgedAny).toBe(true);
    noteJudged(engine, other, judged);
    expect(other.judged.get('exclusive')).toBe(noted);
  });
});
