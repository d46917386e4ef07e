/** Defects that let a node rely on a disk, bucket or witness that misbehaves. */

import type {Defect} from './defect.ts';

const by = {from: 7_000_000, seeds: 270};

export const media: readonly Defect[] = [
  {
    name: 'medium: a read that lacks a confirmed write of the peer passes the test',
    file: 'engine/stores/receipts.ts',
    find: 'if (position < receipt.position)',
    replace: 'if (position < 0)',
    by,
    knownSeed: 7_000_004,
  },
  {
    name: 'medium: a replaced or restored medium is taken for the original',
    file: 'engine/stores/history.ts',
    find: 'trust.replaced = why;',
    replace: "if (why !== '') return;",
    by,
    knownSeed: 7_000_055,
  },
  {
    name: 'medium: a restarted peer testifies about the time before its restart',
    file: 'ownership/resume.ts',
    find: 'const isRestarted = peer.incarnation > 0',
    replace: 'const isRestarted = peer.incarnation < 0',
    by,
    knownSeed: 7_000_005,
  },
  {
    name: 'medium: a daemon that restarts with its guard presumes a whole lease',
    file: 'engine/guard/recovered.ts',
    find: 'if (savedMs === undefined) return Infinity;',
    replace: 'if (savedMs === undefined || nowMs >= 0) return Infinity;',
    by,
    knownSeed: 7_000_071,
  },
  {
    name: 'medium: a write counts before it has been read back',
    file: 'heartbeat/store/round.ts',
    find: 'this.#history.noteAcknowledged(bytes);',
    replace: "this.#history.noteAcknowledged(bytes); report({type: 'wrote', isAsked: false});",
    by,
    knownSeed: 7_000_057,
  },
  {
    name: 'medium: the late write of a dead node is a sign of life',
    file: 'heartbeat/receiver.ts',
    find: 'if (outSinceMs === undefined ||',
    replace: 'if (outSinceMs === undefined || nowMs >= 0 ||',
    by,
    knownSeed: 7_000_024,
  },
];
