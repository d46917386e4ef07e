/** When the primary node1, which has dropped node2 from its record, may stop waiting for it. */

import {expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {setsStillInForce} from '../../src/replica/earlier-sets.ts';
import type {NewRecord, PeerOfPrimary} from '../../src/replica/earlier-sets.ts';
import {allOf, type ReplicationRecord} from '../../src/replica/record.ts';

const [node1, node2] = [nodeName('node1'), nodeName('node2')];
const older = {epoch: 1, version: 1, writer: node1, ...allOf([node2])};
const record = {epoch: 1, version: 2, writer: node1, ...allOf([])};
const reporting = (known: ReplicationRecord) => ({record: known, isUnsure: false, follows: false});
const standby: PeerOfPrimary = {
  name: node2,
  isDown: false,
  report: reporting(older),
  serviceState: 'STOPPED',
  willRead: true,
};

test.each<[boolean, string, Partial<PeerOfPrimary>, Partial<NewRecord>]>([
  [false, 'will read the stored record', {}, {}],
  [true, 'will read a record that is not stored yet', {}, {isStored: false}],
  [true, 'has not promised to read it', {willRead: false}, {}],
  [true, 'has claimed a takeover', {serviceState: 'START_READY'}, {}],
  [true, 'is being promoted', {serviceState: 'STARTING'}, {}],
  [true, 'has reported nothing', {report: undefined}, {}],
  [false, 'repeats the new record', {report: reporting(record)}, {isStored: false}],
  [false, 'is off', {isDown: true}, {isStored: false}],
  [true, 'is off, and will rely on the store', {isDown: true}, {isStoreBehind: true}],
])('commits wait (%s) for a standby that %s', (waits, _title, peer, news) => {
  const peers = [{...standby, ...peer}];
  const all = {record, peers, isStored: true, isStoreBehind: false, ...news};
  expect(setsStillInForce([older], all)).toEqual(waits ? [older] : []);
});
