import {expect, test} from 'vitest';
import {
  allOf,
  implies,
  isComplete,
  isNewer,
  isSameSyncSet,
  type ReplicationRecord,
  type SyncSet,
} from '../../../src/replica/record.ts';
import {nodeName, type NodeName} from '../../../src/base/common/ids.ts';

const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(nodeName) as [NodeName, NodeName, NodeName, NodeName];
const sets = [[], [b], [c], [d], [b, c], [b, d], [c, d], [b, c, d]];
const syncSets = sets.flatMap((copies): SyncSet[] =>
  copies.length === 0 ? [allOf([])] : copies.map((_, index) => ({copies, acks: index + 1})),
);
const confirms = ({copies, acks}: SyncSet, holders: readonly NodeName[]): boolean =>
  copies.filter((node) => holders.includes(node)).length >= acks;
const recordOf = (syncSet: SyncSet): ReplicationRecord => ({
  epoch: 3,
  version: 1,
  writer: a,
  ...syncSet,
});

test('one quorum implies another if no write satisfies only the first', () => {
  for (const one of syncSets) {
    for (const other of syncSets) {
      const isSo = sets.every((holders) => !confirms(one, holders) || confirms(other, holders));
      expect(implies(one, other), JSON.stringify([one, other])).toBe(isSo);
      expect(isSameSyncSet(one, other)).toBe(one === other);
    }
  }
});

test('a copy that lacks a confirmed write is never complete, whoever tells a position', () => {
  for (const syncSet of syncSets) {
    for (const holders of sets.filter((one) => confirms(syncSet, one))) {
      for (const heard of sets) {
        const positions = new Map(heard.map((node) => [node, holders.includes(node) ? 2 : 1]));
        const chosen = [b, c, d].filter((node) => isComplete(recordOf(syncSet), node, positions));
        expect(holders).toEqual(expect.arrayContaining(chosen));
      }
    }
  }
});

test('of two copies the further one is complete, or one that is level with the writer', () => {
  const record = recordOf({copies: [b, c], acks: 1});
  expect(isComplete(record, a)).toBe(true);
  expect(isComplete(record, b)).toBe(false);
  expect(isComplete(record, b, new Map([[b, 5]]).set(c, 4))).toBe(true);
  expect(isComplete(record, b, new Map([[b, 5]]).set(a, 5))).toBe(true);
  expect(isComplete(record, b, new Map([[b, 5]]).set(a, 6))).toBe(false);
});

test('a copy that no write waits for is complete only by its position', () => {
  const record = recordOf(allOf([b]));
  expect(isComplete(record, d, new Map([[b, 5]]))).toBe(false);
  expect(isComplete(record, d, new Map([[b, 5]]).set(d, 4))).toBe(false);
  expect(isComplete(record, d, new Map([[b, 5]]).set(d, 5))).toBe(true);
});

test('the epoch orders records before the version does', () => {
  const record = recordOf(allOf([]));
  expect(isNewer({...record, epoch: 4, version: 0}, record)).toBe(true);
  expect(isNewer({...record, version: 2}, record)).toBe(true);
  expect(isNewer(record, record)).toBe(false);
});
