/**
 * Finds the entry that applies to a node: `key@node`, `key@nodes`, `key@drpnodes`,
 * `key@encapnodes`, `key@flex_primary`, `key@drp_flex_primary` or `key`. If several of them match
 * the node, the first one in this order applies.
 */

import type {IniEntry} from '../read/ini.ts';

/** The lists of nodes that can be used as a scope. */
export interface Members {
  readonly nodes: readonly string[];
  /** Nodes of the disaster recovery site. They never take over automatically. */
  readonly drpnodes: readonly string[];
  /** Containers and virtual machines of the service, if they act as nodes of their own. */
  readonly encapnodes: readonly string[];
  readonly flexPrimary: string | null;
  readonly drpFlexPrimary: string | null;
}

export const nobody: Members = {
  nodes: [],
  drpnodes: [],
  encapnodes: [],
  flexPrimary: null,
  drpFlexPrimary: null,
};

/** Words after `@` that are not names of nodes. */
export const scopeWords: readonly string[] = [
  'nodes',
  'drpnodes',
  'encapnodes',
  'flex_primary',
  'drp_flex_primary',
];

/**
 * True if no node belongs to this scope, for example `drpnodes` in a service without such nodes.
 * The scope must be one of `scopeWords`.
 */
export function isEmptyScope(scope: string, members: Members): boolean {
  if (scope === 'drp_flex_primary') return members.drpFlexPrimary === null;
  if (scope === 'flex_primary') return members.flexPrimary === null;
  return members[scope as 'nodes' | 'drpnodes' | 'encapnodes'].length === 0;
}

/**
 * Returns the scopes that match a node, in lower case: the words that may follow `@` in a key, such
 * as the node's name or `nodes`. `node` is null when reading a key that must be the same on all
 * nodes. The list is then empty, so only the entry without `@` applies.
 */
export function scopesOn(node: string | null, members: Members): readonly string[] {
  if (node === null) return [];
  const own = node.toLowerCase();
  const has = (list: readonly string[]): boolean => list.some((name) => name.toLowerCase() === own);
  const is = (name: string | null): boolean => name !== null && has([name]);
  return [
    own,
    ...(has(members.nodes) ? ['nodes'] : []),
    ...(has(members.drpnodes) ? ['drpnodes'] : []),
    ...(has(members.encapnodes) ? ['encapnodes'] : []),
    ...(is(members.flexPrimary) ? ['flex_primary'] : []),
    ...(is(members.drpFlexPrimary) ? ['drp_flex_primary'] : []),
  ];
}

/**
 * Picks the entry that applies from all entries of one key: the one with the first matching scope,
 * else the one without a scope.
 */
export function inForce<Entry extends Pick<IniEntry, 'scope'>>(
  entries: readonly Entry[],
  scopes: readonly string[],
): Entry | undefined {
  for (const scope of scopes) {
    const found = entries.find((entry) => entry.scope?.toLowerCase() === scope);
    if (found !== undefined) return found;
  }
  return entries.find((entry) => entry.scope === null);
}
