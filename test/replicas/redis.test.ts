/** Debian's agent `redis`, unchanged, with a real Redis. */

import {appendFileSync, readdirSync, readFileSync} from 'node:fs';
import {expect} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {holdOf, killDaemon} from '../cluster/kit/guarded.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {Redis} from '../cluster/kit/redis.ts';
import {askView} from '../cluster/kit/status.ts';
import {redisDatabase, switchUnderLoad} from '../cluster/kit/switchovers.ts';

const keptOn = (pair: Pair, name: string): readonly string[] =>
  readdirSync(pair.node(name).path('/var/lib/redis')).filter((one) => one.startsWith('ha-kept'));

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
  'Redis without persistence loses no confirmed write, whatever is restarted',
  {},
  async (pair) => {
    const redis = new Redis(pair, 'ready_interval = 2s');
    for (const node of pair.cluster.nodes)
      appendFileSync(node.path('/etc/redis.conf'), 'save ""\nbusy-reply-threshold 100\n');
    await pair.start();
    await redis.untilRoles('node1', 'node2');
    await redis.write('a', 'node1', 'node2');

    // The script runs until the test kills it, so the agent's check is bound to fail.
    const pids = pair.node('node1').pidsOf('redis-server');
    const script = redis.ask('node1', 'eval', 'while true do end', '0');
    await waitFor('the primary is reported as busy', async () =>
      (await askView(pair.node('node1'))).alarms.some(({code}) => code === 'NOT_SERVING'),
    );
    await redis.ask('node1', 'script', 'kill');
    await script;
    expect(pair.node('node1').pidsOf('redis-server')).toEqual(pids);

    const inPlace = ['restart', 'web', '--rid', 'ocf#1', '--node', 'node1'];
    await waitFor(
      'the primary answers again',
      async () => (await pair.status('node1')).level === 'OK',
    );
    expect((await pair.ha('node1', ...inPlace)).code).toBe(exitCodes.unsafe);
    await pair.ha('node1', ...inPlace, '--force');
    await redis.untilRoles('node2', 'node1');
    expect(await redis.keys('node1')).toEqual(['a']);

    // The standby is cut off from its primary, which then confirms a write and is stopped.
    await redis.ask('node2', 'acl', 'setuser', 'default', '-psync', '-sync');
    await redis.ask('node2', 'client', 'kill', 'type', 'replica');
    await redis.write('only-on-node2', 'node2');
    await pair.must('node2', 'stop', 'web');
    await pair.must('node1', 'start', 'web', '--node', 'node1', '--force', '--yes');
    await redis.untilRoles('node1', 'node2');
    const [kept] = keptOn(pair, 'node2');
    expect(readFileSync(pair.node('node2').path(`/var/lib/redis/${kept}`), 'latin1')).toContain(
      'only-on-node2',
    );
    await waitFor('the kept data is reported', async () =>
      (await askView(pair.node('node2'))).alarms.some(({code}) => code === 'KEPT_DATA'),
    );
    expect(keptOn(pair, 'node1')).toEqual([]);
  },
);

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

  const series = {nodes: pair.cluster.nodes, service: 'web', database: redisDatabase};
  await switchUnderLoad({...series, rounds: 1, firstRound: 3});
  expect([keptOn(pair, 'node1'), keptOn(pair, 'node2')]).toEqual([[], []]);
});

pairTest('a standby that cannot reach its new primary is not shown as ready', {}, async (pair) => {
  const redis = new Redis(pair);
  await pair.start();
  await redis.untilRoles('node1', 'node2');
  await redis.write('a', 'node1', 'node2');
  await redis.ask('node2', 'acl', 'setuser', 'default', '-psync', '-sync');
  await pair.must('node1', 'switch', 'web');

  const readiness = async () => {
    const {instances} = (await askView(pair.node('node1'))).services[0]!;
    return instances.find(({node}) => node === 'node1')!.readiness;
  };
  await waitFor('the check of Redis finds node1 behind', async () =>
    (await readiness())?.checks.some(({about, word}) => about === 'ocf#1' && word === 'behind'),
  );
  // SYNC stays forbidden. A standby falls back to it just after a refused PSYNC, and would then
  // replicate without ever learning its position.
  await redis.ask('node2', 'acl', 'setuser', 'default', '+psync');
  await waitFor('node1 is ready', async () => (await readiness())?.word === 'ready');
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
