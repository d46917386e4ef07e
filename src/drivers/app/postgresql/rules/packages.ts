/** What the files and settings of the packages ask of a start. */

/** The lines `NAME = value` of Debian's `environment` and `pg_ctl.conf`. */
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

/** A script for sh. A unit with `User=` sets the first three too. */
export function exportsOf(user: string, variables: Readonly<Record<string, string>>): string {
  const lines = Object.entries({USER: user, LOGNAME: user, ...variables}).map(
    ([name, value]) => `export ${name}='${value.replaceAll("'", String.raw`'\''`)}'`,
  );
  return [`HOME=~${user}; export HOME`, ...lines].join('\n');
}

/** The server works in its data directory. A name with `@` is that of an abstract socket. */
export const placeOf = (folder: string, data: string): string =>
  /^[/@]/.test(folder) ? folder : `${data}/${folder}`;

/** The places that `unix_socket_directories` names. */
export function socketsIn(setting: string, data: string): readonly string[] {
  return [...setting.matchAll(/"((?:[^"]|"")*)"|[^,\s][^,]*/g)].map(([plain, quoted]) =>
    placeOf(quoted?.replaceAll('""', '"') ?? plain.trim(), data),
  );
}

/** The folders that the server expects, with their modes. Its own in the data directory exist. */
export function foldersOf(
  named: Readonly<Record<'common' | 'statistics' | 'pidFile', string>>,
  sockets: readonly string[],
): readonly (readonly [path: string, mode: number])[] {
  const open = [named.common, ...sockets, named.pidFile.replace(/[^/]*$/, '')];
  return [...open.map((path) => [path, 0o2775] as const), [named.statistics, 0o750] as const]
    .filter(([path]) => /^\/./.test(path))
    .map(([path, mode]) => [path.replace(/^\/var\/run\//, '/run/').replace(/\/+$/, ''), mode]);
}
