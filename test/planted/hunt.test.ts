/** The search for a planted defect. `npm run tool -- planted` looks for all of them. */

import {afterAll, expect, it} from 'vitest';
import {catalogue} from './catalogue.ts';
import {Scratch} from './scratch.ts';

const defect = catalogue.find(({by}) => 'scenario' in by)!;
const scratch = new Scratch();
afterAll(() => scratch.remove());

it.each([
  ['a defect is found', defect.replace, 'found'],
  ['a harmless change is missed', `/* harmless */ ${defect.find}`, 'missed'],
])('%s', {timeout: 120_000}, async (_, replace, kind) => {
  expect((await scratch.hunt({...defect, replace})).kind).toBe(kind);
});
