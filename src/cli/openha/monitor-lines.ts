/**
 * Returns the lines that `hb -s` prints, one for each node and link. They have the same order as in
 * OpenHA's file `monitor`. If there is no such file, the lines are grouped by node.
 */

import {readMonitor} from '../../config/openha/lines.ts';
import type {MonitorLine} from '../../config/openha/lines.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {OpenhaLine} from '../../operator/status/openha.ts';

export function monitorLines(
  config: ClusterConfig,
  monitor: string | undefined,
): readonly OpenhaLine[] {
  const known = config.nodes.flatMap((node) => nodeLines(config, node));
  if (monitor === undefined) return known;
  return readMonitor(monitor, () => undefined).map((line) => {
    const label = labelOf(line);
    const found = known.find((one) => one.node === line.node && one.label === label);
    return found ?? {node: line.node, medium: '', label};
  });
}

function labelOf(line: MonitorLine): string {
  return 'device' in line
    ? `${line.device}:${line.block}`
    : `${line.iface}:${line.address}:${line.port}`;
}

function nodeLines(config: ClusterConfig, node: NodeName): readonly OpenhaLine[] {
  const links = config.links.flatMap((link) => {
    const end = link.ends.get(node);
    const to = end?.sendTo[0];
    if (end === undefined || to === undefined) return [];
    const label = `${end.iface ?? 'any'}:${to.address}:${to.port}`;
    return [{node, medium: link.id, label}];
  });
  const disks = config.disks.flatMap((disk) => {
    const device = disk.device.get(node);
    const block = disk.slotBlock.get(node);
    if (device === undefined || block === undefined) return [];
    return [{node, medium: disk.id, label: `${device}:${block}`}];
  });
  return [...links, ...disks];
}
