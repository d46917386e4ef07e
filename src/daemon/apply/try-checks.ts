/** Tries each new `check_url` on the node that runs its service: a mistyped one would stop it. */

import {Deadline} from '../../base/os/deadline.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {urlCode} from '../../drivers/url/lazy.ts';
import type {ServiceChange} from '../../operator/control/apply-types.ts';
import type {ApplyPorts} from '../files/ports.ts';

/** The other nodes wait meanwhile. */
const tryMsMax = 3_000;

/** Returns the running services that their new checks would find failed. */
export async function tryNewChecks(
  {node, config, nodeOf}: Pick<ApplyPorts, 'node' | 'config' | 'nodeOf'>,
  after: ClusterConfig,
): Promise<readonly ServiceChange[]> {
  const before = new Map(config().services.map((one) => [one.name, one.resources]));
  const tried = after.services
    .map((service) => ({service, fresh: withNewCheck(before.get(service.name) ?? [], service)}))
    .filter(({service, fresh}) => fresh.length > 0 && nodeOf(service.name) === node)
    .map(async ({service, fresh}): Promise<readonly ServiceChange[]> => {
      const faults = (await Promise.all(fresh.map(faultOf))).filter((fault) => fault !== null);
      if (faults.length === 0) return [];
      const text =
        `the new check fails on ${node} (${faults.join('; ')}). ` +
        'That counts as a failure, so the service may be restarted or stopped';
      return [{service: service.name, change: 'changed', text, isDangerous: true}];
    });
  return (await Promise.all(tried)).flat();
}

/** A new section does not run yet, and an optional one need not. */
function withNewCheck(before: readonly ResourceConfig[], {resources}: ServiceConfig) {
  const checkOf = (one: ResourceConfig) => [one.checkUrl, one.checkSend, one.checkExpect].join();
  return resources.filter((one) => {
    const old = before.find(({rid, disabled}) => rid === one.rid && !disabled);
    const isAsked = one.checkUrl !== undefined && !one.optional && !one.disabled;
    return isAsked && old !== undefined && checkOf(old) !== checkOf(one);
  });
}

async function faultOf(resource: ResourceConfig): Promise<string | null> {
  const deadline = Deadline.in(Math.min(tryMsMax, resource.probeMs));
  const {signal} = new AbortController();
  const {kind, detail} = await urlCode.get().askUrl(resource, {deadline, signal});
  return kind === 'bad' || kind === 'timed-out' ? `${resource.rid}: ${detail}` : null;
}
