/** The disks of an imported pool. */

/**
 * The command that lists the disks of a pool. `-L` follows links, and `-P` prints full paths. zpool
 * exits with 1 if there is no such pool.
 */
export function poolDisksCommand(name: string): readonly string[] {
  return ['zpool', 'status', '-LP', name];
}

/**
 * Returns the disks that contain the data of the pool. Caches and spares are left out, because
 * other pools may also use them.
 */
export function parsePoolDisks(text: string): readonly string[] {
  const disks: string[] = [];
  let counts = true;
  for (const line of text.split('\n')) {
    const [, section] = /^\t(cache|spares|logs|special|dedup)\s*$/.exec(line) ?? [];
    if (section !== undefined) counts = section !== 'cache' && section !== 'spares';
    const [, path] = /^\t\s+(\/\S+)\s/.exec(`${line} `) ?? [];
    if (path !== undefined && counts) disks.push(path);
  }
  return disks;
}
