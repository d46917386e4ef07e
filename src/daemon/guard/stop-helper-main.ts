/**
 * The process in which the guard runs ordinary stops. It uses the daemon's drivers and runner. It
 * needs neither the configuration files nor room in the state directory: either may be why the
 * daemon is absent.
 */

import {urgency} from '../../base/os/urgency.ts';
import {loadDrivers} from '../../drivers/load.ts';
import {createRegistry} from '../../drivers/registry.ts';
import {createRunner} from '../../failover/io/runner.ts';
import {buildPlan} from '../../failover/plan.ts';
import type {PlanId} from '../../failover/types.ts';
import {lineOf, readLines, type FromStopHelper, type ToStopHelper} from '../../guard/io/wire.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {withHolds} from '../process/held-clients.ts';
import {endStarts} from './end-starts.ts';
import {unpackStop, type StopOrder, type StopHelperSetup} from './stop-order.ts';

const plans = new Map<ServiceName, PlanId>();
/** The services of which a start may still run. Their stop confirms nothing. */
const doubtful = new Set<ServiceName>();
const say = (message: FromStopHelper): void => void process.stdout.write(lineOf(message));
const setup = JSON.parse(process.argv[2]!) as StopHelperSetup;
const registry = createRegistry(setup);
const ports = withHolds({
  driverFor: registry.driverFor,
  runTriggers: registry.runTriggers,
  onProgress: ({service, rid, phase}) => {
    if (phase === 'done' && !doubtful.has(service)) say({service, rid});
  },
  onResult: ({service}, {kind}) =>
    say({service, isClean: kind === 'done' && !doubtful.has(service)}),
  onLog: () => undefined,
});
const runner = createRunner(ports);

function hear(message: ToStopHelper): void {
  if ('stop' in message) return void stop(unpackStop(message.stop));
  runner.abort(plans.get(message.cancel) ?? '');
  plans.delete(message.cancel);
}

async function stop({config, epoch}: StopOrder): Promise<void> {
  const service = config.name;
  const plan = buildPlan(config, {kind: 'stop', epoch, ranHere: true, count: 0});
  if (!plan.ok) return say({service, isClean: false});
  plans.set(service, plan.value.id);
  // The stop of a resource without its driver fails, and says so.
  for (const one of config.resources) await loadDrivers([one]).catch(() => undefined);
  const state = setup.environment?.['HA_STATE'];
  if (state === undefined || (await endStarts(state, service))) doubtful.delete(service);
  else doubtful.add(service);
  if (plans.has(service)) runner.run(plan.value, config);
  else say({service, isClean: false});
}

// The stop commands do not inherit the priority with which this process has loaded.
await urgency.hurryDaemon(async () => undefined);
process.title = 'ha-stop-helper';
process.umask(0o022);
// If the guard is replaced or killed, the stops that have begun still run to their end.
process.stdout.on('error', () => undefined);
process.stdin.setEncoding('utf8').on(
  'data',
  readLines((message) => hear(message as ToStopHelper)),
);
say({ready: true});
