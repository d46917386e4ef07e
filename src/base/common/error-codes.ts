/**
 * The codes of all errors that are no finding of the configuration. docs/reference/errors.md is
 * made from these tables. Import only their types: the texts are for the manual, and no program
 * loads them.
 */

/** The remedies are those of the messages, in src/base/host/key-file.ts. */
export const keyErrorMeanings = {
  HA_KEY_MISSING: 'There is no `secret.key`.',
  HA_KEY_UNREADABLE: 'The file cannot be read.',
  HA_KEY_KIND: 'The file is a symbolic link, a directory or a pipe.',
  HA_KEY_MODE: 'Other users can read the file.',
  HA_KEY_OWNER: 'Another user can change the file or one of its parent directories.',
  HA_KEY_FORMAT:
    'The file does not consist of one or two lines with a key ID and 64 hexadecimal digits.',
  HA_KEY_WEAK: 'The digits of the key follow a pattern instead of being random.',
};

export const startErrors = {
  HA_DIRECTORY: {
    meaning:
      "One of the daemon's directories is missing, belongs to another user, is writable by " +
      'others, or is a shared directory such as `/run`.',
    remedy:
      'Run the `chown` or `chmod` command that the message shows. Instead of a shared ' +
      'directory, use a subdirectory of it.',
  },
  HA_ALREADY_RUNNING: {
    meaning: 'Another daemon is using the same state directory.',
    remedy:
      'Stop that daemon with `ha daemon stop`, or choose other directories with `--state` ' +
      'and `--run`.',
  },
  HA_SOCKET_BUSY: {
    meaning: 'Another daemon is listening on the control socket.',
    remedy:
      'Stop that daemon with `ha daemon stop`, or choose other directories with `--state` ' +
      'and `--run`.',
  },
  HA_BOOT_ID: {
    meaning: 'The kernel does not report a boot ID.',
    remedy: 'On Linux, mount the proc file system. On FreeBSD, check `sysctl kern.boottime`.',
  },
  HA_STATE_FOREIGN: {
    meaning: 'The state directory belongs to another node or cluster (exit code 78).',
    remedy:
      'Choose another directory with `--state`. On a cloned machine, check which services ' +
      'are running, and then delete `facts.json`.',
  },
  HA_STATE_CORRUPT: {
    meaning:
      '`facts.json` or its log is damaged or missing. The daemon starts with all services ' +
      'frozen. If the damaged file is `writers.json` of release 0.3, the daemon does not start.',
    remedy:
      'Check which services run on each node, and then run `ha unfreeze SVC`. See [the full ' +
      'procedure](../status.md#every-service-is-frozen-after-a-start).',
  },
  HA_SOCKET_PATH: {
    meaning: 'The path of the control socket is too long.',
    remedy: 'Choose a shorter path with `--run`.',
  },
  HA_SOCKET: {
    meaning: 'The control socket cannot be created.',
    remedy: 'Put the run directory on a file system that supports sockets.',
  },
  HA_PEER_PORT: {
    meaning:
      'The TCP port for commands from other nodes is already in use. The daemon runs without ' +
      'it.',
    remedy:
      'Find the program that uses the port with `ss -ltnp`, or set a different `peer_port` ' +
      'on all nodes.',
  },
};

export const storageErrors = {
  HA_STORAGE_FULL: {
    meaning: 'The file system is full, or a quota is exhausted.',
    remedy: 'Free some space.',
  },
  HA_STORAGE_READ_ONLY: {
    meaning: 'The file system is read-only, often after a disk error.',
    remedy: 'Read the kernel log, repair the disk, and remount the file system.',
  },
  HA_STORAGE_NOT_PERMITTED: {
    meaning: "The daemon's user is not allowed to write to the directory.",
    remedy: "Correct the directory's owner with `chown`, and check SELinux or AppArmor.",
  },
  HA_STORAGE_IO: {
    meaning: 'The disk reported an I/O error.',
    remedy: 'Read the kernel log, and replace the disk.',
  },
  HA_STORAGE_LATE: {
    meaning: 'A write has been pending for several seconds.',
    remedy: 'Check the disk and its load.',
  },
  HA_STORAGE_BEHIND: {
    meaning: 'Too many writes are queued.',
    remedy: 'Check the disk and its load.',
  },
};

