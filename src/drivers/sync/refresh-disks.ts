/**
 * Rescans disks after a storage array has replaced their content, so that the kernel rereads their
 * size and partitions. Then waits until all disks are ready, because a mount right after the rescan
 * could fail.
 */

import {writeFile} from 'node:fs/promises';
import {basename} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {Places} from '../../kernel/places.ts';
import {call, withRest, type Call} from '../call.ts';
import {lastLine} from '../host/output.ts';

/** How long to wait for a disk to become ready, and the pause between two checks, ms. */
const readyMsMax = 5_000;
const pauseMs = 500;
/** The number of disks that are checked at the same time. */
const parallelMax = 8;

type Order = Pick<Call, 'host' | 'resource' | 'context'>;

/** Rescans the disks. Returns an error message for each disk that does not become ready. */
export async function refreshDisks(
  devices: readonly string[],
  order: Order,
): Promise<readonly string[]> {
  const places = new Places(parallelMax);
  const faults = await Promise.all(
    devices.map((device) => places.within(() => refresh(device, order))),
  );
  return faults.filter((fault) => fault !== null);
}

async function refresh(device: string, order: Order): Promise<string | null> {
  const sinceMs = performance.now();
  const rest = (): Order => ({...order, context: withRest(order.context, sinceMs)});
  // Ask the kernel to rescan the disk. Ignore a failure, because a multipath device has no `rescan`
  // file: multipathd handles its paths.
  const rescan = `/sys/block/${basename(device)}/device/rescan`;
  await writeFile(rescan, '1', {flag: 'r+'}).catch(() => undefined);
  const fault = await untilReady(device, rest());
  // Reload the multipath map. The result is ignored, because the program `multipath` is not
  // installed on every host. (`sg_turs`, which `untilReady` runs, is optional too.)
  const argv = ['multipath', '-v0', '-r', device];
  if (fault === null) await call({...rest(), action: 'status', argv});
  return fault;
}

async function untilReady(device: string, order: Order): Promise<string | null> {
  const sinceMs = performance.now();
  const dueMs = sinceMs + Math.min(readyMsMax, order.context.deadlineMs);
  for (;;) {
    const context = withRest(order.context, sinceMs);
    const result = await call({...order, context, action: 'status', argv: ['sg_turs', device]});
    if (result.kind === 'spawn-failed' || result.code === 0) return null;
    if (performance.now() + pauseMs > dueMs || order.context.signal.aborted) {
      const said = lastLine(result.stderr, 200) || lastLine(result.stdout, 200) || result.fault;
      return `${device} is not ready${said === '' ? '' : `: ${said}`}`;
    }
    await sleep(pauseMs);
  }
}
