import {describe, expect, it} from 'vitest';
import {commonKeys} from '../../../src/config/section/common-keys.ts';
import type {KeySpec} from '../../../src/config/read/key-spec.ts';
import {kindList, resourceTypes} from '../../../src/drivers/types.ts';
import {familyOf, resourceFamilies} from '../../../src/base/common/families.ts';

describe('the kinds of resources', () => {
  it('stand in the table under their own type, each of a family that has an order', () => {
    for (const [type, kind] of Object.entries(resourceTypes)) {
      expect(kind.type).toBe(type);
      expect(resourceFamilies).toContain(familyOf(kind.type));
    }
  });

  it('have no key that means something in every section', () => {
    const acting = Object.entries<KeySpec>(commonKeys).filter(
      ([, spec]) => spec.fate === undefined,
    );
    const names = acting.map(([key]) => key);
    const taken = kindList.flatMap(({keys}) =>
      Object.keys(keys).filter((key) => names.includes(key)),
    );
    expect(taken).toEqual([]);
  });

  it('never share a section and a word of type, so that each section is of one kind', () => {
    const claims = kindList.flatMap(({sections}) =>
      sections.flatMap(({section, types}) =>
        // A word that a kind names is its own; one kind may take all others.
        (types === 'any' ? ['*'] : types).map((word) => ({section, word})),
      ),
    );
    const clashes = claims.filter(({section, word}, index) =>
      claims.some((other, at) => at !== index && other.section === section && other.word === word),
    );
    expect(clashes).toEqual([]);
  });
});
