/**
 * Lists the exact commands of a plan on this host. For some resources, the commands depend on the
 * present state of the host.
 */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {askDriver} from '../../failover/io/runner.ts';
import {owes} from '../../failover/run/passive-copy.ts';
import {describePlan} from '../../failover/plan.ts';
import type {ActionPlan, Driver, PlanStep, ResourceProbe} from '../../failover/types.ts';

export interface CallsQuestion {
  readonly config: ServiceConfig;
  /**
   * The result of the last probe for each resource. Empty if there is none, or if the state of the
   * service has changed since the probe.
   */
  readonly seen: readonly ResourceProbe[];
  readonly driverFor: (resource: ResourceConfig) => Driver;
}

export async function linesOfPlan(
  plan: ActionPlan,
  question: CallsQuestion,
): Promise<readonly string[]> {
  const calls = await Promise.all(plan.steps.map((step) => callsOfStep(plan, step, question)));
  const lines = calls.flatMap((each, index) =>
    each.map((line) => `     ${plan.steps[index]!.rid}: ${line}`),
  );
  return [...describePlan(plan), ...lines];
}

async function callsOfStep(
  plan: ActionPlan,
  {rid, action, probeMs, owesStop}: PlanStep,
  {driverFor, config, seen}: CallsQuestion,
): Promise<readonly string[]> {
  const resource = config.resources.find((one) => one.rid === rid);
  if (resource === undefined) return [];
  const rests = action === 'start' ? 'up' : 'down';
  const probe = seen.find((one) => one.rid === rid);
  const isDone = probe?.verifiable === true && probe.state === rests && !resource.neutral;
  if (isDone && (action === 'start' || !(owesStop || owes(plan, probe))))
    return [`# already ${rests}`];
  const driver = driverFor(resource);
  const context = {service: config, epoch: plan.epoch, deadlineMs: probeMs, log: () => undefined};
  const ask = async (signal: AbortSignal): Promise<readonly string[]> =>
    (await driver.foresee?.(resource, action, {...context, signal})) ??
    driver.describe(resource, action);
  return askDriver(ask, probeMs, (fault) => [`# ${fault}`]);
}
