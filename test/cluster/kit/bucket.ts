/** A bucket on a station of the network. The real stores are installed once, from conda-forge. */

import {existsSync, mkdirSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {account, type Fault} from '../../emulators/bucket/front.ts';
import type {Cluster} from '../harness/cluster.ts';
import {must} from '../harness/command.ts';
import {startOnStation} from '../harness/station-process.ts';
import {online} from '../../online.ts';

const address = '10.50.0.91';
export const bucketUrl = `http://${address}:9000/leases/blue`;
export const bucketKey = `${account.accessKeyId}:${account.secretAccessKey}\n`;

const stores = {minio: ['minio-server', 'minio'], seaweedfs: ['seaweedfs', 'weed']} as const;
export type StoreName = keyof typeof stores;

export async function programOf(store: StoreName): Promise<string> {
  const [name, program] = stores[store];
  const folder = `/var/cache/understudy-tests/${name}`;
  if (!existsSync(`${folder}/.complete`)) {
    rmSync(folder, {recursive: true, force: true});
    const from = ['--override-channels', '-c', 'conda-forge', name];
    await must(online(['micromamba', 'create', '-qy', '-p', folder, ...from]), {
      deadlineMs: 400_000,
    });
    writeFileSync(`${folder}/.complete`, '');
  }
  return `${folder}/bin/${program}`;
}

/** Without a real store the objects are in memory. */
export async function plugBucket(cluster: Cluster, store: StoreName | null): Promise<void> {
  const folder = join(cluster.shared, 'bucket');
  mkdirSync(folder);
  const real = store === null ? [] : [store, await programOf(store)];
  await cluster.network.plug('bucket', 91);
  const main = new URL('../../emulators/bucket/main.ts', import.meta.url);
  await startOnStation(cluster.network.namespaceOf('bucket'), main, [folder, address, ...real]);
}

/** Null ends the fault. */
export function spoilBucket(cluster: Cluster, node: string, fault: Fault | null): void {
  const client = `10.50.0.${cluster.node(node).number}`;
  writeFileSync(join(cluster.shared, 'bucket', `fault-${client}`), fault ?? '');
}

/** For `PairOptions`. Its lease is 4 s. */
export const withBucket = {
  disk: 'none',
  sections: [
    '[hb#9]',
    'type = bucket',
    `url = ${bucketUrl}`,
    'credentials_file = /etc/ha/bucket.key',
    'io = 500ms',
    'renew = 1s',
  ],
  extra: {'bucket.key': bucketKey},
} as const;
