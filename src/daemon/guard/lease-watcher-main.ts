/** The program of the guard's lease watcher. It reads its order from its standard input. */

import {createInterface} from 'node:readline';
import {EtcdArbiter} from '../../arbitration/io/etcd.ts';
import {createSeal} from '../../arbitration/io/seal.ts';
import {awaited} from '../../base/common/work.ts';
import {hostRuntime} from '../../base/host/runtime.ts';
import {lineOf, machineMs as nowMs} from '../../guard/io/wire.ts';
import {watchLeases, type WatcherPorts} from '../../guard/lease-watcher.ts';
import {DiskClient} from '../../heartbeat/io/disk-client.ts';
import {unpack, type WatchWithKeys} from './parcel.ts';

function askOf({node, config: {arbiter, name, nodes}, keys}: WatchWithKeys): WatcherPorts['ask'] {
  const files = arbiter?.files.get(node);
  if (arbiter === null || files === undefined) return null;
  const names = {cluster: name, self: node, nodes};
  const etcd = new EtcdArbiter({
    ...names,
    config: arbiter,
    files,
    seal: createSeal(() => keys),
    nowMs,
  });
  return (question) => awaited(etcd.ask(0, question));
}

process.title = 'ha-lease-watch';
createInterface({input: process.stdin})
  .once('line', (line) => {
    const order = unpack(line) as WatchWithKeys;
    watchLeases(order, {
      timers: {...hostRuntime, nowMs},
      readDisk: (disk, listener) =>
        new DiskClient({...listener, disk, node: order.node, nowMs, onNote: () => undefined}),
      ask: askOf(order),
      say: (message) => void process.stdout.write(lineOf(message)),
    });
  })
  .once('close', () => process.exit(0));
