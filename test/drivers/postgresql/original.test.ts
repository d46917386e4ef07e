/** Which data that ha has never used is the database. */

import {expect, test} from 'vitest';
import {
  adoptionObstacle,
  expectedPrimary,
  type DataDirectoryState,
} from '../../../src/drivers/app/postgresql/rules/original.ts';

const primary: DataDirectoryState = {
  system: '7',
  kind: 'primary',
  timeline: 2,
  checkpoint: 5_000,
  position: 5_000,
  isClean: true,
  isForeign: false,
};
const standby: DataDirectoryState = {...primary, kind: 'standby', position: 5_120};
const empty: DataDirectoryState = {...primary, system: '8', timeline: 1};

type Other = DataDirectoryState | 'nothing' | 'silent';
type Verdict = 'yes' | 'no' | 'wait';

/** As the first of `nodes`, as the second, and as the second that wrote last. */
function verdicts(own: DataDirectoryState, other: Other, writer?: string): readonly Verdict[] {
  const told = other === 'silent' ? null : {stored: other === 'nothing' ? null : other};
  const places = [
    {firstNode: 'own', lastPrimary: writer ?? null},
    {firstNode: 'other', lastPrimary: writer ?? null},
    {firstNode: 'other', lastPrimary: writer ?? 'own'},
  ];
  return places.map((place) => {
    const found = adoptionObstacle({
      node: 'own',
      own,
      others: new Map([['other', told]]),
      ...place,
    });
    return found === null ? 'yes' : found.isTransient === true ? 'wait' : 'no';
  });
}

test.each<readonly [string, DataDirectoryState, Other, string]>([
  ['its standby', primary, standby, 'yes yes yes'],
  ['a standby that lags', primary, {...standby, timeline: 1, checkpoint: 9}, 'yes yes yes'],
  ['a standby that still runs', primary, {...standby, isForeign: true}, 'wait wait wait'],
  ['no data', primary, 'nothing', 'yes no no'],
  ['a silent node', primary, 'silent', 'yes wait wait'],
  ['the database of a package', primary, {...empty, isForeign: true}, 'yes no no'],
  ['a clone of the machine', primary, primary, 'yes no no'],
  ['a standby of another database', empty, standby, 'no no no'],
  ['data that ha has used', primary, {...standby, kind: 'marked'}, 'no no no'],
  ['a primary of a later timeline', primary, {...primary, timeline: 3}, 'no no no'],
  ['a primary of an earlier timeline', primary, {...primary, timeline: 1}, 'no no no'],
  ['a standby of a later timeline', primary, {...standby, timeline: 3}, 'no no no'],
  ['a standby with a later checkpoint', primary, {...standby, checkpoint: 5_001}, 'no no no'],
  ['a standby with more WAL', primary, {...standby, position: 9_000}, 'no no no'],
  [
    'the same after a crash',
    {...primary, isClean: false},
    {...standby, position: 9_000},
    'yes yes yes',
  ],
  ['the primary, without a signal here', {...standby, kind: 'unsignalled'}, primary, 'no no no'],
  ['a standby, after a script', {...standby, kind: 'unsignalled'}, standby, 'yes yes yes'],
])('beside %s', (_what, own, other, wanted) => {
  expect(verdicts(own, other).join(' ')).toBe(wanted);
});

test('never where another node wrote last', () => {
  expect(verdicts(primary, standby, 'other')).toEqual(['no', 'no', 'no']);
});

test.each<readonly [string, DataDirectoryState | null, string | null]>([
  ['the database of a package', empty, 'other'],
  ['data that ha has used', {...empty, kind: 'marked'}, 'other'],
  ['no data', null, null],
  ['only a standby', standby, null],
  ['an earlier timeline of this database', {...primary, timeline: 1}, null],
])('the second node may wait for a first node that has %s', (_name, stored, expected) => {
  const others = new Map([['other', {stored}]]);
  const claim = {node: 'own', firstNode: 'other', lastPrimary: null, own: primary, others};
  expect(expectedPrimary(claim)).toBe(expected);
});