export const requestErrors = {
  HA_DAEMON_UNREACHABLE: {
    meaning: 'No daemon is listening on the control socket (exit code 3).',
    remedy: 'Run `systemctl start ha`, or see [troubleshooting](../status.md#no-daemon-listens).',
  },
  HA_DAEMON_DENIED: {
    meaning: 'This user is not allowed to send commands to the daemon (exit code 77).',
    remedy: "Run the command as root or as the daemon's user.",
  },
  HA_DAEMON_SILENT: {
    meaning: 'The daemon did not respond in time (exit code 3).',
    remedy: 'Read the log with `journalctl -u ha -n 50`.',
  },
  HA_DAEMON_GONE: {
    meaning: 'The connection was closed before the daemon responded (exit code 3).',
    remedy: 'Run `ha status` again, and then read the log.',
  },
  HA_DETACHED: {
    meaning:
      'Ctrl-C or the `--wait` limit ended the wait, but the operation continues (exit code ' +
      '75).',
    remedy: 'Follow its progress with `ha status SVC`.',
  },
  HA_SYNC_UNREADABLE: {
    meaning: 'The service files cannot be read, or they exceed a limit.',
    remedy: 'Make the files readable, and keep them within the [limits](limits.md).',
  },
  HA_REQUEST_VERSION: {
    meaning: 'The client and the daemon use different protocol versions.',
    remedy: 'Restart the daemon after an [upgrade](../upgrade.md).',
  },
  HA_REQUEST_INVALID: {
    meaning: 'A field of the request is missing or invalid.',
    remedy: 'Fix the client program. The message names the field.',
  },
  HA_SPAWN: {
    meaning: 'The demo cannot start a program.',
    remedy: 'Check the free memory and the limit on the number of processes.',
  },
};

export const applyErrors = {
  HA_APPLY_BUSY: {
    meaning: 'Another `ha apply` is running.',
    remedy: 'Wait until it has finished, check `ha config diff`, and try again.',
  },
  HA_APPLY_CHANGED: {
    meaning: '`ha apply` would overwrite a symbolic link, or a file that was edited on that node.',
    remedy:
      'Review the change with `ha config diff`. Then merge it into your file, or add ' +
      '`--force` to overwrite it.',
  },
  HA_APPLY_INVALID: {
    meaning: 'That node would reject the new files.',
    remedy: 'Correct the errors that are listed.',
  },
  HA_APPLY_NOT_IN_FORCE: {
    meaning: 'The change is committed, but it is not yet active on that node.',
    remedy: 'Run `ha status`, which names the node that the change is waiting for.',
  },
  HA_APPLY_OLD_NODE: {
    meaning: 'That node runs release 0.5 or older.',
    remedy: '[Upgrade it to 0.6](alarms.md#a-node-that-is-too-old) first.',
  },
  HA_APPLY_SILENT: {
    meaning: 'That node is unreachable, and is not known to be powered off.',
    remedy:
      'Repair the connection. If the node is powered off, run `ha confirm-dead NODE ' +
      '--i-have-checked`.',
  },
  HA_APPLY_STORAGE: {
    meaning: 'That node cannot write the files or its configuration history.',
    remedy: 'Free some space in its configuration and state directories.',
  },
  HA_APPLY_UNSAFE: {
    meaning:
      'The change removes a node that may be running services, changes the cluster key while ' +
      'a node is off, or renames a service on only some of the nodes.',
    remedy: 'Run the command that the message shows.',
  },
};

export const planErrors = {
  HA_PLAN_EMPTY: {
    meaning: 'The service has no enabled resource.',
    remedy: 'Add or enable a resource.',
  },
  HA_PLAN_SELECTION: {
    meaning: '`--rid`, `--tags`, `--subset`, `--upto` or `--downto` matches no resource.',
    remedy: 'Select from the resources that the message lists.',
  },
  HA_PLAN_STEPS: {
    meaning: 'The service has too many resources.',
    remedy: 'Split it into several services.',
  },
  HA_PLAN_DEADLINE: {
    meaning: 'A timeout is not between 1 ms and 24 hours.',
    remedy: 'Correct the timeout.',
  },
  HA_PLAN_DUPLICATE: {
    meaning: 'Two resources have the same name.',
    remedy: 'Rename one of the sections.',
  },
};

export type KeyErrorCode = keyof typeof keyErrorMeanings;
export type ApplyCode = keyof typeof applyErrors;

/** The type of `code` in an error. So the compiler refuses a code that the manual lacks. */
export type ErrorCode =
  | KeyErrorCode
  | ApplyCode
  | keyof typeof startErrors
  | keyof typeof storageErrors
  | keyof typeof requestErrors
  | keyof typeof planErrors
  | `HA_CONF_${string}`;
