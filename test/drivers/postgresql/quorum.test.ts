/**
 * The primary and the record change in steps, and a takeover may come after any of them. So each
 * state that can be reached is checked, with wishes that change at any moment.
 */

import {expect, test} from 'vitest';
import {allOf, type SyncSet} from '../../../src/replica/record.ts';
import {nodeName, type NodeName} from '../../../src/base/common/ids.ts';
import {awaitedIn, namesOf} from '../../../src/drivers/app/postgresql/rules/settings.ts';
import {
  noSyncStandbys,
  stepToward,
} from '../../../src/drivers/app/postgresql/rules/sync-standbys.ts';

const standbys = ['a', 'b', 'c'].map(nodeName);
const groups = Array.from({length: 2 ** standbys.length}, (_, bits) =>
  standbys.filter((_node, at) => (bits >> at) % 2 === 1),
);
const wishes = groups.flatMap((copies) => [
  allOf(copies),
  ...(copies.length > 1 ? [{copies, acks: copies.length - 1}] : []),
]);

/** One bit for each group of standbys that is enough to confirm a commit. */
function confirming({copies, acks}: SyncSet): number {
  const isEnough = (group: readonly NodeName[]): boolean =>
    group.filter((node) => copies.includes(node)).length >= acks;
  return groups.reduce((bits, group, at) => bits | (Number(isEnough(group)) << at), 0);
}

interface State {
  readonly awaited: SyncSet;
  readonly shown: SyncSet;
  readonly record: SyncSet;
  /** The groups that all records accept on which a node may still act. */
  readonly accepted: number;
  /** The groups that alone may have a confirmed commit. */
  readonly holding: number;
}

const steady = (syncSet: SyncSet): State => ({
  awaited: syncSet,
  shown: syncSet,
  record: syncSet,
  accepted: confirming(syncSet),
  holding: confirming(syncSet),
});
const isGranted = ({record, accepted}: State): boolean => accepted === confirming(record);
const tell = (state: State, record: SyncSet): State => ({
  ...state,
  record,
  accepted: state.accepted & confirming(record),
});
const spread = (state: State): State => ({...state, accepted: confirming(state.record)});
const catchUp = (state: State): State => ({
  ...state,
  shown: state.awaited,
  holding: confirming(state.awaited),
});

/** The probe has changed the setting. Then its report has arrived too. */
function probe(state: State, wanted: SyncSet, mayRelax: boolean): readonly [State, State] {
  const {told, ...next} = stepToward(wanted, state, mayRelax ? state.record : undefined);
  const changed = {...state, ...next, holding: state.holding | confirming(next.awaited)};
  return [changed, tell(changed, told)];
}

function successors(state: State): readonly State[] {
  const probes = wishes.flatMap((wanted) => [
    ...probe(state, wanted, false),
    ...(isGranted(state) ? probe(state, wanted, true) : []),
  ]);
  return [...probes, spread(state), catchUp(state), {...state, shown: noSyncStandbys}];
}

const textOf = ({copies, acks}: SyncSet): string => `${acks} of ${copies.toSorted().join('')}`;
const keyOf = ({awaited, shown, record, accepted, holding}: State): string =>
  [...[awaited, shown, record].map(textOf), accepted, holding].join(', ');

test('wherever a change is cut short, each record that may count holds for each commit', () => {
  const states = new Map([[keyOf(steady(noSyncStandbys)), steady(noSyncStandbys)]]);
  for (const state of states.values()) {
    for (const next of successors(state)) {
      const key = keyOf(next);
      if ((next.holding & ~next.accepted) !== 0) expect.fail(`${keyOf(state)} -> ${key}`);
      if (!states.has(key)) states.set(key, next);
    }
  }
  expect(wishes.filter((one) => !states.has(keyOf(steady(one))))).toEqual([]);
});

test('each change ends after one new record, and one wait for the standbys', () => {
  for (const from of wishes) {
    for (const wanted of wishes) {
      const [, told] = probe(steady(from), wanted, true);
      const [, changed] = probe(spread(told), wanted, true);
      const [, ended] = probe(catchUp(changed), wanted, false);
      expect(keyOf(spread(ended))).toBe(keyOf(steady(wanted)));
    }
  }
});

test('the loss of one standby of several never leaves the record without a copy', () => {
  const [a, b, c] = standbys as [NodeName, NodeName, NodeName];
  const two = {copies: [a, b], acks: 1};
  expect(stepToward(allOf([a]), steady(two), undefined)).toMatchObject({
    awaited: allOf([a]),
    told: two,
  });
  const three = {copies: [a, b, c], acks: 2};
  expect(stepToward(two, steady(three), undefined)).toMatchObject({awaited: three, told: two});
});

test('the setting is read as it was written, also by release 0.3', () => {
  const read = (names: string) => awaitedIn(`synchronous_standby_names = '${names}'\n`);
  for (const one of wishes) expect(read(namesOf(one))).toEqual(one);
  expect(read('2 ("a", "b")')).toEqual({copies: ['a', 'b'], acks: 2});
  expect(namesOf({copies: standbys, acks: 2})).toBe('ANY 2 ("a", "b", "c")');
});
