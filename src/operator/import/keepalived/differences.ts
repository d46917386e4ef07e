/**
 * Reports settings that differ between nodes. A keepalived.conf can have lines for a single node,
 * such as `@node2 interval 5`. The importer takes most values from the local node's lines, so it
 * warns about each line that differs on another node.
 */

import type {Statement} from './blocks.ts';
import {notifyWords} from './notifies.ts';
import {ownView, type KeepalivedSource} from './view.ts';
import {needless} from './words.ts';

/** Keywords that are imported separately for each node, so a difference needs no warning. */
const forEachNode = [
  'state',
  'priority',
  'interface',
  'default_interface',
  'unicast_src_ip',
  'mcast_src_ip',
  'unicast_peer',
  'script',
  'nopreempt',
  'preempt',
  'preempt_delay',
  ...notifyWords,
];

export function nameDifferences(source: KeepalivedSource): void {
  const own = ownView(source);
  const ownTree = treeOf(own.statements);
  for (const {node, statements} of source.views) {
    for (const one of onlyIn(statements, ownTree)) {
      const text =
        `this line applies to ${node} but not to ${own.node}. It was not imported, so all nodes ` +
        `get the values of ${own.node}`;
      source.notes.missing(
        one,
        `${text}. To give ${node} its own value, add "KEY@${node} = VALUE" to the imported file`,
      );
    }
    // Warn about lines that apply to the local node but not to `node`, because the imported setting
    // will apply to both. A whole vrrp_instance that `node` lacks needs no warning: the importer
    // simply leaves `node` out of that service's node list.
    const lacking = onlyIn(own.statements, treeOf(statements)).filter(
      ({words}) => words[0] !== 'vrrp_instance',
    );
    for (const one of lacking) {
      source.notes.missing(
        one,
        `keepalived skips this line on ${node}, but the imported setting applies to all nodes`,
      );
    }
  }
}

const textOf = ({words}: Statement): string => words.join(' ');

/**
 * Nested statements as a lookup tree. Maps the text of a statement to the statements in its block.
 */
type Tree = Map<string, Tree>;

function treeOf(statements: readonly Statement[], tree: Tree = new Map()): Tree {
  for (const one of statements)
    tree.set(textOf(one), treeOf(one.body ?? [], tree.get(textOf(one))));
  return tree;
}

/** Returns the statements that are missing from `other`. Nested blocks are compared too. */
function onlyIn(statements: readonly Statement[], other: Tree): readonly Statement[] {
  return statements.flatMap((one) => {
    const word = one.words[0] ?? '';
    if (forEachNode.includes(word) || needless.has(word)) return [];
    const same = other.get(textOf(one));
    return same === undefined ? [one] : onlyIn(one.body ?? [], same);
  });
}
