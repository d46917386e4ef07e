/**
 * The codes of all errors that are no finding of the configuration. docs/reference/errors.md is
 * made from these tables. Import only their types: the texts are for the manual, and no program
 * loads them.
 */

/** The remedies are those of the messages, in src/heartbeat/io/key-file.ts. */
export const keyErrorMeanings = {
  HA_KEY_MISSING: 'There is no `secret.key`.',
  HA_KEY_UNREADABLE: 'The file can not be read.',
  HA_KEY_KIND: 'It is a link, a directory or a pipe.',
  HA_KEY_MODE: 'Other users can read it.',
  HA_KEY_OWNER: 'Another user can change it, or a folder above it.',
  HA_KEY_FORMAT: 'It does not contain one or two lines with a key id and 64 hexadecimal digits.',
  HA_KEY_WEAK: 'The digits are a pattern, not random.',
};

export const startErrors = {
  HA_DIRECTORY: {
    meaning:
      'A directory of the daemon is missing, belongs to another user, is writable by ' +
      'others, or is a shared one such as `/run`.',
    remedy: 'Type the `chown` or `chmod` from the message, or use a directory below it.',
  },
  HA_ALREADY_RUNNING: {
    meaning: 'Another daemon uses the same state directory.',
    remedy: '`ha daemon stop`, or use other directories with `--state` and `--run`.',
  },
  HA_SOCKET_BUSY: {
    meaning: 'Another daemon answers on the control socket.',
    remedy: '`ha daemon stop`, or use other directories with `--state` and `--run`.',
  },
  HA_BOOT_ID: {
    meaning: 'The kernel does not report a boot id.',
    remedy: 'On Linux mount the proc file system. On FreeBSD check `sysctl kern.boottime`.',
  },
  HA_STATE_FOREIGN: {
    meaning: 'The state directory belongs to another node or cluster (exit code 78).',
    remedy:
      'Use another one with `--state`. On a cloned machine check what runs, then delete ' +
      '`facts.json`.',
  },
  HA_STATE_CORRUPT: {
    meaning:
      '`facts.json` or its log is damaged or missing. The daemon starts with all services ' +
      'frozen.',
    remedy:
      'Check which services run on each node, then `ha unfreeze SVC`. ' +
      '[More](../status.md#every-service-is-frozen-after-a-start)',
  },
  HA_SOCKET_PATH: {
    meaning: 'The path of the control socket is too long.',
    remedy: 'Use a shorter `--run`.',
  },
  HA_SOCKET: {
    meaning: 'The control socket can not be created.',
    remedy: 'The file system of the run directory must support sockets.',
  },
  HA_PEER_PORT: {
    meaning: 'The TCP port for orders from other nodes is in use. The daemon runs without it.',
    remedy: '`ss -ltnp` shows the other program. Or write another `peer_port` on all nodes.',
  },
};

export const storageErrors = {
  HA_STORAGE_FULL: {
    meaning: 'The file system is full, or a quota is used up.',
    remedy: 'Free some space.',
  },
  HA_STORAGE_READ_ONLY: {
    meaning: 'The file system is read-only, often after a disk error.',
    remedy: 'Read the kernel log, repair the disk, remount.',
  },
  HA_STORAGE_NOT_PERMITTED: {
    meaning: 'The user of the daemon may not write there.',
    remedy: '`chown` the directory. Check SELinux or AppArmor.',
  },
  HA_STORAGE_IO: {
    meaning: 'The disk reported an error.',
    remedy: 'Read the kernel log, replace the disk.',
  },
  HA_STORAGE_LATE: {
    meaning: 'A write has not ended for seconds.',
    remedy: 'Check the disk and its load.',
  },
  HA_STORAGE_BEHIND: {
    meaning: 'Too many writes are waiting.',
    remedy: 'Check the disk and its load.',
  },
};

