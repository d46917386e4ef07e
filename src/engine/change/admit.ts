/**
 * Decides whether this node may apply a set of configuration files (docs/reference/rules.md). The
 * start of the daemon, a reload, `ha apply` and the agreement protocol all use this one decision.
 *
 * The main danger is the removal of a node. A node ignores machines that its configuration does not
 * list, and would start a second instance of whatever they run. A node may therefore leave the
 * cluster or a service only if it is proved to be off, or has itself reported that it runs nothing.
 */

import {renamesBetween} from '../../config/service/renames.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isUnmet} from '../../ownership/skew.ts';
import {isAlive} from '../../state/peer.ts';
import type {DurableFacts} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';
import {topologyBarrier} from '../clones/topology.ts';
import {findNameConflict} from '../service/renamed.ts';
import {mayRemoveNode} from './agreement.ts';

/** What a starting daemon knows before its engine exists. */
export interface Starting {
  /** The configuration that was last active on this node. */
  readonly config: ClusterConfig;
  readonly saved: DurableFacts;
  readonly bootId: string;
}

/**
 * How the new files may be applied:
 * - `use`: They change nothing on which the nodes must agree, so they are applied at once.
 * - `propose`: The old configuration stays active until all nodes agree. The agreement protocol
 *   repeats this check before it decides, so a starting daemon may propose a change that it cannot
 *   yet prove to be safe.
 * - `try`: Only for a starting daemon. No service runs here, and the old links and disks may no
 *   longer exist. The daemon uses the new files, and reverts if the other nodes still use the old
 *   ones.
 * - `refuse`: `lines` holds the reason and the command that resolves it.
 */
export type Admission =
  | {readonly way: 'use' | 'propose' | 'try'}
  | {readonly way: 'refuse'; readonly lines: readonly [string, string]};

/**
 * Decides how the configuration `files` may be applied. `known` is the running engine at a reload,
 * or the saved state when the daemon starts.
 */
export function admit(files: ClusterConfig, known: Engine | Starting): Admission {
  const isSame = files.digest === known.config.digest;
  if ('saved' in known) {
    // The digest is saved before the files, so the last daemon may have exited between the two.
    if (isSame || files.digest === known.saved.node.configDigest) return {way: 'use'};
    return {way: mayRunHere(known) || dropsMetNode(files, known) ? 'propose' : 'try'};
  }
  // Refuse files that remove a node that may still run services, that allow only one instance of a
  // service that may now run on several nodes, or that give a service a name that is not free here.
  const lines =
    unprovenNode(files, known) ?? topologyBarrier(known, files) ?? findNameConflict(known, files);
  return lines === null ? {way: isSame ? 'use' : 'propose'} : {way: 'refuse', lines};
}

/**
 * Returns true if a service may still be running on this node since before the daemon's restart.
 * The other nodes judge such a service by the old configuration.
 */
function mayRunHere({saved, bootId}: Starting): boolean {
  return [...saved.services.values()].some(
    (one) => one.bootId === bootId && (one.lastAction === 'started' || one.underWay !== null),
  );
}

/**
 * Returns true if the files remove a node that this node has had contact with. The saved state
 * cannot prove that such a node runs nothing now.
 */
function dropsMetNode(files: ClusterConfig, {config, saved}: Starting): boolean {
  const isMet = (name: NodeName): boolean =>
    saved.node.peers.some(({node}) => node === name) ||
    [...saved.services.values()].some(({holder}) => holder === name);
  return [...droppedNodes(config, files)].some(isMet);
}

/**
 * Returns the nodes that leave the cluster or any service. A service that seems to be removed may
 * really have been renamed, so it is compared with every added service.
 */
function droppedNodes(before: ClusterConfig, after: ClusterConfig): ReadonlySet<NodeName> {
  const names = new Map(renamesBetween(before, after).map(({from, to}) => [from, to]));
  const lists = new Map(after.services.map(({name, nodes}) => [name, nodes]));
  const known = new Set(before.services.map(({name}) => name));
  const added = after.services.filter(({name}) => !known.has(name)).map(({nodes}) => nodes);
  const ofServices = before.services.flatMap(({name, nodes}) => {
    const list = lists.get(names.get(name) ?? name);
    const successors = list === undefined ? added : [list];
    return nodes.filter((node) => successors.some((successor) => !successor.includes(node)));
  });
  return new Set([...before.nodes.filter((node) => !after.nodes.includes(node)), ...ofServices]);
}

/**
 * Returns an error and a hint if the files remove a node from the cluster that may still run
 * services. A node that only leaves a service needs no such check, because it takes part in the
 * agreement and reports what it runs.
 */
function unprovenNode(files: ClusterConfig, engine: Engine): readonly [string, string] | null {
  for (const peer of engine.peers.values()) {
    const {name, state} = peer;
    if (files.nodes.includes(name) || mayRemoveNode(engine, peer, files)) continue;
    // A node that has never been seen, and is not known to have run any service, may be removed.
    if (isUnmet(engine, peer) && engine.services.every(({holders}) => holders.last !== name))
      continue;
    const line =
      `the new configuration removes ${name} (${state}) from the cluster, but ${name} may ` +
      'still run services';
    const way = `If it is off, run: ha confirm-dead ${name} --i-have-checked`;
    return [line, isAlive(peer) ? `First run on ${name}: ha daemon stop` : way];
  }
  return null;
}
