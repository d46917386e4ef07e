/** The NFS server of FreeBSD. mountd(8) reads exports files, and hands them to the kernel. */

import {readFile} from 'node:fs/promises';
import {isWithin, type Mountd, type Query} from '../parts/storage.ts';

/**
 * Each boot removes it (libexec/rc/rc.d/cleanvar). A line that survived a crash would export the
 * file system around the empty mount point.
 */
export const exportsFile = '/var/run/ha.exports';
const pidFile = '/var/run/mountd.pid';

/** With `zfs_enable` libexec/rc/rc.d/mountd adds /etc/exports itself. */
export const mountdRemedy =
  `touch /etc/exports; sysrc mountd_enable=YES mountd_flags="-r -S /etc/exports ${exportsFile}"; ` +
  'service mountd restart';

export const listCommand = ['showmount', '-e', '127.0.0.1'] as const;
/** A new mountd removes all exports from the kernel before it reads its files. */
export const startCommand = ['service', 'mountd', 'onestart'] as const;
export const reloadCommand = (pid: number | string): readonly string[] => [
  'kill',
  '-HUP',
  String(pid),
];

export interface Daemons {
  /** Null if mountd does not run. */
  readonly pid: number | null;
  /** Why mountd can not export for us. Null if it can. */
  readonly fault: string | null;
  readonly hasNfsd: boolean;
}

/** The daemons of NFS, or why they are not known. Tests set `root`. */
export async function readDaemons(query: Query, root = ''): Promise<Daemons | string> {
  const written = await readFile(`${root}${pidFile}`, 'utf8').catch(
    (error: unknown) => error as NodeJS.ErrnoException,
  );
  if (typeof written !== 'string' && written.code !== 'ENOENT') {
    return `${pidFile} cannot be read: ${written.code}`;
  }
  const {stdout, fault} = await query(['ps', '-axww', '-o', 'pid=', '-o', 'command=']);
  if (fault !== '') return `the processes cannot be listed: ${fault}`;
  const rows = stdout.split('\n').map((line) => line.trim().split(/\s+/));
  // usr.sbin/nfsd/nfsd.c gives this title to the process that has the threads.
  const hasNfsd = rows.some(([, name, title]) => name === 'nfsd:' && title === 'server');
  const pid = typeof written === 'string' ? written.trim() : null;
  const words = rows.find(([one, name = '']) => one === pid && /(?:^|\/)mountd$/.test(name));
  if (words === undefined) return {pid: null, fault: 'mountd does not run', hasNfsd};
  return {pid: Number(pid), fault: faultOf(words), hasNfsd};
}

function faultOf(words: readonly string[]): string | null {
  if (!words.includes(exportsFile)) return `mountd does not read ${exportsFile}`;
  if (!words.includes('-R')) return null;
  return 'with nfsv4_server_only mountd does not say what it exports';
}

/**
 * The clients of each folder in the answer to `listCommand` (usr.bin/showmount/showmount.c). Null
 * if the text is no such answer.
 */
export function parseExportList(text: string): ReadonlyMap<string, readonly string[]> | null {
  const [head = '', ...lines] = text.trimEnd().split('\n');
  if (!head.startsWith('Exports list on ')) return null;
  const list = new Map<string, readonly string[]>();
  for (const line of lines) {
    const [path = '', ...clients] = line.trim().split(/\s+/);
    // mountd says `(...)` if the whole list does not fit into its answer.
    if (!path.startsWith('/') || clients.includes('(...)')) return null;
    list.set(path, [...(list.get(path) ?? []), ...clients]);
  }
  return list;
}

/**
 * True if the kernel exports the file system around `path`. `text` comes from mount(8) without
 * arguments (prmount in sbin/mount/mount.c). Null if it has no such file system.
 */
export function isExportedByKernel(text: string, path: string): boolean | null {
  const around = [...text.matchAll(/^.+? on (\/.*) \(([^()]*)\)$/gm)]
    .map(([, point = '', flags = '']) => ({point, flags}))
    .filter(({point}) => isWithin(path, point))
    .toSorted((one, other) => one.point.length - other.point.length);
  return around.at(-1)?.flags.split(', ').includes('NFS exported') ?? null;
}

export const mountd: Mountd = {
  async obstacle(query) {
    const daemons = await readDaemons(query);
    // Only root can read the pid of mountd.
    if (typeof daemons === 'string') return undefined;
    if (daemons.fault !== null) {
      const note = 'With zfs_enable leave out /etc/exports in the flags. Remove nfsv4_server_only.';
      return {fault: daemons.fault, hint: `Run: ${mountdRemedy}. ${note}`};
    }
    const {fault} = await query(listCommand);
    if (fault === '') return undefined;
    const hint = 'Run: service rpcbind onerestart; service mountd restart';
    return {fault: `showmount gets no answer from mountd: ${fault}`, hint};
  },
  listCommand,
  parseExportList,
  isExportedByKernel,
};
