/** What `npm run tool -- mutants` changes, and what it leaves alone. */

import {runInNewContext} from 'node:vm';
import {describe, expect, it} from 'vitest';
import {mutantsOf, mutated, switched} from './mutants.ts';

const source = "const far = (age?: 'old'): boolean => age !== undefined && ages.some(isFar);\n";

describe('the mutants of a file', () => {
  it('change one expression each, and no type', () => {
    expect(mutantsOf(source).map((one) => mutated(source, one).trim())).toMatchInlineSnapshot(`
      [
        "const far = (age?: 'old'): boolean => (true) && ages.some(isFar);",
        "const far = (age?: 'old'): boolean => (false) && ages.some(isFar);",
        "const far = (age?: 'old'): boolean => (age === undefined) && ages.some(isFar);",
        "const far = (age?: 'old'): boolean => (undefined);",
        "const far = (age?: 'old'): boolean => (true);",
        "const far = (age?: 'old'): boolean => (false);",
        "const far = (age?: 'old'): boolean => ((age !== undefined) || ages.some(isFar));",
        "const far = (age?: 'old'): boolean => age !== undefined && (ages.every(isFar));",
      ]
    `);
  });

  it('are none where there are only types', () => {
    expect(mutantsOf("export type Word = 'a' | 'b';\nimport type {C} from './c.ts';\n")).toEqual(
      [],
    );
  });

  it.each([
    'const f = () => ({a: 1});',
    'const f = (a) => a?.b.some((c) => c ?? a.d ?? -1) ? `x` : a?.[0];',
    'function f(a) { if (!a || a.b > 1) { return [a.b + 1]; } return ""; }',
  ])('act the same as switches in %s', (text) => {
    const inputs = [undefined, {b: 1}, {b: 2}, {b: [null], d: 0}, {b: [0, 1], 0: 'y'}];
    const resultsOf = (code: string, active: number): readonly unknown[] =>
      inputs.map((input) => {
        const isMutant = (number: number): boolean => number === active;
        try {
          return JSON.stringify(runInNewContext(`${code}; f(input)`, {input, isMutant}));
        } catch (error) {
          return (error as Error).name;
        }
      });
    const planted = mutantsOf(text).map((one) => resultsOf(mutated(text, one), -1));
    expect(planted.map((_, index) => resultsOf(switched(text, 5), 5 + index))).toEqual(planted);
    expect(resultsOf(switched(text, 5), -1)).toEqual(resultsOf(text, -1));
    expect(planted.flat()).not.toContain('SyntaxError');
  });
});
