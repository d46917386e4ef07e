/** Simulates what a drill would do to the services, from the current state of the cluster. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {rehearse, type Rehearsal} from '../sim/rehearsal.ts';
import {timedActions} from './fault-options.ts';
import type {DrillPlan} from './order.ts';
import {standingOf} from './standing.ts';

interface Watched {
  readonly plan: DrillPlan;
  readonly afterMs: number;
}

/**
 * Forecasts the worst case for a killed daemon: the lease of the node expires before systemd
 * restarts the daemon. Returns null if the fault does not kill a daemon.
 */
export function forecastWithoutRestart(
  config: ClusterConfig,
  view: DaemonView,
  {plan, afterMs}: Watched,
): Rehearsal | null {
  if (plan.fault.option !== 'kill') return null;
  const fault = {...plan.fault, forMs: null};
  return forecastDrill(config, view, {plan: {...plan, fault}, afterMs});
}

export function forecastDrill(
  config: ClusterConfig,
  view: DaemonView,
  {plan, afterMs}: Watched,
): Rehearsal {
  const faults = timedActions([plan.fault], config.nodes);
  const runMs = plan.forMs + afterMs;
  const rehearsal = rehearse({config, faults, runMs, standing: standingOf(view)});
  // The cluster has measured the fence devices and the starts of the services, whereas the
  // simulation only assumes their speed.
  const {option, id} = plan.fault;
  const services = rehearsal.services.map((one) => {
    const {owner, forecast} = view.services.find(({name}) => name === one.service) ?? {};
    if (forecast === undefined || !one.after.some((node) => node !== owner)) return one;
    const usualMs = forecast.usualMs + forecast.startMs;
    // The services of a paused daemon keep running for a while, so their downtime is shorter.
    if (option === 'pause' && owner === id) return {...one, movedMs: usualMs};
    const isPanic = option === 'panic' && owner === id;
    return {...one, downMs: isPanic ? usualMs : one.downMs + forecast.startMs};
  });
  return {...rehearsal, services};
}
