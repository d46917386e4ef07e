/** Every planted defect still fits its file. main.ts looks for them. */

import {existsSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, it} from 'vitest';
import {projectRoot} from '../tidy/files.ts';
import {catalogue} from './catalogue.ts';
import {misfit, planted, seedsOf} from './defect.ts';

const sourceOf = (file: string): string => readFileSync(join(projectRoot, 'src', file), 'utf8');

describe('the planted defects', () => {
  it('are at least 25, each with its own name', () => {
    expect(catalogue.length).toBeGreaterThanOrEqual(25);
    expect(new Set(catalogue.map(({name}) => name)).size).toBe(catalogue.length);
  });

  it.each(catalogue)('$name: fits', (defect) => {
    expect(misfit(sourceOf(defect.file), defect)).toBeNull();
  });

  it('name tests and scenarios that exist', () => {
    const files = catalogue.flatMap(({by}) =>
      'test' in by ? [by.test] : 'scenario' in by ? [`test/scenarios/${by.scenario}.txt`] : [],
    );
    expect(files.filter((file) => !existsSync(join(projectRoot, file)))).toEqual([]);
  });

  it('are searched with the known seed first, and then with the rest of the range', () => {
    expect(seedsOf({from: 5, seeds: 4}, 7)).toEqual([7, 5, 6, 8]);
    expect(seedsOf({seeds: 3}, 9)).toEqual([1, 2, 3]);
  });

  it('do not fit where the text is gone, there twice, or the same', () => {
    const defect = {...catalogue[0]!, find: 'a', replace: 'b'};
    expect(misfit('xx', defect)).not.toBeNull();
    expect(misfit('aa', defect)).not.toBeNull();
    expect(misfit('a', {...defect, replace: 'a'})).not.toBeNull();
    expect(planted('xay', defect)).toBe('xby');
  });
});
