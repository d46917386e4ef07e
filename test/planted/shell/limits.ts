/** Slips at the edge of a limit. */

import type {Defect} from '../defect.ts';

const trial = (title: string) => ({
  test: 'test/limits/limits.test.ts',
  title: `the limit ${title}`,
});

export const atLimits: readonly Defect[] = [
  {
    name: 'files that are as large as a copy may be are not copied',
    file: 'config/edit/bundle.ts',
    find: 'Math.floor((content.length * 3) / 4) - padding',
    replace: 'Math.floor((content.length * 3) / 4) + 0 * padding',
    by: trial('files.copiedBytes'),
  },
  {
    name: 'cluster.conf is said to be missing where it is too large',
    file: 'config/io/read-directory.ts',
    find: "!refused || code !== 'HA_CONF_EMPTY'",
    replace: "refused || code !== 'HA_CONF_EMPTY'",
    by: trial('files.fileBytes'),
  },
  {
    name: 'one condition too many is taken for one that is misspelt',
    file: 'config/read/requires.ts',
    find: 'return conditions.length > conditionsMax ? conditions.length : conditions;',
    replace: 'return conditions.length > conditionsMax ? whole : conditions;',
    by: trial('service.conditions'),
  },
];
