/** Which nodes get a scheduled copy. */

import type {NodeName} from './ids.ts';

/**
 * Returns the nodes that the node `from` replicates to. `targets` is the value of the key `target`:
 * the word `nodes` selects the main site, and the word `drpnodes` the disaster site.
 *
 * If `from` is itself at the disaster site, `drpnodes` selects the main site too. This way, data
 * that is written at the disaster site flows back to the main site.
 */
export function copyReceivers(
  {nodes, drpnodes}: Readonly<Record<'nodes' | 'drpnodes', readonly NodeName[]>>,
  {targets, from}: {readonly targets: readonly string[]; readonly from: NodeName},
): readonly NodeName[] {
  const toOthers = targets.includes('drpnodes');
  const toMain = targets.includes('nodes') || (toOthers && drpnodes.includes(from));
  const main = nodes.filter((node) => toMain && !drpnodes.includes(node));
  return [...main, ...(toOthers ? drpnodes : [])].filter((node) => node !== from);
}

/** False for a backup: rsync puts the files into another folder than the one that the service uses. */
export function landsInPlace({
  src,
  dst,
}: {
  readonly src: readonly string[];
  readonly dst: string;
}): boolean {
  const folderOf = (path: string): string =>
    path.replace(path.endsWith('/') || path === dst ? /\/+$/ : /\/+[^/]*$/, '');
  return src.every((path) => folderOf(path) === dst.replace(/\/+$/, ''));
}
