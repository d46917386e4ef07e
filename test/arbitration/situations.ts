/** Situations, each with the verdict that it must lead to. */

import {witness, expiredDisk, freshLink, majority, silentLink, type Change} from './question.ts';
import type {DiskEvidence} from '../../src/lease/evidence.ts';

const cutOff = {pingReachable: false, carrier: true};
/** How long each node of three has not heard the peer, this one first. */
const unheard = (...quietMs: readonly number[]): Change => ({
  peer: {quorum: {...majority, quietMs}},
});

/** The peer's slot on the witness, after the other stores that are given. */
const onWitness = (change: Partial<DiskEvidence> = {}, ...disks: readonly DiskEvidence[]) => ({
  disks: [...disks, {...witness, ...change}],
});
/** The slot has been unchanged for the dead time, but its lease may still be valid. */
const unexpired = {changeAgeMs: 8_500};
/** The time is up, but the slot has not been read since. */
const unread = {changeAgeMs: 9_100};
const unreachable = {fault: 'unreachable: refused'};
const unused = {lacksSlot: 'unused', watchedMs: 0, changeAgeMs: null} as const;
const oldRelease = {...unused, lacksSlot: 'old-release'} as const;
const watched = {watchdogMs: 5_000};

export const rows: readonly (readonly [string, Change, string])[] = [
  ['a proven fresh link ends the matter', {peer: {links: [freshLink]}}, 'refuse peer-alive P0 D1'],
  [
    'one fresh link outweighs a disk whose lease ran out',
    {peer: {links: [silentLink, freshLink], disks: [expiredDisk]}},
    'refuse peer-alive P0 D1',
  ],
  [
    'a peer that we hear but that does not hear us is alive',
    {peer: {links: [{...freshLink, proven: false}]}, class: 'none'},
    'refuse one-way P0 D1',
  ],
  [
    'short silence is waited out',
    {peer: {links: [silentLink, {...silentLink, watchedMs: 1_000}]}, class: 'none'},
    'wait peer-silent-briefly P0 D2',
  ],
  [
    'silence before we listened for the dead time does not count',
    {peer: {links: [{...silentLink, ageMs: null, watchedMs: 4_999}]}, class: 'none'},
    'wait peer-silent-briefly P0 D2',
  ],
  [
    'all own links out of order: it is us',
    {own: {isolated: true, carrier: false}, class: 'none'},
    'refuse isolated P0 D3',
  ],
  [
    'who can use the network of the disk works: a lease that ran out counts without carrier',
    {own: {isolated: true, carrier: false}, peer: {disks: [expiredDisk]}},
    'take disk-lease-expired P2 D7',
  ],
  [
    'without carrier the lease is waited for',
    {
      own: {isolated: true, carrier: false},
      peer: {disks: [{...expiredDisk, changeAgeMs: 8_500}]},
    },
    'wait disk-wait P0 D5',
  ],
  [
    'without carrier a lease still running is nothing for an address',
    {
      own: {isolated: true, carrier: false},
      peer: {disks: [{...expiredDisk, changeAgeMs: 8_500}]},
      class: 'address',
    },
    'refuse isolated P0 D3',
  ],
  [
    'who left its services running promised no stop: its lease proves nothing',
    {peer: {keepingMs: -1, disks: [expiredDisk]}},
    'refuse peer-maintenance P0 D16',
  ],
  [
    'an address may be taken once the announced maintenance is over',
    {peer: {keepingMs: -1}, class: 'address'},
    'take outside-sees-us P1 D4',
  ],
  ['silence alone is no proof for exclusive', {}, 'refuse peer-not-proven-dead P1 D4'],
  ['silence alone is no proof for data', {class: 'data'}, 'refuse peer-not-proven-dead P1 D4'],
  ['carrier is enough for an address', {class: 'address'}, 'take outside-sees-us P1 D4'],
  [
    'without carrier an address waits',
    {class: 'address', own: {carrier: false}},
    'refuse peer-not-proven-dead P0 D4',
  ],
  [
    'ping targets overrule carrier',
    {class: 'address', own: {pingReachable: false}},
    'refuse ping-unanswered P0 D4',
  ],
  [
    'ping targets do not stand in for carrier',
    {class: 'address', own: {pingReachable: true, carrier: false}},
    'refuse peer-not-proven-dead P0 D4',
  ],
  [
    'ping targets that answer are the outside that sees us',
    {class: 'address', own: {pingReachable: true}},
    'take outside-sees-us P1 D4',
  ],
  [
    'ping targets withhold nothing that rests on a lease',
    {peer: {disks: [expiredDisk]}, own: {pingReachable: false}},
    'take disk-lease-expired P2 D7',
  ],
  [
    'ping targets prove nothing of the peer',
    {own: {pingReachable: true}},
    'refuse peer-not-proven-dead P1 D4',
  ],
  ['class none takes over on silence', {class: 'none'}, 'take outside-sees-us P1 D4'],
  [
    'class none takes over even without carrier',
    {class: 'none', own: {carrier: false}},
    'take silence-accepted P0 D4',
  ],
  [
    'a changing slot is a sign of life',
    {peer: {disks: [{...expiredDisk, changeAgeMs: 900}]}, class: 'none'},
    'refuse peer-disk-alive P0 D5',
  ],
  [
    'an unchanged slot is waited for until the lease is over',
    {peer: {disks: [{...expiredDisk, changeAgeMs: 8_500}]}},
    'wait disk-wait P0 D5',
  ],
  [
    'the wait counts from when we began to watch',
    {peer: {disks: [{...expiredDisk, watchedMs: 8_500}]}},
    'wait disk-wait P0 D5',
  ],
  [
    'an expired lease is enough for exclusive',
    {peer: {disks: [expiredDisk]}},
    'take disk-lease-expired P2 D7',
  ],
  [
    'an expired lease without watchdog is too weak for data',
    {peer: {disks: [expiredDisk]}, class: 'data'},
    'refuse proof-too-weak P2 D7,D4',
  ],
  [
    'an expired lease with an attested watchdog is enough for data',
    {peer: {disks: [{...expiredDisk, watchdogMs: 5_000}]}, class: 'data'},
    'take disk-lease-expired P3 D6',
  ],
  [
    'a disk that we cannot read proves nothing',
    {peer: {disks: [{...expiredDisk, readAgeMs: 20_000}]}},
    'refuse disk-unreadable P0 D9',
  ],
  [
    'a disk that we cannot write proves nothing',
    {peer: {disks: [{...expiredDisk, writeAgeMs: null}]}},
    'refuse disk-unreadable P0 D9',
  ],
  [
    'a slot that was never seen proves nothing',
    {peer: {disks: [{...expiredDisk, changeAgeMs: null, watchedMs: 0}]}},
    'refuse disk-unreadable P0 D9',
  ],
  [
    'a record that never changed since we watch it is as good as an unchanged one',
    {peer: {disks: [{...expiredDisk, changeAgeMs: null}]}},
    'take disk-lease-expired P2 D7',
  ],
  [
    'a slot that somebody else writes proves nothing',
    {peer: {disks: [{...expiredDisk, fault: 'written by another cluster'}]}},
    'refuse disk-unreadable P0 D9',
  ],
  [
    'two of three disks decide',
    {peer: {disks: [expiredDisk, expiredDisk, {...expiredDisk, readAgeMs: null}]}},
    'take disk-lease-expired P2 D7',
  ],
  [
    'one of two disks decides nothing',
    {peer: {disks: [expiredDisk, {...expiredDisk, readAgeMs: null}]}},
    'refuse disk-unreadable P0 D9',
  ],
  ['a goodbye is the best proof', {peer: {left: true}, class: 'data'}, 'take clean-leave P4 D15'],
  [
    'announced maintenance is waited out',
    {peer: {keepingMs: 60_000}, class: 'none'},
    'wait peer-maintenance P0 D16',
  ],
  [
    'an operator is proof for data',
    {peer: {confirmedDead: {by: 'root@pts/1'}}, class: 'data'},
    'take operator-confirmed-dead P4 D23',
  ],
  [
    'an operator does not outweigh a sign of life',
    {peer: {confirmedDead: {by: 'root@pts/1'}, links: [freshLink]}},
    'refuse peer-alive P0 D1',
  ],
  [
    'an operator does not outweigh a changing slot',
    {peer: {confirmedDead: {by: 'root@pts/1'}, disks: [{...expiredDisk, changeAgeMs: 100}]}},
    'refuse peer-disk-alive P0 D5',
  ],
  [
    'failing signatures are no silence',
    {peer: {links: [{...silentLink, authFailing: true}]}, class: 'none'},
    'refuse auth-failing P0 D1',
  ],
  [
    'a confirmed fence does not care about failing signatures',
    {peer: {links: [{...silentLink, authFailing: true}], fence: 'confirmed'}, class: 'data'},
    'take fenced P4 D10',
  ],
  ['a pending fence is waited for', {peer: {fence: 'pending'}}, 'fence fencing P0 D10'],
  ['a fence that was not tried is asked for', {peer: {fence: 'none'}}, 'fence fencing P0 D10'],
  [
    'a fence is asked for by class data with a lease that is not enough',
    {peer: {fence: 'none', disks: [expiredDisk]}, class: 'data'},
    'fence fencing P0 D10',
  ],
  [
    'a lease that is enough needs no fence',
    {peer: {fence: 'none', disks: [expiredDisk]}},
    'take disk-lease-expired P2 D7',
  ],
  ['a failed fence is no proof', {peer: {fence: 'failed'}}, 'refuse fence-failed P1 D4,D10'],
  ['a damped fence is no proof', {peer: {fence: 'damped'}}, 'refuse fenced-recently P1 D4,D10'],
  ['damped, cut off', {peer: {fence: 'damped'}, own: cutOff}, 'refuse peer-not-proven-dead P0 D4'],
  ['damped, kept', {peer: {fence: 'damped', keepingMs: -1}}, 'refuse peer-maintenance P0 D16'],
  [
    'who was not heard since the start is not fenced',
    {peer: {fence: 'none', heardThisLife: false}},
    'refuse peer-not-proven-dead P1 D4',
  ],
  [
    'who announced maintenance is not fenced',
    {peer: {fence: 'none', keepingMs: -1}},
    'refuse peer-maintenance P0 D16',
  ],
  [
    'who does not reach its ping targets fences nobody',
    {peer: {fence: 'none'}, own: cutOff},
    'refuse peer-not-proven-dead P0 D4',
  ],
  [
    'who is cut from everything fences nobody',
    {peer: {fence: 'none'}, own: {isolated: true}},
    'refuse isolated P0 D3',
  ],
  [
    'a peer that renews its lease on the witness is alive, and is not fenced',
    {peer: {fence: 'none', ...onWitness({changeAgeMs: 900})}},
    'refuse peer-disk-alive P0 D5',
  ],
  [
    'a node that cannot reach the witness may be cut off itself, and fences nobody',
    {peer: {fence: 'none', ...onWitness(unreachable)}},
    'refuse arbiter-unreachable P0 D9',
  ],
  ['an expired lease on the witness is a proof', {peer: onWitness()}, 'take arbiter-granted P2 D7'],
  [
    'a witness that cannot be reached proves nothing',
    {peer: onWitness(unreachable)},
    'refuse arbiter-unreachable P0 D9',
  ],
  [
    'a peer that has never written to the witness has no lease that could expire',
    {peer: onWitness(unused)},
    'refuse arbiter-no-member P0 D14',
  ],
  [
    'the lease of a peer of release 0.6 cannot be checked',
    {peer: onWitness(oldRelease)},
    'refuse arbiter-no-member P0 D14',
  ],
  [
    'a peer of release 0.6 that holds its lease of etcd is alive, and is checked again later',
    {peer: {fence: 'none', ...onWitness({...oldRelease, changeAgeMs: 500})}},
    'refuse peer-disk-alive P0 D5',
  ],
  [
    'a peer without a slot on the witness is fenced',
    {peer: {fence: 'none', ...onWitness(oldRelease)}},
    'fence fencing P0 D10',
  ],
  [
    'a peer without a slot is not fenced by a node that cannot write to the witness',
    {peer: {fence: 'none', ...onWitness({...oldRelease, writeAgeMs: null})}},
    'refuse arbiter-unreachable P0 D9',
  ],
  [
    'a lease on the witness that may still be valid is waited for',
    {peer: onWitness(unexpired)},
    'wait arbiter-wait P0 D5',
  ],
  [
    'a service that ran on our promise is given time to stop, also with a witness',
    {peer: onWitness({stopMs: 1_001})},
    'wait arbiter-wait P0 D5',
  ],
  [
    'a fresh link outweighs an expired lease on the witness',
    {peer: {...onWitness(), links: [freshLink]}},
    'refuse peer-alive P0 D1',
  ],
  [
    'the witness without a watchdog is not enough for data',
    {peer: onWitness(), class: 'data'},
    'refuse proof-too-weak P2 D7,D4',
  ],
  [
    'the witness with a watchdog gives P3',
    {peer: onWitness(watched), class: 'data'},
    'take arbiter-granted P3 D6',
  ],
  [
    'with a disk too, the witness alone is not enough',
    {peer: onWitness({}, {...expiredDisk, ...unexpired})},
    'wait disk-wait P0 D5',
  ],
  [
    'with a witness too, the disk alone is not enough',
    {peer: onWitness(unexpired, expiredDisk)},
    'wait arbiter-wait P0 D5',
  ],
  [
    'two disks do not outvote a witness that proves nothing',
    {peer: onWitness(unreachable, expiredDisk, {...expiredDisk, medium: 'hb#8'})},
    'refuse arbiter-unreachable P0 D9',
  ],
  [
    'the witness and one of two disks are no majority of the disks',
    {peer: onWitness({}, expiredDisk, {...expiredDisk, medium: 'hb#8', fault: 'EIO'})},
    'refuse disk-unreadable P0 D9',
  ],
  [
    'of two leases the weaker one is the proof',
    {peer: onWitness({}, {...expiredDisk, ...watched}), class: 'data'},
    'refuse proof-too-weak P2 D6,D7,D4',
  ],
  [
    'cut off from all links, the witness is waited for, as a disk is',
    {own: {isolated: true, carrier: false}, peer: onWitness(unexpired)},
    'wait arbiter-wait P0 D5',
  ],
  [
    'takeover = manual holds in spite of proof',
    {peer: {disks: [expiredDisk]}, takeover: 'manual'},
    'hold manual-takeover P2 D7',
  ],
  [
    'takeover = manual obeys the operator',
    {peer: {confirmedDead: {by: 'root'}}, takeover: 'manual'},
    'take operator-confirmed-dead P4 D23',
  ],
  ['a majority in any order', unheard(9_000, 20_000, 16_000), 'take quorum-granted P2 D22,D7'],
  ['a majority heard it too late', unheard(20_000, 15_500, 9_000), 'wait quorum-wait P0 D22'],
  [
    'who is heard by one of the others lives, whatever the rest says',
    {...unheard(20_000, 20_000, 1_999), class: 'address'},
    'refuse peer-alive P0 D22',
  ],
  ['heard two beats ago: silent', unheard(20_000, 20_000, 2_000), 'take quorum-granted P2 D22,D7'],
  ['too few nodes do not hear it', unheard(20_000), 'wait quorum-wait P0 D22'],
  [
    'what ran by promise is given time to stop, with a majority too',
    {peer: {quorum: {...majority, quietMs: [20_000, 20_000], stopMs: 2_000}}},
    'wait quorum-wait P0 D22',
  ],
  [
    'a frame as old as the dead time is no sign of life',
    {peer: {links: [{...silentLink, ageMs: 5_000}]}, class: 'none'},
    'take outside-sees-us P1 D4',
  ],
  [
    'a change as old as the dead time is none either',
    {peer: {disks: [{...expiredDisk, changeAgeMs: 8_000}]}},
    'wait disk-wait P0 D5',
  ],
  [
    'maintenance that ends this instant is over',
    {peer: {keepingMs: 0}},
    'refuse peer-maintenance P0 D16',
  ],
  [
    'the smaller side of a cut takes nothing over',
    {own: {quorum: false}, class: 'none'},
    'refuse no-quorum P0 D22',
  ],
  [
    'a watchdog on the witness does not make more of the disk',
    {peer: onWitness(watched, expiredDisk), class: 'data'},
    'refuse proof-too-weak P2 D7,D6,D4',
  ],
  [
    'of two waits the longer one counts, whichever it is',
    {peer: onWitness({stopMs: 1_700}, {...expiredDisk, ...unexpired})},
    'wait disk-wait P0 D5',
  ],
  [
    'a wait whose end is not known has none, whatever else is waited for',
    {peer: onWitness(unread, {...expiredDisk, ...unexpired})},
    'wait arbiter-wait P0 D5',
  ],
  [
    'of two disks the one that was read too long ago is waited for',
    {
      peer: {
        disks: [expiredDisk, {...expiredDisk, medium: 'hb#8', changeAgeMs: 9_100, readAgeMs: 600}],
      },
    },
    'wait disk-wait P0 D5',
  ],
  [
    'of two disks the watchdog must be attested by both',
    {peer: {disks: [expiredDisk, {...expiredDisk, watchdogMs: 5_000}]}, class: 'data'},
    'refuse proof-too-weak P2 D7,D4',
  ],
  [
    'of several disks the one with a fault says why',
    {
      peer: {
        disks: [
          {...expiredDisk, readAgeMs: null},
          {...expiredDisk, medium: 'hb#8', fault: 'an old image'},
        ],
      },
    },
    'refuse disk-unreadable P0 D9',
  ],
  [
    'a disk that was read a dead time ago cannot be used',
    {peer: {disks: [{...expiredDisk, changeAgeMs: 30_000, readAgeMs: 8_000}]}},
    'refuse disk-unreadable P0 D9',
  ],
  [
    'a disk that was written a dead time ago cannot be used either',
    {peer: {disks: [{...expiredDisk, writeAgeMs: 8_000}]}},
    'refuse disk-unreadable P0 D9',
  ],
  [
    'a slot that was unchanged for just the wait when it was read has been waited out',
    {peer: {disks: [{...expiredDisk, changeAgeMs: 9_510}]}},
    'take disk-lease-expired P2 D7',
  ],
  [
    'where the lease is not enough it is fenced, and looked at again when the lease ends',
    {peer: {fence: 'none', disks: [{...expiredDisk, changeAgeMs: 8_500}]}, class: 'data'},
    'fence fencing P0 D10',
  ],
  [
    'where the end of the lease is not known, nobody says when to look again',
    {peer: {fence: 'none', ...onWitness(unread)}, class: 'data'},
    'fence fencing P0 D10',
  ],
  [
    'takeover = manual fences nobody',
    {peer: {fence: 'none'}, takeover: 'manual'},
    'refuse peer-not-proven-dead P1 D4',
  ],
  [
    'for an address nobody is fenced',
    {peer: {fence: 'none'}, own: {carrier: false}, class: 'address'},
    'refuse peer-not-proven-dead P0 D4',
  ],
  [
    'a failed fence hides no wait',
    {peer: {fence: 'failed', disks: [{...expiredDisk, changeAgeMs: 8_500}]}},
    'wait disk-wait P0 D5',
  ],
  ['a stalled node accuses nobody', {own: {stalled: true}, class: 'none'}, 'hold stalled P0 D21'],
  [
    'a duplicated name forbids everything',
    {own: {duplicateNode: true}, peer: {left: true}},
    'refuse duplicate-node P0 D18',
  ],
  [
    'no silence is long enough for a node that was configured otherwise',
    {own: {configSkew: true}, class: 'none'},
    'refuse config-skew P0 D18',
  ],
];
