/** Tries a bucket from this node, and says how many requests the cluster makes to it. */

import {messageOf} from '../../base/common/result.ts';
import {promised} from '../../base/common/work.ts';
import {saveAddressesIn} from '../../base/host/remote-host.ts';
import type {BucketAccess, ClusterConfig} from '../../config/types.ts';
import {portOf} from '../../heartbeat/io/bucket/port.ts';
import {Store} from '../../heartbeat/io/bucket/store.ts';
import {tryStore} from '../../heartbeat/store/bucket-trial.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {daemonView} from './guard-facts.ts';
import {loadConfiguration} from './load-config.ts';

export interface BucketReport {
  readonly id: string;
  readonly fault: string | null;
  /** False if the store can not keep a late write from replacing a newer one. */
  readonly heedsIfMatch: boolean | null;
  /** True if the bucket keeps the old versions of an object. Null if the test has failed. */
  readonly keepsVersions: boolean | null;
  readonly writesPerMonth: number;
  readonly readsPerMonth: number;
}

const monthMs = 30 * 86_400_000;
const requestMs = 3_000;

export async function tryBucket(url: string, access: BucketAccess, node: string) {
  const store = new Store(url, access);
  const port = portOf(store);
  try {
    // The daemon has a trial of its own.
    const matching = await promised(port.timers, tryStore(port, `${node}.check`, requestMs));
    return {fault: null, heedsIfMatch: matching !== 'none', keepsVersions: store.keepsVersions};
  } catch (error) {
    return {fault: messageOf(error), heedsIfMatch: null, keepsVersions: null};
  } finally {
    store.close();
  }
}

export function bucketReports(config: ClusterConfig, node: string): Promise<BucketReport[]> {
  const reports = config.disks.flatMap(({id, device, bucket, renewMs}) => {
    if (bucket === undefined) return [];
    const writesPerMonth = Math.round((device.size * monthMs) / renewMs);
    // With each write a node reads the two objects of each node.
    const counts = {writesPerMonth, readsPerMonth: 2 * device.size * writesPerMonth};
    const tried = tryBucket([...device.values()][0]!, bucket, node);
    return [tried.then((found) => ({id, ...found, ...counts}))];
  });
  return Promise.all(reports);
}

/** A fault that the files would bring. One that the daemon has already must hold no change up. */
export async function newBucketFault(invocation: Invocation): Promise<string | null> {
  const {config, files} = await loadConfiguration(invocation.paths);
  if (config === null) return null;
  const {media = []} = (await daemonView(invocation)) ?? {};
  // While no name server answers, the daemon reaches the store by its saved address. So must we.
  if (media.length > 0) saveAddressesIn(invocation.paths.state);
  const reports = await bucketReports(config, files.facts.nodeName);
  const found = reports.find(
    ({id, fault}) => fault !== null && !media.some((one) => one.id === id && one.fault !== null),
  );
  return found === undefined ? null : `the bucket of ${found.id} does not work: ${found.fault}`;
}
