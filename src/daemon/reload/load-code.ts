/**
 * Loads the code that a configuration needs, before it can go in force: no takeover waits for code.
 *
 * An upgrade can not mix versions here. Each part of a built daemon is named after a hash of its
 * content and of all that it imports, so the file is either the right one or missing.
 */

import {fromText} from '../../config/as-text.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {loadDrivers} from '../../drivers/load.ts';
import {urlCode} from '../../drivers/url/lazy.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {alertCode, diskCode, fenceCode, pingCode, webCode} from '../process/optional-code.ts';
import {upgradeRemedy, type StartFailure} from '../process/start-failure.ts';
import {roundCode} from '../rounds/lazy.ts';
import {hasRoles} from '../../replica/roles.ts';
import {loadCopies} from '../sync/lazy.ts';
import {readItems} from '../../state/inventory.ts';
import {etcdCode} from './witness-code.ts';

/** Resolves to null if all is loaded. `saved` may have resources that no configuration has. */
export async function loadCode(
  configs: readonly ClusterConfig[],
  saved: readonly ServiceFacts[] = [],
): Promise<StartFailure | null> {
  const former = saved.flatMap(formerResources);
  try {
    for (const config of configs) await loadParts(config);
    await loadDrivers(former);
    if (saved.some(({removed}) => removed !== undefined)) await roundCode.load();
  } catch (error) {
    return {exit: exitCodes.failed, lines: [(error as Error).message, ...upgradeRemedy]};
  }
  return null;
}

async function loadParts(config: ClusterConfig): Promise<void> {
  if (config.witness !== null) await etcdCode.load();
  if (config.disks.length > 0) await diskCode.load();
  if (config.fences.length > 0) await fenceCode.load();
  if (config.pings.size > 0) await pingCode.load();
  if ((config.web?.size ?? 0) > 0) await webCode.load();
  if ((config.alerts?.length ?? 0) > 0) await alertCode.load();
  await loadDrivers(config.services.flatMap(({resources}) => resources));
  const checks = config.services.flatMap(({trackChecks = []}) => trackChecks);
  if (checks.some(({checkUrl}) => checkUrl !== undefined)) await urlCode.load();
  if (config.services.some((one) => one.flex !== undefined || hasRoles(one)))
    await roundCode.load();
  await loadCopies(config);
}

/** What may still run, whatever the files say. */
function formerResources(facts: ServiceFacts): ServiceConfig['resources'] {
  const ofServices = [facts.removed, facts.startedAs].flatMap((text) =>
    text === undefined ? [] : (fromText(text) as Pick<ServiceConfig, 'resources'>).resources,
  );
  return [...ofServices, ...(readItems(facts.inventory) ?? []).map(({resource}) => resource)];
}
