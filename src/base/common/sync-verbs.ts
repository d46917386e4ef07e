/**
 * The subcommands of `ha sync`, as in OpenSVC. A subcommand skips any `sync#` resource that does
 * not support it.
 */

export const syncVerbs = [
  'nodes',
  'drp',
  'all',
  'update',
  'full',
  'resync',
  'break',
  'split',
  'quiesce',
  'resume',
  'establish',
  'swap',
  'revert',
  'recover',
  'restore',
  'verify',
] as const;
export type SyncVerb = (typeof syncVerbs)[number];

/**
 * The id of the built-in resource that copies a service's configuration files to the other nodes of
 * the service. Every service that has configuration files of its own gets this resource.
 */
export const filesRid = 'sync#i0';

/**
 * Converts an OpenSVC command such as `syncnodes` or `sync_nodes` to the matching `ha sync`
 * subcommand. Returns null for any other word.
 */
export function gluedSyncVerb(word: string): SyncVerb | null {
  const verb = /^sync_?([a-z]+)$/.exec(word)?.[1] ?? '';
  return syncVerbs.find((one) => one === verb) ?? null;
}
