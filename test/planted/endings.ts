/** Slips in what ends a node, and in what a disk proves. */

import type {Defect} from './defect.ts';

export const endings: readonly Defect[] = [
  {
    name: 'the goodbye of a clone ends the original too',
    file: 'ownership/endings.ts',
    find: ' && !peerView.hadStranger(peer.name)',
    replace: ' && peerView !== null',
    by: {test: 'test/ownership/endings.test.ts', title: 'does not count later either'},
  },
  {
    name: 'a second machine on the disk goes unnoticed',
    file: 'heartbeat/receiver.ts',
    find: 'if (isTwin) peer.noteStranger(header.nonce, nowMs);',
    replace: 'if (isTwin && nowMs < 0) peer.noteStranger(header.nonce, nowMs);',
    by: {test: 'test/ownership/endings.test.ts', title: 'only writes its slot'},
  },
  {
    name: 'a confirmation replaces the lease after a reboot too',
    file: 'ownership/quorum.ts',
    find: 'return confirmedDead?.bootId === bootId;',
    replace: 'return confirmedDead !== null && bootId !== null;',
    by: {test: 'test/ownership/confirmation.test.ts', title: 'must be repeated after a reboot'},
  },
  {
    name: 'a slot that stood still is forgotten with the daemon',
    file: 'ownership/slot-trust.ts',
    find: 'remember(engine, {stillSlots});',
    replace: 'remember(engine, {stillSlots: stillSlots.slice(0, 0)});',
    by: {test: 'test/ownership/rules/endings.test.ts', title: 'stands still if a read'},
  },
];
