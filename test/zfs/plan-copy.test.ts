/** What is sent, decided from what both sides have: by guid alone, and never over anything. */

import fc from 'fast-check';
import {describe, expect, test} from 'vitest';
import {planCopy, type SendStep} from '../../src/drivers/copy/zfs/rules/plan-copy.ts';
import type {Dataset, Point, Tree} from '../../src/drivers/copy/zfs/rules/types.ts';

/** `a b #c`: snapshots and a bookmark, the letter being the guid, oldest first. */
function dataset(points: string, changes: Partial<Dataset> = {}): Dataset {
  const list = points.split(' ').filter((word) => word !== '');
  return {
    path: '',
    isVolume: false,
    readonly: false,
    encrypted: false,
    copyOf: null,
    createdMs: null,
    token: null,
    points: list.map((word, index): Point => {
      const [guid = '', name = guid] = word.replace('#', '').split('=');
      const kind = word.startsWith('#') ? 'bookmark' : 'snapshot';
      return {kind, guid, name, txg: index, createdMs: index, holdCount: 0, clones: null};
    }),
    ...changes,
  };
}

const tree = (...datasets: readonly Dataset[]): Tree => ({modern: true, datasets});

function plan(source: string, target: string | null, intermediary = true, snapshot = 'z') {
  const ends = {
    src: 'tank/a',
    dst: 'dr/a',
    source: tree(dataset(source)),
    target: target === null ? null : tree(dataset(target)),
  };
  return planCopy(ends, {snapshot, intermediary})[0]!;
}

const text = (steps: readonly SendStep[]): readonly string[] =>
  steps.map((step) => {
    if (step.type === 'full') return step.to;
    return step.type === 'resume'
      ? step.token
      : `${step.from} ${step.all ? '-I' : '-i'} ${step.to}`;
  });

describe('what is sent', () => {
  test.each([
    ['a first copy, with its past', {source: 'a b z', target: null, all: true}, ['a', '@a -I z']],
    ['a first copy without it', {source: 'a b z', target: null, all: false}, ['z']],
    ['a first copy of what has no past', {source: 'z', target: null, all: true}, ['z']],
    ['all since the last common one', {source: 'a b c z', target: 'a b', all: true}, ['@b -I z']],
    ['the last one alone', {source: 'a b c z', target: 'a b', all: false}, ['@b -i z']],
    [
      'by guid, whatever it is called there',
      {source: 'a b=new z', target: 'b=old', all: true},
      ['@new -I z'],
    ],
    [
      'from a bookmark, then the rest',
      {source: '#b c d z', target: 'a b', all: true},
      ['#b -i c', '@c -I z'],
    ],
    ['from a bookmark straight on', {source: '#b c z', target: 'b', all: false}, ['#b -i z']],
    [
      'from the snapshot where there is its bookmark too',
      {source: '#b=mark b z', target: 'b', all: true},
      ['@b -I z'],
    ],
    ['nothing where it is there', {source: 'a z', target: 'a z', all: true}, []],
    ['nothing where it has a later one', {source: 'a z x', target: 'a z x', all: true}, []],
  ])('is %s', (_title, {source, target, all}, steps) => {
    const made = plan(source, target, all);
    expect(made.fault).toBeNull();
    expect(text(made.steps)).toEqual(steps);
  });

  test.each([
    ['z', 'x', 'no snapshot in common with the original'],
    ['z', '', 'it has no snapshot'],
    ['a z', 'a x', 'dr/a has @x, which tank/a does not have'],
    ['a z', 'a p q r s', 'dr/a has @q @r @s and 1 more, which tank/a does not have'],
    ['a z', 'a x', 'run this on the receiver: "zfs rollback -r dr/a@a"'],
  ])('is nothing from %j to %j: %s', (source, target, why) => {
    const made = plan(source, target);
    expect(made.steps).toEqual([]);
    expect(made.fault).toContain(why);
  });

  test('goes on where a transfer broke, before anything else', () => {
    const source = tree(dataset('a z'));
    const target = tree(dataset('a', {token: '1-abc'}));
    const ends = {src: 'tank/a', dst: 'dr/a', source, target};
    const [made] = planCopy(ends, {snapshot: 'z', intermediary: true});
    expect(text(made!.steps)).toEqual(['1-abc']);
  });

  test('is planned for each dataset by itself, and not for one that came later', () => {
    const source = tree(
      dataset('a z'),
      dataset('b=a c=z', {path: '/old'}),
      dataset('d=z', {path: '/new'}),
      dataset('', {path: '/later'}),
    );
    const target = tree(dataset('a z'), dataset('b=a', {path: '/old'}));
    const ends = {src: 'tank/a', dst: 'dr/a', source, target};
    const plans = planCopy(ends, {snapshot: 'z', intermediary: true});
    expect(plans.map(({path, steps}) => [path, ...text(steps)])).toEqual([
      [''],
      ['/old', '@a -I z'],
      ['/new', 'z'],
    ]);
  });

  test('brings any copy of a part of its past to the same end', () => {
    const names = 'abcdefgh'.split('');
    fc.assert(
      fc.property(fc.subarray(names), fc.integer({min: 0, max: 8}), (kept, count) => {
        // Some of the past was destroyed here; the copy has all up to some moment.
        const had = names.slice(0, count);
        const made = plan([...kept, 'z'].join(' '), had.join(' '));
        const last = had.at(-1);
        if (last === undefined || !kept.includes(last)) {
          expect(made.steps).toEqual([]);
          expect(made.fault).not.toBeNull();
        } else expect(text(made.steps)).toEqual([`@${last} -I z`]);
      }),
    );
  });
});
