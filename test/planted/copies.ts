/** Slips in the rules that keep an old copy from being promoted. */

import type {Defect} from './defect.ts';

const file = 'replica/doubts.ts';
const restoredTest = 'test/sim/restored-data.test.ts';

export const copies: readonly Defect[] = [
  {
    name: 'an old primary does not learn from a store that another node has written',
    file: 'engine/replication/adopt-records.ts',
    find: 'if (record !== null) adoptIfNewer(engine, service, record, {isLive});',
    replace: 'if (record !== null && isCurrent) adoptIfNewer(engine, service, record, {isLive});',
    by: {seeds: 600, from: 5_000_000},
    knownSeed: 5_000_141,
  },
  {
    name: 'a primary drops a fenced standby before the medium has the new record',
    file: 'engine/replication/earlier-sets.ts',
    find: 'peerAwaitingStore(engine, service) !== null;',
    replace: 'false;',
    by: {scenario: 'blackout-after-unstored-record'},
  },
  {
    name: 'a standby takes over after fencing before the medium knows of its start',
    file: 'ownership/start-request.ts',
    find: "if (relying !== null) return no('unacknowledged', unstoredText(relying));",
    replace: '',
    by: {scenario: 'blackout-after-unstored-takeover'},
  },
  {
    name: 'a node that boots alone trusts the medium although its peer was released',
    file: 'ownership/promotion.ts',
    find: 'service.replication.storePromise.isRelied && usesStorePromise',
    replace: 'usesStorePromise',
    by: {scenario: 'blackout-after-withdrawn-promise'},
  },
  {
    name: 'a node releases its peer before the end of its reliance is on disk',
    file: 'engine/replication/replica-reports.ts',
    find: 'service.replication.storePromise.mayBeSaved &&',
    replace: 'service.replication.storePromise.isRelied &&',
    by: {scenario: 'blackout-withdrawal-not-saved'},
  },
  {
    name: 'an agent goes by a record that no other node has learned',
    file: 'replica/doubts.ts',
    find: ' && isAlone && earlierSyncSets.length === 0;',
    replace: ' && isAlone;',
    by: {scenario: 'copy-of-agent-alone-unheard'},
  },
  {
    name: 'a new primary commits alone before the former one can know the record',
    file: 'engine/replication/switchover.ts',
    find: 'if (replication.earlierSyncSets.length > 0) return;',
    replace: '',
    by: {test: 'test/sim/switchover-record.test.ts', title: 'no write is lost'},
  },
  {
    name: 'a primary that wakes up commits alone although its standby is taking over',
    file: 'replica/earlier-sets.ts',
    find: ' && !isTakingOver(peer);',
    replace: ';',
    by: {test: 'test/replica/earlier-sets.test.ts', title: 'has claimed a takeover'},
  },
  {
    name: 'a primary whose clock stood still replaces the record of its successor',
    file: 'engine/replication/adopt-records.ts',
    find: 'replication.isSuperseded = true;',
    replace: 'replication.isSuperseded = false;',
    by: {scenario: 'pause-with-stopped-clock-stopped-again'},
  },
  {
    name: 'a node that has lost its saved state counts as heard',
    file,
    find: 'return report.isUnsure || (report.record === null && replica.record !== null);',
    replace: 'return false;',
    by: {scenario: 'copy-last-writer-reinstalled'},
  },
  {
    name: 'the doubt about a writer ends when it is removed from the cluster',
    file,
    find: 'if (removed !== undefined)',
    replace: 'if (removed === null)',
    by: {seeds: 40, from: 6_000_000},
    knownSeed: 6_000_000,
  },
  {
    name: 'a witness or a disk that was replaced is asked for the last record',
    file: 'replica/last-record.ts',
    find: 'if (storage.inUseSinceMs > sinceMs)',
    replace: 'if (storage.inUseSinceMs < sinceMs - Infinity)',
    by: {test: 'test/ownership/rules/copies.test.ts', title: 'came later'},
  },
  {
    name: 'a lone primary trusts its saved state after a reboot, although that may be restored',
    file: 'ownership/promotion.ts',
    find: 'replication.primaryBoot === engine.bootId',
    replace: 'replication.primaryBoot !== null',
    by: {test: restoredTest, title: 'but not after a reboot'},
  },
  {
    name: 'a rewind overwrites the last copy of confirmed writes that a restored primary lacks',
    file: 'base/common/overwrite.ts',
    find: "surplus === 'given-up')",
    replace: "surplus === 'given-up' || surplus === 'confirmed')",
    by: {seeds: 100, from: 5_800_000},
  },
  {
    name: 'a position from a restored primary replaces the one that this node holds',
    file: 'state/positions.ts',
    find: 'isHeld && isLaterPosition',
    replace: 'isLaterPosition',
    by: {scenario: 'restored-standby-unnoticed'},
  },
  {
    name: 'a restored node does not learn the confirmed position from a heartbeat',
    file: 'engine/replication/adopt-records.ts',
    find: 'record !== null && reported.confirmed',
    replace: 'record === undefined && reported.confirmed',
    by: {test: restoredTest, title: 'with disk'},
  },
  {
    name: 'a restored node does not learn the confirmed position from the witness',
    file: 'engine/replication/adopt-records.ts',
    find: 'record !== null && reported.confirmed',
    replace: 'record !== null && isCurrent && reported.confirmed',
    by: {test: restoredTest, title: 'with witness'},
  },
  {
    name: 'a bid for restored data outlasts the position that reveals the restore',
    file: 'engine/readiness/bid.ts',
    find: 'isVacant(roles) ? roles : others',
    replace: 'others',
    by: {test: restoredTest, title: 'arrives late'},
  },
  {
    name: 'a replica follows a former primary that has just woken from a pause',
    file: 'state/roles.ts',
    find: "state === 'STARTED' && isSuperseded ? 'STOPPING' : state",
    replace: 'state',
    by: {scenario: 'pause-with-stopped-clock-stopped-again'},
  },
];
