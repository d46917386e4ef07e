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

/**
 * A shell function that makes sure that rsync reads the snapshot and not live data. It fails if the
 * source path $1 is not on the snapshot that is mounted at $2. This happens if the running service
 * has replaced a source folder, or a symbolic link that leads to the folder. The check runs before
 * and after the transfer.
 */
export const checkFunction =
  'check() { [ "$(stat -L -c %d "$1" 2>&1)" = "$(stat -c %d "$2")" ] || ' +
  '{ echo "$1 was replaced, and is not in the snapshot" >&2; exit 1; }; }';
