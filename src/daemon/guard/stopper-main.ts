/**
 * The process in which the guard runs ordinary stops. It uses the daemon's drivers and runner, but
 * neither the configuration files nor the state directory: either may be why the daemon is absent.
 */

import {hurryDaemon} from '../../drivers/host/urgency.ts';
import {createRegistry} from '../../drivers/registry.ts';
import {createRunner} from '../../failover/io/runner.ts';
import {buildPlan} from '../../failover/plan.ts';
import type {PlanId} from '../../failover/types.ts';
import {lineOf, readLines, type FromStopper, type ToStopper} from '../../guard/io/wire.ts';
import type {ServiceName} from '../../kernel/ids.ts';
import {unpackStop, type StopperSetup} from './stop-order.ts';

const plans = new Map<ServiceName, PlanId>();
const say = (message: FromStopper): void => void process.stdout.write(lineOf(message));
const registry = createRegistry(JSON.parse(process.argv[2]!) as StopperSetup);
const runner = createRunner({
  driverFor: registry.driverFor,
  runTriggers: registry.runTriggers,
  onProgress: ({service, rid, phase}) => {
    if (phase === 'done') say({service, rid});
  },
  onResult: ({service}, {kind}) => say({service, isClean: kind === 'done'}),
  onLog: () => undefined,
});

function hear(message: ToStopper): void {
  if ('cancel' in message) {
    runner.abort(plans.get(message.cancel) ?? '');
    return;
  }
  const {config, epoch} = unpackStop(message.stop);
  const plan = buildPlan(config, {kind: 'stop', epoch, ranHere: true, count: 0});
  if (!plan.ok) return say({service: config.name, isClean: false});
  plans.set(config.name, plan.value.id);
  runner.run(plan.value, config);
}

// The stop commands do not inherit the priority with which this process has loaded.
await hurryDaemon(async () => undefined);
process.title = 'ha-stopper';
process.umask(0o022);
// If the guard is replaced or killed, the stops that have begun still run to their end.
process.stdout.on('error', () => undefined);
process.stdin.setEncoding('utf8').on(
  'data',
  readLines((message) => hear(message as ToStopper)),
);
say({ready: true});
