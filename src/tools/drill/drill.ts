/**
 * `ha drill` causes a fault on the real cluster. First it simulates the same fault in memory to get
 * a forecast. Then it causes the fault and watches every node. At the end it compares the result
 * with the forecast, and saves a report.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {asKnown} from '../../operator/forecast/guard-known.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Rehearsal} from '../sim/rehearsal.ts';
import {unreadyNodes, unreadyText} from '../../operator/status/readiness.ts';
import {printable} from '../../operator/status/text.ts';
import {askView} from '../../cli/ask-daemon/ask.ts';
import {confirm} from '../../cli/ask-daemon/confirm.ts';
import {guardFacts, noteCaveats} from '../../cli/config/guard-facts.ts';
import {carryOut} from './carry-out.ts';
import {conclude} from './conclude.ts';
import {forecastDrill, forecastWithoutRestart} from './forecast.ts';
import {planDrill} from './order.ts';
import {stuckIn} from './standing.ts';
import {drillAll} from './series.ts';
import {expectedFateOf, fateOf, isWell} from './verdict.ts';
import {readDuring, readFaults} from './fault-options.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import {needDaemon} from '../../cli/ask-daemon/need-daemon.ts';
import {misuse} from '../../cli/command-line/usage.ts';
import {usableConfig} from '../../cli/config/usable-config.ts';
import {forecastText} from '../../operator/status/unguarded.ts';

/**
 * The longest time to watch the nodes after the end of the fault, in ms. The watch ends earlier if
 * the cluster is stable.
 */
const lookOnMs = 180_000;
const lookOnMsMax = 3_600_000;

export async function drill(invocation: Invocation): Promise<number> {
  const {world, flags, command} = invocation;
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const view = await needDaemon(invocation, () => askView(invocation));
  if (typeof view === 'number') return view;
  const facts = await guardFacts(invocation, view.node, view);
  const config = asKnown(loaded.config, facts);
  const faults = readFaults(flags, config);
  if (!faults.ok) return misuse(world, command, faults.error);
  noteCaveats(invocation, config, facts);
  if (flags['all'] === true) {
    if (faults.value.length > 0)
      return misuse(world, command, 'give either --all or a fault, not both');
    return drillAll(invocation, config, view);
  }
  const plan = planDrill(faults.value, {nodes: config.nodes, local: view.node});
  if (!plan.ok) return misuse(world, command, plan.error);
  const during = readDuring(flags, lookOnMsMax);
  if (!during.ok) return misuse(world, command, during.error);
  const afterMs = during.value ?? lookOnMs;
  const forecast = forecastDrill(config, view, {plan: plan.value, afterMs});
  const stuck = stuckIn(view);
  for (const one of forecast.services) {
    const on = stuck.get(one.service);
    const fate =
      on === undefined
        ? expectedFateOf(one)
        : `no forecast, because the service failed to stop on ${on}`;
    world.stderr.write(`forecast: ${printable(one.service)}: ${fate}\n`);
  }
  const {option, id} = plan.value.fault;
  for (const service of option === 'pause' ? view.services : []) {
    const isTimed = forecast.services.some((one) => one.service === service.name && one.movedMs);
    const text = service.owner === id && !isTimed ? forecastText(view, service) : null;
    if (text !== null) world.stderr.write(`forecast: ${printable(text)}\n`);
  }
  const late = forecastWithoutRestart(config, view, {plan: plan.value, afterMs});
  for (const one of late?.services ?? []) {
    if (one.before.length === 0 || one.twiceMs + one.downMs === 0) continue;
    const fate = `${one.service}: ${fateOf(one)}`;
    world.stderr.write(
      `forecast, if the killed daemon restarts too late to renew its lease: ${printable(fate)}\n`,
    );
  }
  if (flags['dry-run'] === true) return exitCodes.done;
  const refused = await refusal(invocation, {view, forecast});
  if (refused !== null) return refused;
  const {nodes} = config;
  const seen = await carryOut(invocation, {view, nodes, plan: plan.value, afterMs});
  if (typeof seen === 'number') return seen;
  return conclude(invocation, {cluster: view.cluster, forecast, seen});
}

/**
 * Returns null if the drill may begin, or the exit code of a refusal. On a cluster that already has
 * a fault, a drill proves nothing and may cause damage.
 */
async function refusal(
  invocation: Invocation,
  {view, forecast}: {readonly view: DaemonView; readonly forecast: Rehearsal},
): Promise<number | null> {
  const {world, flags} = invocation;
  const ill = [
    ...view.nodes
      .filter(({state}) => state !== 'alive')
      .map(({name, state}) => `${name} is ${state === 'silent' ? 'unreachable' : state}`),
    ...[...stuckIn(view)].map(([service, node]) => `${service} is STOP_FAILED on ${node}`),
    // The forecast takes each standby for fit.
    ...unreadyNodes(view)
      .filter(({instance}) => instance.role !== undefined)
      .map(unreadyText),
  ];
  const hasClone = forecast.services.some(({flex}) => flex !== undefined);
  const orClone = hasClone ? ', or a clone would pass flex_min or flex_max' : '';
  const reason =
    ill.length > 0
      ? ill.join(', ')
      : isWell(forecast)
        ? null
        : `the forecast says that a service would stay down or run twice${orClone}`;
  if (reason !== null && flags['force'] !== true) {
    world.stderr.write(`ha: refused: ${reason}. To do it anyway, add --force.\n`);
    return exitCodes.unsafe;
  }
  return confirm(invocation, {
    flag: 'yes',
    warning: `This causes a real fault on the cluster ${view.cluster}. ${harmOf(forecast)}`,
  });
}

function harmOf({services}: Rehearsal): string {
  const down = services.filter(({before, downMs}) => before.length > 0 && downMs > 0);
  if (down.length === 0) return 'No service should be interrupted.';
  const named = (isBack: boolean): string =>
    down
      .filter(({after}) => after.length > 0 === isBack)
      .map(({service}) => service)
      .join(' ');
  const [back, lost] = [named(true), named(false)];
  return [
    ...(back === '' ? [] : [`Interrupted: ${back}.`]),
    ...(lost === ''
      ? []
      : [`These services will stay down until an operator starts them: ${lost}.`]),
  ].join(' ');
}
