/** A pair whose lease is in a bucket: of MinIO, of SeaweedFS, and of the store in memory. */

import {describe, expect} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {bucketKey, plugBucket, spoilBucket, withBucket} from '../cluster/kit/bucket.ts';
import {expectTakeover, guardDeeds, killDaemon, runGuarded} from '../cluster/kit/guarded.ts';
import {pairTest, serviceName, type Pair} from '../cluster/kit/pair.ts';
import {askView} from '../cluster/kit/status.ts';
import {account} from '../emulators/bucket/front.ts';

const options = {...withBucket, dead: '2750ms', settings: ['lease = short', 'damping = 0']};
const nodes = ['node1', 'node2'] as const;

async function untilFault(pair: Pair, node: string, sign: RegExp | null): Promise<void> {
  await waitFor(`the bucket of ${node} has the fault ${sign}`, async () => {
    const {fault} = (await askView(pair.node(node))).media.find(({id}) => id === 'hb#9')!;
    if (sign === null ? fault !== null : !sign.test(fault ?? '')) throw new Error(String(fault));
    return true;
  });
}

async function untilOk(pair: Pair): Promise<void> {
  for (const node of nodes)
    await waitFor(`${node} says OK`, async () => (await pair.status(node)).level === 'OK');
}

async function checked(pair: Pair, ...before: readonly string[]): Promise<unknown> {
  const {stdout} = await pair.node('node2').exec([...before, 'ha', 'check', '--json']);
  return (JSON.parse(stdout) as {buckets: readonly unknown[]}).buckets[0];
}

describe.each(['minio', 'seaweedfs', null] as const)('with the store %s', (store) => {
  pairTest('an outage stops nothing, and a crash moves the service', options, async (pair) => {
    await plugBucket(pair.cluster, store);
    // A new store may first have to make room.
    await expect
      .poll(() => checked(pair), {timeout: 60_000})
      .toMatchObject({fault: null, heedsIfMatch: true});
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await untilOk(pair);

    for (const node of nodes) spoilBucket(pair.cluster, node, 'throttle');
    for (const node of nodes) await untilFault(pair, node, /SlowDown/);
    await pair.untilPeer('node2', 'node1', 'degraded');
    for (const node of nodes) spoilBucket(pair.cluster, node, null);
    await untilOk(pair);

    const right = pair.files()['cluster.conf']!;
    pair.node('node1').configure({'cluster.conf': right.replace(':9000/', ':9002/')});
    expect((await pair.ha('node1', 'apply')).code).toBe(exitCodes.unsafe);
    pair.node('node1').configure({'cluster.conf': right});
    pair.node('node2').configure({'bucket.key': 'stranger:wrong-secret'});
    expect(await checked(pair)).toMatchObject({fault: expect.stringContaining('bucket.key')});
    pair.node('node2').configure({'bucket.key': bucketKey});
    expect(pair.starts()).toEqual(['node1']);

    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    expect([pair.starts(), pair.conflicts()]).toEqual([['node1', 'node2'], []]);
  });
});

pairTest(
  'MinIO refuses a wrong secret and a wrong clock, and ha says so',
  options,
  async (pair) => {
    await plugBucket(pair.cluster, 'minio');
    expect(
      await checked(pair, 'env', 'DONT_FAKE_MONOTONIC=1', 'faketime', '-f', '+2h'),
    ).toMatchObject({
      fault: expect.stringContaining('RequestTimeTooSkewed'),
    });
    pair.node('node2').configure({'bucket.key': `${account.accessKeyId}:wrong-secret`});
    await pair.start();
    await untilFault(pair, 'node2', /SignatureDoesNotMatch/);
    pair.node('node2').configure({'bucket.key': bucketKey});
    await untilOk(pair);
    const shown = [
      await pair.node('node2').must(['ps', 'axeww']),
      await pair.must('node2', 'config', 'print'),
      ...pair
        .node('node2')
        .logs()
        .map(({text}) => text),
    ];
    expect(shown.join()).not.toContain(account.secretAccessKey);
  },
);

pairTest('a split moves nothing, and a stale store proves nothing', options, async (pair) => {
  await plugBucket(pair.cluster, null);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await untilOk(pair);
  await pair.cluster.network.impair({from: 'node1', to: 'node2'});
  await pair.cluster.network.impair({from: 'node2', to: 'node1'});
  await pair.untilPeer('node2', 'node1', 'degraded');
  // From now on the slot of node1 seems to stand still.
  spoilBucket(pair.cluster, 'node2', 'stale');
  await untilFault(pair, 'node2', /read-after-write/);
  await pair.untilRefuses('node2', 'disk-unreadable');
  expect(pair.starts()).toEqual(['node1']);
  expect((await pair.status('node1')).stateOf(serviceName, 'node1')).toBe('STARTED');
});

const slow = {...options, dead: '4s', sections: [...options.sections.slice(0, 4), 'io = 2s']};

pairTest('the short lease outlasts a dead daemon, but not a crash', slow, async (pair) => {
  const view = () => askView(pair.node('node2'));
  const untilShort = () =>
    waitFor('node1 has the short lease', async () => (await view()).nodes[0]?.lease === 'short');
  await plugBucket(pair.cluster, 'minio');
  await runGuarded(pair, {lease: 'disk'});
  await untilShort();
  await killDaemon(pair);
  await waitFor('the links of node1 are down', async () =>
    (await view()).media.every(({kind, peers}) => kind === 'disk' || peers[0]?.state === 'down'),
  );
  await pair.start('node1');
  await pair.untilRuns('node1', 'node2');
  expect([pair.starts(), await guardDeeds(pair)]).toEqual([['node1'], []]);
  await untilShort();
  await pair.node('node1').powerOff();
  await expectTakeover(pair);
  const verdicts = (await pair.journal('node2')).filter(({kind}) => kind === 'verdict');
  expect(verdicts.at(-1)?.data).toMatchObject({decision: 'take', question: {peer: {short: {}}}});
});
