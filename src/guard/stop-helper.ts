/**
 * The helper process in which the guard runs the normal stop of a service, when the node's lease is
 * about to expire and the daemon is not stopping the service itself. It uses the same runner as the
 * daemon.
 */

import type {ServiceName} from '../base/common/ids.ts';
import type {ServiceConfig} from '../config/types.ts';
import {buildPlan} from '../failover/plan.ts';
import type {PlanRunner, RunnerPorts} from '../failover/run/runner.ts';
import type {PlanId} from '../failover/types.ts';
import type {FromStopHelper, PackedInstructions, ToStopHelper} from './messages.ts';

/** The service to stop, with its epoch, the number that grows with each start. */
export interface StopInstructions {
  readonly config: ServiceConfig;
  readonly epoch: number;
}

/** What the helper needs from its process. `say` sends a message to the guard. */
export interface StopHelperPorts {
  createRunner(
    listeners: Pick<RunnerPorts, 'onProgress' | 'onResult' | 'onLog'>,
  ): Pick<PlanRunner, 'run' | 'abort'>;
  unpack(parcel: PackedInstructions): StopInstructions;
  /**
   * Terminates the starts and tasks that an absent daemon has left running, because a start that
   * continued after the stop would bring its resource up again. `done` receives true if none is
   * left, and false if one is left or that is unknown.
   */
  endStarts(service: ServiceConfig, done: (isSure: boolean) => void): void;
  say(message: FromStopHelper): void;
}

/**
 * Reports to the guard that the helper is ready, and returns the handler for the guard's messages.
 */
export function serveStops(ports: StopHelperPorts): (message: ToStopHelper) => void {
  const plans = new Map<ServiceName, PlanId>();
  /**
   * The services for which a start may still be running. Their stop is not reported as successful.
   */
  const doubtful = new Set<ServiceName>();
  const runner = ports.createRunner({
    onProgress: ({service, rid, phase}) => {
      if (phase === 'done' && !doubtful.has(service)) ports.say({service, rid});
    },
    onResult: ({service}, {kind}) =>
      ports.say({service, isClean: kind === 'done' && !doubtful.has(service)}),
    onLog: () => undefined,
  });
  // Terminates leftover starts, and then runs the stop, unless it was cancelled meanwhile.
  const stop = ({config, epoch}: StopInstructions): void => {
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
