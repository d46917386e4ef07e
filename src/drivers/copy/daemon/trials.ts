/** Runs `ha dr test` for all replicas of a service on this node. */

import type {ServiceConfig} from '../../../config/types.ts';
import type {DriverContext} from '../../../failover/types.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {TrialOrder} from '../../../base/common/trial.ts';
import type {DataCopies} from './data-copies.ts';
import type {End, SyncPorts} from '../../../daemon/sync/ports.ts';

/**
 * Timeout for testing one replica, ms. Creating a clone takes only a moment, but a hung pool must
 * not block the command.
 */
const trialMsMax = 120_000;

type TrialPorts = Pick<SyncPorts, 'node' | 'log'>;

/**
 * The services for which a `ha dr test` command is starting or ending a test right now. A second
 * such command for the same service is refused meanwhile.
 */
const busy = new Set<string>();

export async function runTrial(
  service: ServiceConfig,
  order: TrialOrder,
  {data, ports}: {readonly data: DataCopies; readonly ports: TrialPorts},
): Promise<End> {
  const {name} = service;
  if (busy.has(name))
    return {
      exit: exitCodes.busy,
      text: `another "ha dr test" command is still running for ${name}`,
    };
  busy.add(name);
  try {
    const copies = data.all().filter((copy) => copy.service.name === name);
    const ends: End[] = [];
    for (const {resource} of copies) {
      const {rid, disabled} = resource;
      const context: DriverContext = {
        service,
        epoch: 0,
        deadlineMs: trialMsMax,
        signal: AbortSignal.timeout(trialMsMax),
        log: (line) => ports.log(name, rid, line),
      };
      const outcome = disabled ? undefined : await data.tryOut(resource, order, context);
      if (outcome === undefined) continue;
      const exit = outcome.kind === 'done' ? exitCodes.done : exitCodes.failed;
      ends.push({exit, text: `${rid}: ${outcome.detail}`});
    }
    if (ends.length === 0) {
      const text =
        `${name} has no replica that can be tested: only [sync#N] sections with type = zfs ` +
        'can be tested';
      return {exit: exitCodes.noSuch, text};
    }
    const exit = Math.max(...ends.map((end) => end.exit));
    return {exit, text: ends.map(({text}) => text).join('\n')};
  } finally {
    busy.delete(name);
  }
}
