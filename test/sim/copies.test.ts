/** Three nodes without a disk or a witness, and a database on two of them. */

import {expect, test} from 'vitest';
import {Stage} from './stage.ts';

test.each([
  ['a majority has the record', 'quorum=stop', true],
  ['nothing can store the record', '', false],
])('the standby falls silent, and %s', (_, quorum, goesOn) => {
  const stage = new Stage(`cluster nodes=3 disks=0 ${quorum}
service db copies=postgresql nodes=1+2
boot node1
boot node2
boot node3
run 25s
unplug node2 *
run 40s`);
  const before = stage.confirmedBy('node1');
  stage.run(5_000);
  expect(before).toBeGreaterThan(0);
  expect(stage.confirmedBy('node1') > before).toBe(goesOn);
  expect(stage.broken).toEqual([]);
});
