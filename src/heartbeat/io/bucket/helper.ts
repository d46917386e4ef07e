/**
 * The child process that reads and writes the slots in a bucket, so that TLS and the credentials
 * stay out of the daemon. The guard also starts one, without peers, to request the long lease. It
 * exchanges the same messages as the process for a shared disk, and ends with its standard input.
 */

import {createInterface} from 'node:readline';
import {promised} from '../../../base/common/work.ts';
import {collectGarbage} from '../../../base/host/collect-garbage.ts';
import {saveAddressesIn} from '../../../base/host/remote-host.ts';
import {ObjectSlots} from '../../store/object-slots.ts';
import {Rounds} from '../../store/round.ts';
import type {DiskCommand, DiskReport, DiskTask} from '../disk-messages.ts';
import {orderOf, reportOf} from '../disk-messages.ts';
import {portOf} from './port.ts';
import {Store} from './store.ts';

process.title = 'ha-bucket';

const {device, own, peers, bucket} = JSON.parse(process.argv[2] ?? '') as DiskTask;
saveAddressesIn(process.env['HA_STATE']);
const store = new Store(device, bucket!);
const port = portOf(store);
const slots = new ObjectSlots(port, {...bucket!, node: own.node, slotBytes: own.lengthBytes});
const rounds = new Rounds(slots);

// A signal at shutdown must not end it before it has written the daemon's last slot.
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const) {
  process.on(signal, () => undefined);
}
createInterface({input: process.stdin})
  .on('line', (line) => void round(JSON.parse(line) as DiskCommand))
  .on('close', () => process.exit(0));
// Fetching credentials and testing the bucket's conditional writes take longer than a write may, so
// both come first. The guard has no time for the test. If it fails, the first write reports that.
await store.prepare();
if (peers.length > 0) await promised(port.timers, slots.prepare()).catch(() => null);
report({type: 'ready'});

/** The daemon sends no command before the last one is done. */
async function round(command: DiskCommand): Promise<void> {
  const work = rounds.run(orderOf(command, peers), (step) => report(reportOf(command, step)));
  await promised(port.timers, work);
  collectGarbage();
}

function report(message: DiskReport): void {
  process.stdout.write(`${JSON.stringify(message)}\n`, 'latin1');
}
