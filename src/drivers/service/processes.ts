/** Lists the processes of a service on this node, from the kill targets of its resources. */

import type {ProcessView, ServiceProcesses} from '../../base/common/process-view.ts';
import type {ProcessFacts} from '../../base/os/parts/processes.ts';
import {system} from '../../base/os/system.ts';
import type {Driver, DriverContext, DriverHost, ResourceConfig, ServiceConfig} from '../kit.ts';
import {findTracking} from '../../base/host/cgroup-place.ts';
import {findProcesses} from '../../base/host/find-processes.ts';

const listedMax = 100;
const killTargetMsMax = 1_000;

export async function serviceProcesses(
  {node, groups}: DriverHost,
  driverFor: (resource: ResourceConfig) => Driver,
  service: ServiceConfig,
): Promise<ServiceProcesses> {
  const limits = {deadlineMs: killTargetMsMax, signal: AbortSignal.timeout(killTargetMsMax)};
  const context: DriverContext = {service, epoch: 0, log: () => undefined, ...limits};
  const faults: string[] = [];
  const of = async (resource: ResourceConfig) => {
    const killTarget = await driverFor(resource).killTarget?.(resource, context);
    // A resource that keeps its leftovers has no kill target, but it has its groups.
    const own = resource.leftovers === 'keep' ? groups?.setsOf({resource, context}) : undefined;
    const found = await findProcesses(own ?? killTarget?.processes ?? []);
    if (!found.ok) faults.push(`${resource.rid}: ${found.error}`);
    return found.ok ? found.value.map((one) => ({rid: resource.rid, one})) : [];
  };
  // A primary has the processes of its instance.
  const owners = service.resources.filter((one) => !one.disabled && one.part !== 'primary');
  const all = (await Promise.all(owners.map(of))).flat();
  const list: ProcessView[] = [];
  for (const {rid, one} of all.slice(0, listedMax)) list.push(await viewOf(rid, one));
  const tracking = findTracking();
  const lack = tracking.way === 'marks' ? {noCgroups: tracking.detail} : {};
  return {node, count: all.length, list, faults, ...lack};
}

async function viewOf(
  rid: string,
  {pid, name, started, cpuMs}: ProcessFacts,
): Promise<ProcessView> {
  const isRead = started > 0;
  return {
    rid,
    pid,
    name,
    cpuMs: isRead ? cpuMs : null,
    memoryBytes: await system.processes.memoryOf(pid),
  };
}
