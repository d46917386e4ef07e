/**
 * The driver that moves copied folders with their service. It stops after everything that writes
 * and before the file systems. The work needs the other nodes' daemons, so the daemon does it.
 */

import type {HandOverResource} from './type.ts';
import {defineDriver, done, neutral, restOf, unknown} from '../../kit.ts';
import type {DefinedDriver, DriverHost, Untimed} from '../../kit.ts';
import {originKillTarget} from '../../kit/calls-kill-target.ts';
import {byOrder} from '../scheduled.ts';
import {settled} from '../../../base/host/faults.ts';

const alone: Untimed = {...done('no daemon runs the transfers'), untouched: true};

export function createHandOverDriver(host: DriverHost): DefinedDriver<HandOverResource> {
  const {folders} = host;
  return defineDriver(host, {
    type: 'fs.handover',
    label: ({copy}) => `hand-over of ${copy.src.join(' ')}`,
    describe: ({copy}, action) => [
      action === 'start'
        ? `# check that the last changes in ${copy.src.join(' ')} have arrived`
        : `# send the last changes in ${copy.src.join(' ')} to the other nodes`,
    ],
    probe: async () => neutral('this resource only acts when the service starts or stops'),
    ready: async ({resource: {copy, autoTakeover}, context}) =>
      folders === undefined
        ? unknown(alone.detail)
        : byOrder(await folders().ready(copy, restOf(context)), autoTakeover),
    killTarget: async ({resource: {copy}, context}) => originKillTarget(host, copy, context),
    start: async ({resource, context}) => folders?.().takeOver(resource, restOf(context)) ?? alone,
    async stop({resource: {copy}, context}) {
      if (folders === undefined) return alone;
      const detail = await settled(
        'the last transfer',
        () => folders().handOver(copy, restOf(context)),
        (text) => text,
      );
      context.log(detail);
      return done(detail);
    },
  });
}
