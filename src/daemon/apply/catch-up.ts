/**
 * Brings the history of this node up to date without an operator. It takes generations from a node
 * that is ahead, and records a change that reloads on every node have completed.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {someOf} from '../../base/common/plural.ts';
import {filesOf, headOf, isLater, newId, withGeneration, type History} from '../files/history.ts';
import {changesBetween, pathsOf} from '../files/marks.ts';
import type {Member} from './member.ts';
import {ownState, type Heard, type NodeFiles} from '../files/node-state.ts';
import type {Loaded, OwnFiles} from '../files/own-files.ts';
import {isOff, type ApplyPorts} from '../files/ports.ts';
import {fetchOffer} from './source.ts';

export interface Parts {
  readonly ports: ApplyPorts;
  readonly files: OwnFiles;
  readonly member: Member;
}

type States = ReadonlyMap<NodeName, NodeFiles>;

/** Returns the node with the latest generation, if that is later than the one of this node. */
export function nodeAhead({files}: Parts, states: States): NodeName | null {
  let [ahead, latest]: [NodeName | null, NodeFiles['head']] = [null, headOf(files.history)];
  for (const [node, {head}] of states) if (isLater(head, latest)) [ahead, latest] = [node, head];
  return ahead;
}

/** Takes the history of the node that is ahead, if this daemon has loaded its files already. */
export async function adopt(parts: Parts, states: States): Promise<void> {
  const {ports, files} = parts;
  const node = nodeAhead(parts, states);
  const digest = files.loaded?.files.digest;
  if (node === null || states.get(node)!.head!.digest !== digest) return;
  const {history} = await fetchOffer(ports, {node, change: null}, files.history);
  const known = headOf(files.history)?.number ?? Infinity;
  // A new cluster key is not among the files, so it needs an installation.
  const hasKey = history.generations.some(({number, key}) => number > known && key !== undefined);
  if (headOf(history)!.digest === digest && !hasKey) await files.keep(history);
}

/** Records the loaded files as a generation, if all nodes have them in force. */
export async function record({ports, files}: Parts, states: States): Promise<void> {
  const {loaded} = ownState(ports, files, null);
  if (loaded === null || loaded.digest === headOf(files.history)?.digest) return;
  const all = [...states].map(([node, state]) => ({node, ...state.loaded}));
  if (all.some(({digest}) => digest !== loaded.digest)) return;
  const [last] = [{node: ports.node, ...loaded}, ...all].sort((a, b) => b.atMs! - a.atMs!);
  const by = {node: last!.node, by: last!.by!, atMs: last!.atMs!};
  await files.keep(withLoaded(files.history, {...files.loaded!, ...by}, by.node));
}

export function withLoaded(history: History, {files, by, atMs}: Loaded, node: string): History {
  const paths = pathsOf(changesBetween(filesOf(history.generations), files.marks));
  return withGeneration(history, files, {
    kind: 'reload',
    author: by,
    node,
    at: new Date(atMs).toISOString(),
    what:
      history.generations.length === 0 ? 'the files as first found' : `reloaded ${someOf(paths)}`,
    spared: [...files.spared.keys()],
  });
}

/** Returns why this node can not take the generation of another node, or null. */
export async function catchUp(
  parts: Parts,
  heard: ReadonlyMap<NodeName, Heard>,
  mayFetch: boolean,
): Promise<string | null> {
  const {ports, files, member} = parts;
  const states = new Map(
    [...heard].flatMap(([node, one]) => (typeof one === 'string' ? [] : [[node, one] as const])),
  );
  // The node that leads a change brings the others up to date.
  if (member.claim !== null || [...states.values()].some(({change}) => change !== null))
    return null;
  await adopt(parts, states);
  const ahead = nodeAhead(parts, states);
  const head = headOf(files.history);
  if (ahead !== null) {
    const isMissed = states.get(ahead)!.applied > (head?.number ?? 0);
    return isMissed && mayFetch ? fetchFrom(parts, ahead) : null;
  }
  const isWhole = [...ports.peers()].every(([node, state]) => states.has(node) || isOff(state));
  // Of the nodes with the latest generation, the one with the lowest name records the next.
  const isFirst = [...states].every(
    ([node, one]) => one.head?.id !== head?.id || node > ports.node,
  );
  if (isWhole && isFirst) await record(parts, states);
  return null;
}

async function fetchFrom({ports, files, member}: Parts, node: NodeName): Promise<string | null> {
  const offer = await fetchOffer(ports, {node, change: null}, files.history);
  const {author, number} = headOf(offer.history)!;
  const change = newId();
  try {
    const busy = await member.lock({change, node: ports.node, author});
    const staged = await member.stage(change, offer, node);
    const refused = busy ?? (staged.ok ? await member.install(change) : staged.error);
    return refused && `version ${number} was not fetched from ${node}: ${refused.lines[0]}`;
  } finally {
    await member.release(change);
  }
}
