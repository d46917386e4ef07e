/** How the operator brings edited files into force, and what is left to do afterwards. */

import type {NodeName} from '../../base/common/ids.ts';
import {view} from '../../engine/index.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {isStoppedEverywhere} from '../../operator/status/model.ts';
import {problemsOf} from '../../operator/status/problems.ts';
import {isAlive} from '../../state/peer.ts';
import type {Action} from './actions.ts';
import type {Files} from './files.ts';
import type {SimNode} from './node.ts';

/** Imitates `ha apply`, in one instant. Returns false if it is refused. */
export function applyFrom(lead: SimNode, nodes: ReadonlyMap<NodeName, SimNode>): boolean {
  const {daemon, files} = lead;
  if (daemon === null) return false;
  const peers = [...daemon.engine.peers.values()].filter(({name}) =>
    files.config.nodes.includes(name),
  );
  if (peers.some(({state}) => state === 'silent')) return false;
  const asked = [...peers.filter(isAlive).map(({name}) => nodes.get(name)!), lead];
  if (asked.some((one) => one.daemon === null || one.refusal(files) !== null)) return false;
  for (const one of asked) one.install(files);
  return true;
}

/** In this order: a frozen service does not restart, and a start may need another stop first. */
const verbs = ['unfreeze', 'restart', 'stop', 'switch', 'confirm-dead', 'start'];
const commands = verbs.map(
  (verb) =>
    new RegExp(`\\bha (${verb} \\w[\\w-]*(?: --rid \\S+)?)(?: --node (\\w+))?( --force)?`, 'g'),
);

/** What is left to do on nodes that are to have these files, and whose daemons run. */
export function stepsLeft(nodes: readonly SimNode[], files: Files): readonly Action[] {
  const behind = nodes.find((node) => node.loaded.config !== files.config && !node.refusal(files));
  if (behind !== undefined) return [{verb: 'reload', node: behind.name}];
  const said = nodes.map((node) => ({name: node.name, text: adviceOf(node, files).join(' ')}));
  return commands.flatMap((pattern) =>
    said.flatMap(({name, text}) =>
      [...text.matchAll(pattern)].map(([, words = '', node = name, force = '']): Action => {
        const isForAll = /^(?:stop|unfreeze|confirm-dead) \S+$/.test(words);
        return {verb: isForAll ? 'ha-all' : 'ha', node, command: `${words}${force}`};
      }),
    ),
  );
}

function adviceOf(node: SimNode, files: Files): readonly string[] {
  const daemon = node.daemon!;
  const seen = view(daemon.engine, daemon.nowMs()) as DaemonView;
  // The command `ha start` begins by lifting the order to stop. The engine's `start` does not.
  const lifts = new Map(
    seen.services
      .filter(isStoppedEverywhere)
      .map(({name}) => [`ha start ${name}`, `ha unfreeze ${name}`]),
  );
  const advised = problemsOf(seen).flatMap((one) => one.commands);
  return [...(node.refusal(files) ?? []), ...advised.map((one) => lifts.get(one) ?? one)];
}
