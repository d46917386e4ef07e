/** The manual says for each type of resource what proves its end. */

import {expect, test} from 'vitest';
import {traitsOf} from '../../src/drivers/traits.ts';
import {resourceTypes} from '../../src/drivers/types.ts';
import {page} from './pages.ts';

const types = Object.keys(resourceTypes) as (keyof typeof resourceTypes)[];
const {text} = page('docs/reference/actions.md');
const table = text.split('| types | evidence |\n|---|---|\n')[1]!.split('\n\n')[0]!;
const rows = table.split('\n').map((line) => {
  const [, names = '', evidence = ''] = line.split('|');
  return {names: [...names.matchAll(/`(.+?)`/g)].map(([, name]) => name!), evidence};
});

test('each type has one row', () => {
  expect(rows.flatMap(({names}) => names).toSorted()).toEqual(types.toSorted());
});

test('the types that depend on a check or a client are those that need more than a probe', () => {
  const doubted = rows.filter(({evidence}) => /check|client/.test(evidence));
  const hiding = types.filter((type) => traitsOf({type}).mayHide === true);
  expect(doubted.flatMap(({names}) => names).toSorted()).toEqual(hiding.toSorted());
});
