/** An upgrade from the last release while the service runs. test/upgrade has the mixed pairs. */

import {join} from 'node:path';
import {expect} from 'vitest';
import {replace, start, untilWell, versions} from '../upgrade/mixed-pair.ts';
import {builtVersion, neighbourCommit} from '../upgrade/version.ts';
import {pairTest} from './kit/pair.ts';

pairTest('an upgrade stops nothing, one node after the other, and back again', {}, async (pair) => {
  versions.old = join(await builtVersion(neighbourCommit), 'bin/ha');
  await Promise.all([start(pair, 'node1', 'old'), start(pair, 'node2', 'old')]);
  await pair.untilRuns('node1', 'node2');
  await untilWell(pair);
  await replace(pair, 'node1', 'old', 'new');
  await replace(pair, 'node2', 'old', 'new');
  await replace(pair, 'node2', 'new', 'old');
  await replace(pair, 'node1', 'new', 'old');
  await pair.untilRuns('node1', 'node2');
  expect(pair.starts()).toEqual(['node1']);
  expect(pair.holders()).toEqual(['node1']);
  expect(pair.doubleOwners()).toEqual([]);
});
