/**
 * The driver that moves copied folders with their service. It stops after everything that writes
 * and before the file systems. The work needs the other nodes' daemons, so the daemon does it.
 */

import type {HandOverResource} from './type.ts';
import type {Driver} from '../../../failover/types.ts';
import type {DriverHost} from '../../kit/call.ts';
import {originKillTarget} from '../../kit/calls-kill-target.ts';
import {settled} from '../../../base/host/faults.ts';
import {timed, type Untimed} from '../../kit/outcome.ts';
import {neutral} from '../../kit/verdict.ts';

const alone: Untimed = {kind: 'done', detail: 'no daemon runs the transfers', untouched: true};

export function createHandOverDriver(host: DriverHost): Driver<HandOverResource> {
  const {folders} = host;
  return {
    type: 'fs.handover',
    label: ({copy}) => `hand-over of ${copy.src.join(' ')}`,
    describe: ({copy}, action) => [
      action === 'start'
        ? `# check that the last changes in ${copy.src.join(' ')} have arrived`
        : `# send the last changes in ${copy.src.join(' ')} to the other nodes`,
    ],
    probe: async () => neutral('this resource only acts when the service starts or stops'),
    ready: async ({copy}, context) =>
      folders?.().ready(copy, context) ?? {word: 'unknown', detail: alone.detail},
    killTarget: async ({copy}, context) => originKillTarget(host, copy, context),
    start: ({copy}, context) => timed(async () => folders?.().takeOver(copy, context) ?? alone),
    stop: ({copy}, context) =>
      timed(async () => {
        if (folders === undefined) return alone;
        const detail = await settled(
          'the last transfer',
          () => folders().handOver(copy, context),
          (text) => text,
        );
        context.log(detail);
        return {kind: 'done', detail};
      }),
  };
}
