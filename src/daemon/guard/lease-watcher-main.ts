/**
 * The program that watches the leases for the guard, or stores its request for the long one. It
 * reads its order from its standard input.
 */

import {createInterface} from 'node:readline';
import {requestBlocks, requestRecord} from '../../base/common/lease-request.ts';
import {awaited} from '../../base/common/work.ts';
import {saveAddressesIn} from '../../base/host/remote-host.ts';
import {hostRuntime} from '../../base/host/runtime.ts';
import type {DiskConfig} from '../../config/types.ts';
import {lineOf, machineMs as nowMs} from '../../guard/io/wire.ts';
import {storeRequest, type LeaseRequestInstructions} from '../../guard/lease-request.ts';
import {watchLeases, type WatchInstructions, type WatcherPorts} from '../../guard/lease-watcher.ts';
import {DiskClient} from '../../heartbeat/io/disk-client.ts';
import {unpack, type WithKeys} from './parcel.ts';
import {witnessClient} from './witness-client.ts';

type Order = WithKeys<WatchInstructions> | WithKeys<LeaseRequestInstructions>;

function writeRequest({node}: Order, disk: DiskConfig, done: () => void): void {
  const block = disk.slotBlock.get(node)! + disk.slotBlocks - requestBlocks;
  const client: DiskClient = new DiskClient({
    disk: {...disk, slotBlock: new Map([[node, block]]), slotBlocks: requestBlocks},
    node,
    nowMs,
    onSlot: () => undefined,
    onNote: () => undefined,
    onState: ({action, fault}) => {
      if (action !== 'write' || fault !== null) return;
      client.close();
      done();
    },
  });
  client.write(requestRecord(` ${process.pid} ${Date.now()}`));
}

async function serve(order: Order): Promise<void> {
  saveAddressesIn(order.state);
  // A request has no time to find out which member is off, so it goes to all at once.
  const ask = await witnessClient(order, 'slots' in order ? 'in-turn' : 'at-once');
  const ports: WatcherPorts = {
    timers: {...hostRuntime, nowMs},
    readDisk: (disk, listener) =>
      new DiskClient({
        ...listener,
        disk,
        node: order.node,
        isWatcher: true,
        nowMs,
        onNote: () => undefined,
      }),
    ask: ask && ((question) => awaited(ask(question))),
    say: (message) => void process.stdout.write(lineOf(message)),
  };
  if ('slots' in order) watchLeases(order, ports);
  else storeRequest(order, {...ports, writeRequest: (...write) => writeRequest(order, ...write)});
}

process.title = 'ha-lease-watch';
createInterface({input: process.stdin})
  .once('line', (line) => void serve(unpack(line) as Order))
  .once('close', () => process.exit(0));
