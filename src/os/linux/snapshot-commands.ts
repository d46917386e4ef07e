/** Commands of GNU coreutils and util-linux, for copies from snapshots of btrfs and LVM. */

type Argv = readonly string[];

/** Prints what `parseMountInfo` reads, also on another node. */
export const mountInfoCommand: Argv = ['cat', '/proc/self/mountinfo'];

/** Unlike a plain `mv`, this never moves `from` into a folder `to` that exists. */
export const renameCommand = (from: string, to: string): Argv => ['mv', '-T', from, to];

export const bindCommand = (from: string, to: string): Argv => ['mount', '--bind', from, to];

/**
 * Runs the command that follows in a mount namespace of its own. With `slave` propagation, mounts
 * and unmounts on the host reach the namespace, but those in the namespace do not reach the host.
 */
export const withOwnMounts: Argv = ['unshare', '--mount', '--propagation', 'slave'];

/** `query` prints `shared` if an unmount on the host reaches other namespaces. */
export const propagation = {
  query: ['findmnt', '-n', '-o', 'PROPAGATION', '/'],
  remedy: 'mount --make-rshared /',
} as const;
