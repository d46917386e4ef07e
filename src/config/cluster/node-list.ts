/**
 * The nodes of the cluster, from `[cluster]` or OpenHA's nodes file. This node must be one of them.
 */

import {nodesMax} from '../../base/common/limits.ts';
import {quote, type Report} from '../findings/findings.ts';
import {checkMembers, type NamedPlace} from '../read/members.ts';
import {nearest} from '../read/nearest.ts';
import type {NodeLine} from '../read/openha-lines.ts';
import type {Section} from '../section/section.ts';
import type {Place} from '../findings/place.ts';
import type {clusterKeys} from '../options/cluster-keys.ts';

export interface NodeSources {
  readonly cluster: Section<typeof clusterKeys>;
  /** The lines of the nodes file. Null if there is no such file. */
  readonly openha: readonly NodeLine[] | null;
  readonly ownName: string;
}

export function clusterNodes(sources: NodeSources, report: Report): readonly string[] {
  const {cluster, openha} = sources;
  const written = cluster.get('nodes');
  const place = cluster.placeOf('nodes');
  const listed = (written ?? []).map((name): NamedPlace => ({...place, name}));
  const fromCluster = checkMembers(listed, [], report);
  const fromOpenha = checkMembers(openha ?? [], [], report);
  if (written !== null && openha !== null) {
    reportDifference(fromCluster, fromOpenha, {place, report});
  }
  const nodes = written === null ? fromOpenha : fromCluster;
  const where = written === null && openha !== null ? {file: 'nodes', line: 0} : place;
  if (nodes.length === 0 && !cluster.has('nodes')) {
    report('HA_CONF_NO_NODES', where, 'no nodes are configured; list at least two');
  }
  if (nodes.length > nodesMax) {
    const message = `too many nodes: ${nodes.length} (limit: ${nodesMax})`;
    report('HA_CONF_TOO_MANY', where, message);
  }
  if (nodes.length === 1)
    report(
      'HA_CONF_SINGLE_NODE',
      where,
      'the cluster has only one node, so no takeover is possible',
    );
  if (nodes.length > 0) reportStranger(nodes, sources.ownName, {place: where, report});
  return nodes.slice(0, nodesMax);
}

interface Where {
  readonly place: Place;
  readonly report: Report;
}

function reportDifference(
  cluster: readonly string[],
  openha: readonly string[],
  {place, report}: Where,
): void {
  const only = [
    ...cluster.filter((name) => !openha.includes(name)),
    ...openha.filter((name) => !cluster.includes(name)),
  ];
  if (only.length === 0) return;
  const found = `only one of the two files lists ${only.join(' and ')}`;
  const message = `cluster.conf and the file "nodes" list different nodes: ${found}`;
  report('HA_CONF_NODES_DIFFER', place, message);
}

/**
 * Reports that this node is not in the list. Often `uname -n` prints NODE1 or node1.example.com,
 * but the list contains node1.
 */
function reportStranger(nodes: readonly string[], own: string, {place, report}: Where): void {
  if (nodes.includes(own)) return;
  const lower = own.toLowerCase();
  const same = nodes.find(
    (node) =>
      node.toLowerCase() === lower ||
      node.toLowerCase().split('.')[0] === lower ||
      node.toLowerCase() === lower.split('.')[0],
  );
  const meant = same ?? nearest(own, nodes);
  const message = `this node, ${quote(own)}, is not in the list of nodes: ${nodes.join(' ')}`;
  const hint =
    meant === null
      ? `Add ${own} to the list, or start the daemon with --nodename set to a name from the list.`
      : `Replace ${meant} with ${own} in the list, or start the daemon with --nodename ${meant}.`;
  report('HA_CONF_NOT_MEMBER', place, message, hint);
}
