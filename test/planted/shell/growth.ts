/** Slips by which a cost grows faster than the number of services, or keeps the loop. */

import type {Defect} from '../defect.ts';

export const growth: readonly Defect[] = [
  {
    name: 'a report asks for the view again for each service',
    file: 'cli/verbs/report.ts',
    find: '{...asked.world, heard: new HeardViews()}',
    replace: '{...asked.world}',
    by: {test: 'test/cli/report.test.ts', title: 'asks for the view once'},
  },
  {
    name: 'each service is looked for among the children of all others',
    file: 'config/service/relations.ts',
    find: 'const placed = services.map((service) => {',
    replace: 'const placed = services.map((service) => {\n services.forEach(({name}) => name);',
    by: {test: 'test/config/relations.test.ts'},
  },
  {
    name: 'a reload makes the daemon measure every service anew',
    file: 'daemon/files/reader.ts',
    find: 'isDeepStrictEqual(old, piece.service) ?',
    replace: 'old === piece.service ?',
    by: {test: 'test/daemon/files/reader.test.ts', title: 'stays the same object'},
  },
];
