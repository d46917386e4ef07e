/**
 * Finds the senders and receivers of ZFS replication in the service files. Options can have
 * per-node values, so the files are evaluated once for each sender, as that sender would read them.
 */

import type {ClusterConfig} from '../../../config/types.ts';
import {copyReceivers} from '../../../base/common/copy-receivers.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {loadConfiguration} from '../../../cli/config/load-config.ts';
import type {Paths} from '../../../cli/terminal/paths.ts';

export interface CopyPartner {
  readonly node: NodeName;
  /** The datasets at the receiver. */
  readonly datasets: readonly string[];
}

/**
 * Returns the datasets that `sender` sends to each other node. The configuration must have the
 * values that apply on `sender`.
 */
export function receiversOf({services}: ClusterConfig, sender: NodeName): readonly CopyPartner[] {
  const sent = services.flatMap((service) => {
    if (!service.nodes.includes(sender)) return [];
    return service.resources.flatMap((one) => {
      if (one.type !== 'task.zfs' || one.disabled) return [];
      const names = copyReceivers(service, {targets: one.targets, from: sender});
      return names.map((node) => ({node, dataset: one.dst}));
    });
  });
  const nodes = [...new Set(sent.map(({node}) => node))];
  return nodes.map((node) => {
    const datasets = sent.filter((one) => one.node === node).map(({dataset}) => dataset);
    return {node, datasets: [...new Set(datasets)].toSorted()};
  });
}

/** Returns the datasets that each other node sends to `receiver`. */
export async function sendersTo(
  receiver: NodeName,
  {config, paths}: {readonly config: ClusterConfig; readonly paths: Paths},
): Promise<readonly CopyPartner[]> {
  const senders = [...new Set(config.services.flatMap(({nodes}) => nodes))];
  const read = senders.map(async (node): Promise<readonly CopyPartner[]> => {
    if (node === receiver) return [];
    const theirs = await loadConfiguration({...paths, nodeName: node});
    const all = theirs.config === null ? [] : receiversOf(theirs.config, node);
    return all.filter((one) => one.node === receiver).map(({datasets}) => ({node, datasets}));
  });
  return (await Promise.all(read)).flat();
}
