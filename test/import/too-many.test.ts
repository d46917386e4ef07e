/** What an importer leaves out because of a limit is named. */

import {expect, test} from 'vitest';
import {readPacemaker} from '../../src/import/io/read-pacemaker.ts';
import {accepted, imported, notesOf} from './kit.ts';

const linesOf = (count: number, line: (number: number) => string): string =>
  Array.from({length: count}, (_, at) => `${line(at + 1)}\n`).join('');

test('the tenth fence device of a node is named', async () => {
  const devices = linesOf(
    10,
    (number) => `primitive f${number} stonith:fence_virsh params pcmk_host_list=node2`,
  );
  const result = await imported(readPacemaker, {old: `${devices}node node1\nnode node2\n`});
  expect(result.cluster.match(/^\[fence#/gm)).toHaveLength(9);
  expect(notesOf(result, 'missing')).toBe(
    'old:10: f10 does not fence node2: a node can have at most 9 fence devices',
  );
  accepted(result);
});
