/**
 * Derives the environment and the directories that a server needs from the settings and files of
 * the distribution packages. surroundings.ts uses this to prepare a start.
 */

/** Parses the `NAME = value` lines of Debian's files `environment` and `pg_ctl.conf`. */
export function assignmentsIn(text: string): Readonly<Record<string, string>> {
  const line =
    /^[ \t]*([A-Za-z_]\w*)(?:[ \t]*=[ \t]*|[ \t]+)(?:'((?:[^'\\\n]|\\.|'')*)'|([^\s#']+))/gm;
  return Object.fromEntries(
    [...text.matchAll(line)].map(([, name, quoted = '', plain]) => [
      name!,
      plain ?? quoted.replaceAll(/\\(.)|'(')/g, '$1$2'),
    ]),
  );
}

/**
 * Returns a shell script that exports the variables. It also sets HOME, USER and LOGNAME, as a
 * systemd unit with `User=` would.
 */
export function exportsOf(user: string, variables: Readonly<Record<string, string>>): string {
  const lines = Object.entries({USER: user, LOGNAME: user, ...variables}).map(
    ([name, value]) => `export ${name}='${value.replaceAll("'", String.raw`'\''`)}'`,
  );
  return [`HOME=~${user}; export HOME`, ...lines].join('\n');
}

/**
 * Resolves a socket directory against the data directory, which is the server's working directory.
 * A name that starts with `@` is an abstract socket, and is returned unchanged.
 */
export const placeOf = (folder: string, data: string): string =>
  /^[/@]/.test(folder) ? folder : `${data}/${folder}`;

/** Parses `unix_socket_directories` into a list of resolved locations. */
export function socketsIn(setting: string, data: string): readonly string[] {
  return [...setting.matchAll(/"((?:[^"]|"")*)"|[^,\s][^,]*/g)].map(([plain, quoted]) =>
    placeOf(quoted?.replaceAll('""', '"') ?? plain.trim(), data),
  );
}

/**
 * Returns the directories that must exist before the server starts, with their modes. Relative
 * paths are omitted, because they are inside the data directory and already exist. `common` is
 * /run/postgresql, `statistics` is `stats_temp_directory`, and `pidFile` is `external_pid_file`.
 */
export function foldersOf(
  named: Readonly<Record<'common' | 'statistics' | 'pidFile', string>>,
  sockets: readonly string[],
): readonly (readonly [path: string, mode: number])[] {
  const groupWritable = [named.common, ...sockets, named.pidFile.replace(/[^/]*$/, '')];
  return [
    ...groupWritable.map((path) => [path, 0o2775] as const),
    [named.statistics, 0o750] as const,
  ]
    .filter(([path]) => /^\/./.test(path))
    .map(([path, mode]) => [path.replace(/^\/var\/run\//, '/run/').replace(/\/+$/, ''), mode]);
}
