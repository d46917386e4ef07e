/** `ha patch` with real daemons. test/packages/patch.test.ts has real reboots. */

import {existsSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {naming} from '../naming.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName} from './kit/pair.ts';

pairTest('a patch outlives its daemon, and stops at a failure', {disk: 'none'}, async (pair) => {
  const {shared} = pair.cluster;
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  const command =
    `cd ${shared}; echo $HA_NODE >>ran; until [ -e go ]; do sleep 0.1; done; ` +
    'echo secret $((6 * 7)); [ $HA_NODE = node2 ]';
  const plan = await pair.must('node2', 'patch', '--run', command, '--dry-run', '--json');
  expect(JSON.parse(plan)).toMatchObject({nodes: ['node2', 'node1']});
  expect(await pair.ha('node2', 'patch', '--run', command, '--no-wait')).toMatchObject({code: 75});

  await waitFor('the command runs', () => existsSync(join(shared, 'ran')));
  expect((await pair.ha('node1', 'status')).stdout).toEqual(naming('ha patch'));
  await pair.must('node2', 'daemon', 'stop', '--keep', '--yes');
  await pair.daemon('node2').ended;
  writeFileSync(join(shared, 'go'), '');
  await pair.start('node2');

  const stopped = await pair.ha('node2', 'patch', '--wait');
  expect(stopped).toMatchObject({code: 1, stdout: naming('secret 42', 'ha patch continue')});
  expect(pair.daemon('node2').output()).toContain('secret 42');
  // Readers of the HTTP port get the status and the journal.
  const open = [
    (await pair.ha('node2', 'status', '--json')).stdout,
    JSON.stringify(await pair.journal('node2')),
  ].join('');
  expect(open).toContain('PATCH_STOPPED');
  expect(open).not.toContain('secret');

  await pair.must('node2', 'patch', 'skip');
  expect(readFileSync(join(shared, 'ran'), 'utf8')).toBe('node2\nnode1\n');
  expect(pair.starts()).toEqual(['node1', 'node2']);
  expect((await pair.status('node1')).stateOf(serviceName, 'node2')).toBe('STARTED');
});
