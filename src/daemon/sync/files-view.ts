/**
 * Builds the status line of `sync#i0`, the built-in resource that stands for a service's
 * configuration files. It shows whether the other nodes have the same files, in OpenSVC's wording.
 */

import {rootNames} from '../../config/edit/bundle.ts';
import type {ServiceConfig} from '../../config/types.ts';
import type {CopyView} from '../../base/common/copy-view.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {filesRid} from '../../base/common/sync-verbs.ts';
import {membersOf} from './ports.ts';

export interface FilesQuestion {
  readonly service: ServiceConfig;
  readonly node: NodeName;
  /** True if the service runs on this node. */
  readonly isUp: boolean;
  /** Returns the peer that runs the service, or null if no peer runs it. */
  readonly findOwner: () => NodeName | null;
  /**
   * The names in the configuration directory under which each node has other files than this one.
   * A node whose files are not known has no entry.
   */
  readonly differing: ReadonlyMap<NodeName, ReadonlySet<string>>;
}

const label = 'rsync svc config to drpnodes, nodes';

/**
 * Returns the status row of `sync#i0`. Returns no row if the service has no configuration file of
 * its own (an OpenHA service, for example), or if there is no other node to send the file to.
 */
export function filesView(question: FilesQuestion): readonly CopyView[] {
  const {service, node} = question;
  const {filesCopy} = service;
  const others = membersOf(service).filter((name) => name !== node);
  if (filesCopy === null || others.length === 0) return [];
  const {disabled, optional} = filesCopy;
  const row = {service: service.name, rid: filesRid, label, disabled, optional};
  return [{...row, ...(disabled ? {state: 'n/a', logs: ['disabled']} : judged(question, others))}];
}

/**
 * Determines the state of `sync#i0`. The active node compares its files with those of all other
 * nodes. A passive node compares its files with those of the active node, or with those of all
 * other nodes if the service runs nowhere.
 */
function judged(
  {service, isUp, findOwner, differing}: FilesQuestion,
  others: readonly NodeName[],
): Pick<CopyView, 'state' | 'logs'> {
  // This code runs for every service, so look up the active node only if it makes a difference.
  const owner = isUp || others.length === 1 ? null : findOwner();
  const isPassive = owner !== null && others.includes(owner);
  const compared = isPassive ? [owner] : others;
  const differs = (name: NodeName): boolean =>
    rootNames(service.name).some((root) => differing.get(name)?.has(root));
  const behind = compared.filter(differs);
  if (behind.length > 0) {
    if (!isUp) return {state: 'warn', logs: ['passive node needs update']};
    return {state: 'down', logs: [`${behind.join(', ')} need update`]};
  }
  const unknown = compared.filter((name) => !differing.has(name));
  if (unknown.length === 0) return {state: 'up', logs: []};
  return {state: 'n/a', logs: unknown.map((name) => `${name}: its files are not known`)};
}
