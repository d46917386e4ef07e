/** Slips in the rules that keep an old copy from being promoted. */

import type {Defect} from './defect.ts';

const file = 'ownership/copies.ts';

export const copies: readonly Defect[] = [
  {
    name: 'an old primary does not learn from the witness that another node has written',
    file: 'engine/proof/copy-reports.ts',
    find: 'if (record !== undefined) take(engine, service, record, {});',
    replace: '',
    by: {seeds: 600, from: 5_000_000},
  },
  {
    name: 'an agent goes by a record that no other node has learned',
    file,
    find: ' && isAlone && service.copies.open.length === 0) return null;',
    replace: ' && isAlone) return null;',
    by: {scenario: 'copy-of-agent-alone-unheard'},
  },
  {
    name: 'a node that has lost its saved state counts as heard',
    file,
    find: 'return report.isUnsure || (report.record === null && replica.record !== null);',
    replace: 'return false;',
    by: {scenario: 'copy-last-writer-reinstalled'},
  },
];
