/**
 * The planted defects that are found quickly. The others are found by hand with
 * `npm run sim:planted`, because each takes a simulator of its own.
 */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterAll, describe, expect, it} from 'vitest';
import {projectRoot} from '../tidy/files.ts';
import {catalogue} from '../planted/catalogue.ts';
import {Scratch} from '../planted/scratch.ts';

const sourceOf = (file: string): string => readFileSync(join(projectRoot, 'src', file), 'utf8');
const fast = catalogue.filter((defect) => defect.fast === true);

const scratch = new Scratch();
afterAll(() => scratch.remove());

describe('the planted defects', () => {
  it.each(fast)('$name: is found', {timeout: 120_000}, async (defect) => {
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
