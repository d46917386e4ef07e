/**
 * Decides whether files may come into force on this node (docs/reference/rules.md). The start of a
 * daemon, a reload, `ha apply` and the agreement of the nodes all ask here.
 *
 * A node ignores those that its files do not list, and would start a second instance of what they
 * run. So a node leaves the cluster or a service only with a proof, or by its own word.
 */

import {renamesBetween} from '../../config/service/renames.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isUnmet} from '../../ownership/skew.ts';
import {isAlive} from '../../state/peer.ts';
import type {DurableFacts} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';
import {topologyBarrier} from '../clones/topology.ts';
import {takenName} from '../service/renamed.ts';
import {mayBeDropped} from './agreement.ts';

/** What a daemon knows before its engine exists. */
export interface Starting {
  /** The configuration that was last in force on this node. */
  readonly config: ClusterConfig;
  readonly saved: DurableFacts;
  readonly bootId: string;
}

/**
 * - `use`: the files change nothing that must agree on all nodes.
 * - `propose`: the old configuration stays in force until the nodes agree. The agreement asks again
 *   before it decides, so a daemon that starts may propose what it can not prove yet.
 * - `try`: only at a start. Nothing runs here, and the old links and disks may be gone. The daemon
 *   uses the files, and goes back if the other nodes use the old ones.
 * - `refuse`: `lines` has the cause and what to type.
 */
export type Admission =
  | {readonly way: 'use' | 'propose' | 'try'}
  | {readonly way: 'refuse'; readonly lines: readonly [string, string]};

export function admit(files: ClusterConfig, known: Engine | Starting): Admission {
  const isSame = files.digest === known.config.digest;
  if ('saved' in known) {
    // The digest is saved first, so the last daemon may have ended before it had saved the files.
    if (isSame || files.digest === known.saved.node.configDigest) return {way: 'use'};
    return {way: mayRunHere(known) || dropsMetNode(files, known) ? 'propose' : 'try'};
  }
  const lines =
    unprovenNode(files, known) ?? topologyBarrier(known, files) ?? takenName(known, files);
  return lines === null ? {way: isSame ? 'use' : 'propose'} : {way: 'refuse', lines};
}

/** The other nodes judge such a service by the old configuration. */
function mayRunHere({saved, bootId}: Starting): boolean {
  return [...saved.services.values()].some(
    (one) => one.bootId === bootId && (one.lastAction === 'started' || one.underWay !== null),
  );
}

/** Nothing that is saved proves that a node runs nothing now. */
function dropsMetNode(files: ClusterConfig, {config, saved}: Starting): boolean {
  const isMet = (name: NodeName): boolean =>
    saved.node.peers.some(({node}) => node === name) ||
    [...saved.services.values()].some(({holder}) => holder === name);
  return [...droppedNodes(config, files)].some(isMet);
}

/** The nodes that leave the cluster, or a service. A removed service may come back renamed. */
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

/** A node that only leaves a service takes part in the agreement, and says there what it runs. */
function unprovenNode(files: ClusterConfig, engine: Engine): readonly [string, string] | null {
  for (const peer of engine.peers.values()) {
    const {name, state} = peer;
    if (files.nodes.includes(name) || mayBeDropped(engine, peer, files)) continue;
    if (isUnmet(engine, peer) && engine.services.every(({holders}) => holders.last !== name))
      continue;
    const line =
      `the new configuration removes ${name} (${state}) from the cluster, but ${name} may ` +
      'still run services';
    const way = `If it is off, type: ha confirm-dead ${name} --i-have-checked`;
    return [line, isAlive(peer) ? `First type on ${name}: ha daemon stop` : way];
  }
  return null;
}
