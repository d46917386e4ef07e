/**
 * The I/O process for a bucket. It speaks to the daemon as that of a shared disk does, and keeps
 * TLS and the credentials out of the daemon. It ends when its standard input ends.
 */

import {createInterface} from 'node:readline';
import {messageOf} from '../../../base/common/result.ts';
import type {DiskAction, DiskCommand, DiskReport, DiskTask} from '../disk-messages.ts';
import {packSlot, unpackSlot} from '../disk-messages.ts';
import {Slots} from './slots.ts';
import {Store} from './store.ts';

process.title = 'ha-bucket';

const {device, own, peers, bucket} = JSON.parse(process.argv[2] ?? '') as DiskTask;
const seat = {node: own.node, slotBytes: own.lengthBytes, ioMs: bucket!.ioMs};
const store = new Store(device, bucket!);
const slots = new Slots(store, seat);

// A signal at shutdown must not end it before it has written the daemon's last slot.
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const) {
  process.on(signal, () => undefined);
}
createInterface({input: process.stdin})
  .on('line', (line) => void round(JSON.parse(line) as DiskCommand))
  .on('close', () => process.exit(0));
// These take longer than a write may. The guard's request, which reads no peer, has no time to try.
await store.prepare();
if (peers.length > 0) await slots.prepare().catch(() => null); // The first write reports it.
report({type: 'ready'});

/** The daemon sends no command before the last one is done. */
async function round({id, write, writeBytes, untilMs}: DiskCommand): Promise<void> {
  const failed = (action: DiskAction) => (error: unknown) =>
    report({type: 'failed', id, action, text: messageOf(error)});
  if (write !== null) {
    await slots
      .write(unpackSlot(write, writeBytes), untilMs)
      .then((isAsked) => report({type: 'wrote', id, isAsked}), failed('write'));
  }
  const nodes = peers.map(({node}) => node);
  for (const [at, slot] of ((await slots.read(nodes).catch(failed('read'))) ?? []).entries())
    report({type: 'slot', id, node: nodes[at]!, packed: packSlot(slot)});
  report({type: 'done', id});
}

function report(message: DiskReport): void {
  process.stdout.write(`${JSON.stringify(message)}\n`, 'latin1');
}
