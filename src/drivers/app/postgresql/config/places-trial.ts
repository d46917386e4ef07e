/**
 * Tries whether the directories of a database allow a start, a rewind and a clone. `ha check`
 * reports the findings. While one of them is fatal, a restart and the handover from Patroni stop
 * nothing, and a switchover warns.
 */

import type {DatabaseFault} from '../../../../config/host-facts.ts';

/**
 * Prints each unfit path after a word for its fault. Only a process of the database user can tell,
 * because groups and access control lists count too.
 */
const script = `parent=\${1%/*}
  [ ! -d "$parent" ] || [ -w "$parent" ] || echo "unwritable $parent"
  [ ! -L "$1" ] && ! df -P "$1" 2>/dev/null | awk '{print $NF}' | grep -Fqx "$1" || echo "fixed $1"
  [ ! -e "$1/PG_VERSION" ] || ls -ldL "$1" | grep -q '^d....-.---' || echo "open $1"
  for one in "$1"/pg_tblspc/*/lost+found "$1"/pg_wal/lost+found; do
    [ ! -d "$one" ] || [ -r "$one" ] || echo "unreadable $(cd "\${one%/*}" && pwd -P)/lost+found"
  done`;

/** The fault of a data directory that cannot be renamed, which every rewind and clone does. */
export const fixedFault = (data: string): DatabaseFault => ({
  message: `${data} is a link or a mount point, so a newly cloned standby could not replace it`,
  hint: 'Keep the data in a directory below it.',
  isFatal: true,
});

/**
 * Returns the faults of the directories. `run` runs a command as the database user. With `hasLog`,
 * the server has been started by ha before, and can start again without writing beside its data.
 */
export async function placeFaults(
  {data, user}: {readonly data: string; readonly user: string},
  run: (argv: readonly string[]) => Promise<string>,
  hasLog = false,
): Promise<readonly DatabaseFault[]> {
  const lines = (await run(['sh', '-c', script, 'sh', data])).matchAll(/^(\w+) (\/.*)$/gm);
  return [...lines].map(([, kind, path = '']) => {
    if (kind === 'fixed') return fixedFault(path);
    if (kind === 'open') {
      const message = `other users have access to ${path}, so PostgreSQL refuses to start on it`;
      return {message, hint: `Run "chmod 700 ${path}".`, isFatal: true};
    }
    const hint = `Run "chown ${user} ${path}; chmod u+rwx ${path}".`;
    if (kind === 'unreadable')
      return {message: `${user} cannot read ${path}, so each rewind ends in a full clone`, hint};
    const message = `${user} cannot write to ${path}, where ha keeps logs and clones of the data`;
    return hasLog ? {message, hint} : {message, hint, isFatal: true};
  });
}
