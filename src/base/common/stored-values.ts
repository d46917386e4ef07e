/**
 * Environment variables that get their values from secrets and config objects. OpenSVC keeps these
 * values in its key-value store. ha keeps each value in a file on every node: `secrets/OBJECT/KEY`
 * or `configs/OBJECT/KEY` in the configuration directory.
 */

import {shellWord} from './shell-word.ts';

export type Store = 'configs' | 'secrets';

/** One word of `secrets_environment` or `configs_environment`, or a reference in `environment`. */
export interface StoredWord {
  /**
   * The variable's name. Null if `key` is a wildcard pattern. Then one variable is set for each
   * matching key, and is named after that key (see `naming`).
   */
  readonly name: string | null;
  readonly object: string;
  readonly key: string;
  /**
   * A template for the variable names, used if `key` is a pattern. `*` in the template is replaced
   * by the matching key.
   */
  readonly naming?: string;
}

export interface StoredValue extends StoredWord {
  readonly store: Store;
  /** The absolute path of the directory that holds the object's files. */
  readonly folder: string;
  /** The object's OpenSVC path. Only set if the service file gives the object's namespace. */
  readonly path?: string;
  /**
   * Who receives the variable: the program itself, or a container `engine` (docker or podman),
   * which passes it on to the container.
   */
  readonly reader: 'program' | 'engine';
}

/**
 * True for a valid variable name. Dots are allowed, because containers use names such as
 * `discovery.type`.
 */
export const isVariableName = (name: string): boolean => /^[A-Za-z_][\w.-]*$/.test(name);
const isFileName = (name: string): boolean => /^\w[\w.@+-]*$/.test(name);

/** Reads `NAME=OBJECT/KEY`, `OBJECT/KEY` or `OBJECT/PATTERN`. Null if the word has another form. */
export function readStoredWord(word: string): StoredWord | null {
  const [, name, object = '', key = ''] = /^(?:([^=]*)=)?([^/=]*)\/(.*)$/.exec(word) ?? [];
  if (!isFileName(object)) return null;
  if (name === undefined && /[*?]/.test(key)) {
    return /^[\w.*?-]+$/.test(key) ? {name: null, object, key} : null;
  }
  const isValid = isVariableName(name ?? key) && key.split('/').every(isFileName);
  return isValid ? {name: name ?? key, object, key} : null;
}

/** The name of the variable that gets the value of a key. */
export const variableOf = ({name, naming = '*'}: StoredWord, key: string): string =>
  name ?? naming.split('*').join(key);

/**
 * True if the key matches a pattern with `*` and `?`. The match avoids exponential backtracking.
 */
export function fitsPattern(key: string, pattern: string): boolean {
  const [first = '', ...others] = pattern.replaceAll('.', '\\.').replaceAll('?', '.').split('*');
  const last = others.pop();
  // Prevent exponential backtracking. Each piece of the pattern between two `*` is captured in a
  // lookahead and then consumed by a backreference. This acts as an atomic group: the piece matches
  // at its first occurrence, and later occurrences are never tried.
  const middle = others.map((part, at) => `(?=(?<p${at}>.*?${part}))\\k<p${at}>`).join('');
  return new RegExp(`^${first}${middle}${last === undefined ? '' : `.*${last}`}$`).test(key);
}

/** The path of the file that holds a stored value. If `key` is a pattern, so is the path. */
export const storedPath = ({folder, key}: Pick<StoredValue, 'folder' | 'key'>): string =>
  `${folder}/${key}`;

/**
 * Environment variables that neither a stored value nor the key `environment` is allowed to set.
 * Some of them change how a program is loaded, such as `LD_PRELOAD`. The others are set by the
 * daemon or the system.
 */
export const reservedNames =
  /^(?:LD_|HA_|OPENSVC_(?:SVCNAME|SVCPATH|ACTION|RID)$|PATH$|IFS$|BASH_ENV$|ENV$)/;
/**
 * More reserved variables. A stored value must not set them, because they would affect the C
 * library or lxc-attach(1), which runs as root on the host.
 */
const ofWrappers = /^(?:LXC_|GCONV_PATH$|GLIBC_TUNABLES$)/;
/**
 * Variables that docker and podman read as their own settings. A stored value must not set them for
 * a container: they could point docker or podman to another server or storage, where ha could
 * neither probe nor stop the container. `DOCKER_INFLUXDB_*` is allowed, because these variables are
 * meant for the InfluxDB image.
 */
const ofEngines = [
  /^(?:DOCKER_(?!INFLUXDB_)|_?PODMAN_|_?CONTAINERS?_|BUILDAH_|CNI_|NETAVARK_|_?LIBCRUN_|_OCI_)/,
  /^(?:XDG_|DBUS_|SSL_CERT_(?:FILE|DIR)$|LISTEN_(?:PID|FDS|FDNAMES)$|STORAGE_(?:DRIVER|OPTS)$)/,
  /^(?:HOME|TMPDIR|NOTIFY_SOCKET|SSH_AUTH_SOCK|REGISTRY_AUTH_FILE|REGISTRIES_CONFIG_PATH)$/,
  /^GO(?:DEBUG|GC|MAXPROCS|MEMLIMIT|TRACEBACK)$/,
  /^(?:https?|all|no)_proxy$/i,
];

/** Returns an error message if a stored value must not set this variable, otherwise null. */
export function nameFault(name: string, reader: StoredValue['reader']): string | null {
  if (reservedNames.test(name) || ofWrappers.test(name)) return `the variable ${name} is reserved`;
  const isRead = reader === 'engine' && ofEngines.some((pattern) => pattern.test(name));
  return isRead
    ? `the variable ${name} would affect docker or podman itself, not only the container`
    : null;
}

/**
 * Returns the shell command that copies a value from OpenSVC's store into its file. `source` is the
 * object's name in OpenSVC.
 */
export function fillCommand(
  {store, folder, name, key}: Omit<StoredValue, 'reader'>,
  source: string,
): string {
  const path = storedPath({folder, key});
  const parent = shellWord(path.slice(0, path.lastIndexOf('/')));
  const decode = `om ${source} decode --key`;
  const fill =
    name === null
      ? `for k in $(om ${source} keys); do ${decode} $k > ${parent}/$k; done`
      : `${decode} ${key} > ${shellWord(path)}`;
  return `(umask ${store === 'secrets' ? '077' : '022'}; mkdir -p ${parent}; ${fill})`;
}

/** The name of an object in OpenSVC, without its namespace. */
export const objectPath = ({store, object}: Pick<StoredValue, 'store' | 'object'>): string =>
  `${store === 'secrets' ? 'sec' : 'cfg'}/${object}`;
