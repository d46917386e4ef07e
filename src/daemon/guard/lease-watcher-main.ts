/**
 * The program that watches the leases for the guard, or stores its request for the long one. It
 * reads its order from its standard input.
 */

import {createInterface} from 'node:readline';
import {requestBlocks, requestRecord} from '../../base/common/lease-request.ts';
import {saveAddressesIn} from '../../base/host/remote-host.ts';
import {hostRuntime} from '../../base/host/runtime.ts';
import type {DiskConfig} from '../../config/types.ts';
import {lineOf, machineMs as nowMs} from '../../guard/io/wire.ts';
import {storeRequest, type LeaseRequestInstructions} from '../../guard/lease-request.ts';
import {watchLeases, type WatchInstructions, type WatcherPorts} from '../../guard/lease-watcher.ts';
import {unpack, type WithKeys} from './parcel.ts';
import {openStore} from './open-store.ts';
import type {StoreClient} from '../../heartbeat/io/disk-client.ts';

type Order = WithKeys<WatchInstructions> | WithKeys<LeaseRequestInstructions>;

function writeRequest(order: Order, store: DiskConfig, done: () => void): void {
  const {node, config} = order;
  const block = store.slotBlock.get(node)! + store.slotBlocks - requestBlocks;
  const place = {...store, slotBlock: new Map([[node, block]]), slotBlocks: requestBlocks};
  // The request has no time to find out which member of etcd is off, so it goes to all at once.
  const paths =
    store === config.witness
      ? config.witness.endpoints.map((endpoint) => ({...place, endpoints: [endpoint]}))
      : [place];
  for (const disk of paths) {
    const opened: Promise<StoreClient> = openStore(order, {
      disk,
      onSlot: () => undefined,
      onState: ({action, fault}) => {
        if (action !== 'write' || fault !== null) return;
        void opened.then((client) => client.close());
        done();
      },
    });
    void opened.then((client) => client.write(requestRecord(` ${process.pid} ${Date.now()}`)));
  }
}

function serve(order: Order): void {
  saveAddressesIn(order.state);
  const ports: WatcherPorts = {
    timers: {...hostRuntime, nowMs},
    readDisk: (disk, listener) => void openStore(order, {...listener, disk, isWatcher: true}),
    say: (message) => void process.stdout.write(lineOf(message)),
  };
  if ('slots' in order) watchLeases(order, ports);
  else storeRequest(order, {...ports, writeRequest: (...write) => writeRequest(order, ...write)});
}

process.title = 'ha-lease-watch';
createInterface({input: process.stdin})
  .once('line', (line) => serve(unpack(line) as Order))
  .once('close', () => process.exit(0));
