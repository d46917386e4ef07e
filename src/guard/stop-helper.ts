/** The helper process in which the guard runs ordinary stops, with the runner of the daemon. */

import type {ServiceName} from '../base/common/ids.ts';
import type {ServiceConfig} from '../config/types.ts';
import {buildPlan} from '../failover/plan.ts';
import type {PlanRunner, RunnerPorts} from '../failover/run/runner.ts';
import type {PlanId} from '../failover/types.ts';
import type {FromStopHelper, Parcel, ToStopHelper} from './messages.ts';

export interface StopOrder {
  readonly config: ServiceConfig;
  readonly epoch: number;
}

export interface StopHelperPorts {
  createRunner(
    listeners: Pick<RunnerPorts, 'onProgress' | 'onResult' | 'onLog'>,
  ): Pick<PlanRunner, 'run' | 'abort'>;
  unpack(parcel: Parcel): StopOrder;
  /**
   * Ends the starts and tasks that an absent daemon has left running. A start that went on after
   * the stop would bring its resource up again. `done` gets true if none is left, false also if
   * unknown.
   */
  endStarts(service: ServiceConfig, done: (isSure: boolean) => void): void;
  say(message: FromStopHelper): void;
}

/** Says that it is ready, and returns the function that takes the messages of the guard. */
export function serveStops(ports: StopHelperPorts): (message: ToStopHelper) => void {
  const plans = new Map<ServiceName, PlanId>();
  /** The services of which a start may still run. Their stop confirms nothing. */
  const doubtful = new Set<ServiceName>();
  const runner = ports.createRunner({
    onProgress: ({service, rid, phase}) => {
      if (phase === 'done' && !doubtful.has(service)) ports.say({service, rid});
    },
    onResult: ({service}, {kind}) =>
      ports.say({service, isClean: kind === 'done' && !doubtful.has(service)}),
    onLog: () => undefined,
  });
  const stop = ({config, epoch}: StopOrder): void => {
    const service = config.name;
    const plan = buildPlan(config, {kind: 'stop', epoch, ranHere: true, count: 0});
    if (!plan.ok) return ports.say({service, isClean: false});
    plans.set(service, plan.value.id);
    ports.endStarts(config, (isSure) => {
      if (isSure) doubtful.delete(service);
      else doubtful.add(service);
      if (plans.has(service)) runner.run(plan.value, config);
      else ports.say({service, isClean: false});
    });
  };
  ports.say({ready: true});
  return (message) => {
    if ('stop' in message) return stop(ports.unpack(message.stop));
    runner.abort(plans.get(message.cancel) ?? '');
    plans.delete(message.cancel);
  };
}
