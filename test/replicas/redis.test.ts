/** Debian's agent `redis`, unchanged, with a real Redis. */

import {appendFileSync} from 'node:fs';
import {expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {holdOf, killDaemon} from '../cluster/kit/guarded.ts';
import {pairTest} from '../cluster/kit/pair.ts';
import {Redis} from '../cluster/kit/redis.ts';

pairTest('Redis keeps its data through a switch, a power cut and the return', {}, async (pair) => {
  const redis = new Redis(pair);
  await pair.start();
  await redis.untilRoles('node1', 'node2');
  await redis.write('a', 'node1', 'node2');

  await pair.must('node1', 'switch', 'web');
  await redis.untilRoles('node2', 'node1');
  await redis.write('b', 'node2', 'node1');

  await pair.powerOff('node2');
  await pair.untilState('node1', 'STARTED');
  await redis.write('c', 'node1');

  await pair.node('node2').powerOn();
  redis.install('node2');
  await pair.start('node2');
  await redis.untilRoles('node1', 'node2');
  expect(await redis.keys('node2')).toEqual(['a', 'b', 'c']);
});

pairTest(
  'the guard ends a primary whose daemon is dead and whose demotion hangs',
  {},
  async (pair) => {
    // Otherwise the guard would freeze it, and try no demotion.
    const redis = new Redis(pair, 'suspend_timeout = 0');
    await pair.start();
    await redis.untilRoles('node1', 'node2');
    await waitFor('the guard holds all', async () => (await holdOf(pair))?.loose?.length === 0);
    await redis.ask('node1', 'client', 'pause', '100000');
    await killDaemon(pair);
    await pair.untilState('node2', 'STARTED');
    expect(pair.node('node1').isUp).toBe(true);
    expect(pair.node('node1').pidsOf('redis-server')).toEqual([]);
  },
);

pairTest('Redis is demoted, restarted, stopped and started on every node', {}, async (pair) => {
  const redis = new Redis(pair);
  const pids = () => pair.cluster.nodes.flatMap((node) => node.pidsOf('redis-server'));
  await pair.start();
  await redis.untilRoles('node1', 'node2');
  await redis.write('a', 'node1', 'node2');

  await waitFor(
    'node2 is promoted by hand',
    async () => (await redis.ask('node2', 'replicaof', 'no', 'one')) === 'OK',
  );
  await redis.untilRoles('node1', 'node2');
  expect(await pair.transitions('node2')).not.toContain('STARTED');

  const before = pids();
  await pair.must('node2', 'restart', 'web');
  await redis.untilRoles('node1', 'node2');
  expect(pids().filter((pid) => before.includes(pid))).toEqual([]);

  await pair.must('node1', 'stop', 'web', '--force');
  await waitFor('no Redis runs', () => pids().length === 0);
  await pair.must('node1', 'start', 'web');
  await redis.untilRoles('node1', 'node2');
  expect(await redis.keys('node2')).toEqual(['a']);
});

const three = {nodes: ['node1', 'node2', 'node3'], links: 1};

pairTest('the best score wins, at first and after a crash of Redis', three, async (pair) => {
  const redis = new Redis(pair);
  // The agent takes the priority of a replica for its score.
  for (const [name, score] of Object.entries({node1: 100, node2: 300, node3: 200})) {
    const lines = `replicaof no-such-master 6379\nreplica-priority ${score}\n`;
    appendFileSync(pair.node(name).path('/etc/redis.conf'), lines);
  }
  await pair.start();
  await redis.untilRoles('node2', 'node1', 'node3');
  await redis.write('a', 'node2', 'node1', 'node3');
  await redis.ask('node2', 'shutdown', 'nosave');
  await redis.untilRoles('node3', 'node1');
  await redis.write('b', 'node3', 'node1', 'node2');
  expect(await redis.keys('node2')).toEqual(['a', 'b']);
});