export const requestErrors = {
  HA_DAEMON_UNREACHABLE: {
    meaning: 'No daemon listens on the control socket (exit code 3).',
    remedy: '`systemctl start ha`; [more](../status.md#no-daemon-listens)',
  },
  HA_DAEMON_DENIED: {
    meaning: 'This user may not give orders (exit code 77).',
    remedy: 'Become root, or the user of the daemon.',
  },
  HA_DAEMON_SILENT: {
    meaning: 'The daemon did not answer in time (exit code 3).',
    remedy: '`journalctl -u ha -n 50`',
  },
  HA_DAEMON_GONE: {
    meaning: 'The connection ended before the answer (exit code 3).',
    remedy: 'Type `ha status` again, then read the log.',
  },
  HA_DETACHED: {
    meaning: 'Ctrl-C or `--wait` ended the wait. The order continues (exit code 75).',
    remedy: '`ha status SVC`',
  },
  HA_SYNC_MALFORMED: {
    meaning: 'The received service files are not valid.',
    remedy: 'Use the same version on all nodes.',
  },
  HA_SYNC_UNREADABLE: {
    meaning: 'The service files can not be read, or exceed a limit.',
    remedy: 'Make them readable, and keep within the [limits of files](limits.md).',
  },
  HA_REQUEST_VERSION: {
    meaning: 'Client and daemon have different protocol versions.',
    remedy: 'Restart the daemon after an [upgrade](../upgrade.md).',
  },
  HA_REQUEST_INVALID: {
    meaning: 'A field of the request is missing or wrong.',
    remedy: 'Correct the program. The message names the field.',
  },
  HA_SPAWN: {
    meaning: 'The demo can not start a program.',
    remedy: 'Check the free memory and the limit of processes.',
  },
};

export const applyErrors = {
  HA_APPLY_BUSY: {
    meaning: 'Another `ha apply` is running.',
    remedy: 'Wait for it, look at `ha config diff`, and try again.',
  },
  HA_APPLY_CHANGED: {
    meaning: '`ha apply` would overwrite a file that was changed on that node, or a symbolic link.',
    remedy: '`ha config diff`; copy the change into your file, or add `--force`.',
  },
  HA_APPLY_INVALID: {
    meaning: 'That node would refuse the files.',
    remedy: 'Correct the errors that are listed.',
  },
  HA_APPLY_NOT_IN_FORCE: {
    meaning: 'The change is decided, but that node does not use it yet.',
    remedy: '`ha status` names the node that the change waits for.',
  },
  HA_APPLY_OLD_NODE: {
    meaning: 'That node runs release 0.3 or older.',
    remedy: '[Upgrade it to 0.4](alarms.md#a-node-that-is-too-old) first.',
  },
  HA_APPLY_SILENT: {
    meaning: 'That node does not answer, and is not proved off.',
    remedy: 'Repair the connection. If it is off: `ha confirm-dead NODE --i-have-checked`',
  },
  HA_APPLY_STORAGE: {
    meaning: 'That node can not write the files, or its history.',
    remedy: 'Make room in its configuration and state directories.',
  },
  HA_APPLY_UNSAFE: {
    meaning:
      'The change removes a node that may run services, changes the key while a node is ' +
      'off, or is a rename on some nodes only.',
    remedy: 'The message has the command.',
  },
};

export const planErrors = {
  HA_PLAN_EMPTY: {
    meaning: 'The service has no enabled resource.',
    remedy: 'Add or enable one.',
  },
  HA_PLAN_SELECTION: {
    meaning: '`--rid`, `--tags`, `--subset`, `--upto` or `--downto` matches nothing.',
    remedy: 'The message lists the resources.',
  },
  HA_PLAN_STEPS: {
    meaning: 'The service has too many resources.',
    remedy: 'Split it.',
  },
  HA_PLAN_DEADLINE: {
    meaning: 'A timeout is not between 1 ms and 24 hours.',
    remedy: 'Correct it.',
  },
  HA_PLAN_DUPLICATE: {
    meaning: 'Two resources have the same name.',
    remedy: 'Rename a section.',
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
