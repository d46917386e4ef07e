/** Names ha's own replication slots, and checks the names that `physical_slots` lists. */

/**
 * Returns the name of a node's replication slot. Slot names allow only lower-case letters, digits
 * and `_`, so other characters are encoded in hexadecimal. PostgreSQL allows 63 characters.
 */
export function slotOf(node: string): string {
  return `ha_${node.replaceAll(/[^a-z0-9]/g, (one) => `_${one.charCodeAt(0).toString(16)}`)}`.slice(
    0,
    63,
  );
}

/** Returns why a name cannot be listed in `physical_slots`, or null if it can. */
export function slotNameFault(name: string, nodes: readonly string[]): string | null {
  if (!/^[a-z0-9_]{1,63}$/.test(name))
    return 'a slot name consists of at most 63 lower-case letters, digits and underscores';
  if (name === 'pg_conflict_detection') return 'PostgreSQL reserves that name';
  if (name.startsWith('ha__')) return 'ha reserves the names that begin with ha__';
  const node = nodes.find((one) => slotOf(one) === name);
  return node === undefined ? null : `ha uses that slot for the standby on ${node}`;
}
