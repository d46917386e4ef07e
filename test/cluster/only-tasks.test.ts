/** A service that has nothing but a task, on real nodes. */

import {readFileSync} from 'node:fs';
import {expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest} from './kit/pair.ts';

pairTest('the tasks of a service run on one node, and move with it', {}, async (pair) => {
  const log = `${pair.cluster.shared}/runs`;
  const task = `[task#1]\ncommand = true && echo {nodename} >> ${log}\nschedule = @1s\n`;
  const files = {...pair.files(), 'web.conf': `[DEFAULT]\nnodes = node1 node2\n${task}`};
  for (const node of pair.cluster.nodes) node.configure(files);
  /** The nodes that ran the task. Runs of one node in a row count once. */
  const turns = (): readonly string[] =>
    readFileSync(log, 'utf8')
      .trim()
      .split('\n')
      .filter((name, at, all) => name !== all[at - 1]);
  const untilTurns = (count: number) => waitFor(`turn ${count}`, () => turns().length >= count);

  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await untilTurns(1);
  // node2 passes this order on to node1.
  await pair.must('node2', 'run', 'web', 'task#1');
  await pair.must('node1', 'switch', 'web');
  await pair.untilRuns('node2', 'node1');
  await untilTurns(2);
  await pair.powerOff('node2');
  await pair.untilState('node1', 'STARTED');
  await untilTurns(3);
  expect(turns()).toEqual(['node1', 'node2', 'node1']);
});
