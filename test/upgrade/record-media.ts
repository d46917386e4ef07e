/**
 * Records what a release stores in a bucket and in etcd, which is the database of a witness. Each
 * recording has several moments of one pair with the short lease: normal operation, the guard's
 * request for the long lease after the daemon was killed, and what follows that request.
 */

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {projectRoot} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {bucketUrl, plugBucket, withBucket} from '../cluster/kit/bucket.ts';
import {arbitratorSection, EtcdMembers} from '../cluster/kit/etcd.ts';
import {killDaemon} from '../cluster/kit/guarded.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {askView} from '../cluster/kit/status.ts';
import {account} from '../emulators/bucket/front.ts';
import {builtVersion} from './version.ts';

const nodes = ['node1', 'node2'];
const objectNames = nodes.flatMap((node) =>
  ['slot', 'request', 'trial'].map((kind) => `${node}.${kind}`),
);
const short = {dead: '4s', settings: ['lease = short']};
const inBucket = {
  ...withBucket,
  ...short,
  sections: [...withBucket.sections.slice(0, 4), 'io = 2s'],
};
const inEtcd = {...short, disk: 'none', sections: arbitratorSection('20s')} as const;

/** Returns the text of each object of the bucket, by its name. */
async function objectsOf(pair: Pair): Promise<Readonly<Record<string, string>>> {
  const script = `
    const [url, authorization, ...names] = process.argv.slice(1);
    const objects = {};
    for (const name of names) {
      const answer = await fetch(url + '/' + name, {headers: {authorization}});
      if (answer.ok) objects[name] = await answer.text();
    }
    console.log(JSON.stringify(objects));`;
  const words = [bucketUrl, `Credential=${account.accessKeyId}/`, ...objectNames];
  const argv = [process.execPath, '--input-type=module', '-e', script, ...words];
  return JSON.parse(await pair.node('node2').must(argv)) as Record<string, string>;
}

const untilShort = (pair: Pair): Promise<unknown> =>
  waitFor('node1 has the short lease', async () => {
    return (await askView(pair.node('node2'))).nodes[0]?.lease === 'short';
  });

async function run(pair: Pair, commit: string): Promise<readonly string[]> {
  const daemon = [join(await builtVersion(commit), 'bin/ha'), 'daemon'];
  await Promise.all(nodes.map((name) => pair.startAs(name, daemon)));
  await pair.untilRuns('node1', 'node2');
  await untilShort(pair);
  return daemon;
}

function keep(pair: Pair, file: string, moments: object): void {
  const text = JSON.stringify({key: pair.files()['secret.key'], moments}, null, 1);
  writeFileSync(join(projectRoot, 'test/promises/stored', file), `${text}\n`);
}

export function recordMedia(commit: string, release: string): void {
  pairTest(`the bucket of ${commit} is kept as that of ${release}`, inBucket, async (pair) => {
    await plugBucket(pair.cluster, null);
    const daemon = await run(pair, commit);
    const running = await objectsOf(pair);
    await killDaemon(pair);
    const requested = await waitFor('the guard has asked for the long lease', async () => {
      const objects = await objectsOf(pair);
      return objects['node1.request'] === running['node1.request'] ? null : objects;
    });
    await pair.startAs('node1', daemon);
    await pair.untilRuns('node1', 'node2');
    await untilShort(pair);
    keep(pair, `${release}/bucket.json`, {running, requested, restarted: await objectsOf(pair)});
  });

  pairTest(`the etcd of ${commit} is kept as that of ${release}`, inEtcd, async (pair) => {
    const etcd = await EtcdMembers.start(pair.cluster);
    await run(pair, commit);
    const [running, request] = [await etcd.entries(), await etcd.entry('slot/node1.request')];
    await killDaemon(pair);
    await waitFor('the guard has asked for the long lease', async () => {
      return (await etcd.entry('slot/node1.request')) !== request;
    });
    const requested = await etcd.entries();
    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    keep(pair, `${release}/etcd.json`, {running, requested, takenOver: await etcd.entries()});
  });
}
