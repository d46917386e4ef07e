/**
 * The planted defects that are found quickly. `npm run test:nightly` looks for the others, because
 * each takes a simulator of its own.
 */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterAll, describe, expect, it} from 'vitest';
import {needOf} from '../suite/needs.ts';
import {projectRoot} from '../tidy/files.ts';
import {catalogue} from './catalogue.ts';
import {Scratch} from './scratch.ts';

const sourceOf = (file: string): string => readFileSync(join(projectRoot, 'src', file), 'utf8');
const fast = catalogue.filter((defect) => defect.fast === true);

const scratch = new Scratch();
afterAll(() => scratch.remove());

describe('the planted defects', () => {
  it.for(fast)('$name: is found', {timeout: 120_000}, async (defect, {skip}) => {
    const needsRoot = 'test' in defect.by && needOf(defect.by.test) === 'root';
    if (needsRoot && process.getuid?.() !== 0) skip('the test that finds it needs root');
    expect((await scratch.hunt(defect)).kind).toBe('found');
  });

  it('are missed where nothing is wrong', {timeout: 120_000}, async () => {
    const line = sourceOf(fast[0]!.file)
      .split('\n')
      .find((one) => one.startsWith('export'))!;
    const change = {...fast[0]!, find: line, replace: `${line} // harmless`};
    expect((await scratch.hunt(change)).kind).toBe('missed');
  });
});
