/** Debian systems and packages, which are fetched once and kept between runs. */

import {execFile} from 'node:child_process';
import {createHash} from 'node:crypto';
import {existsSync} from 'node:fs';
import {mkdir, readdir, rename, rm} from 'node:fs/promises';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {online} from '../online.ts';

const folder = '/var/cache/understudy-tests';
const makeMs = 30 * 60_000;
const booting = ['systemd', 'systemd-sysv', 'dbus', 'udev', 'iproute2'];

/** Debian 12, with what the machines and the commands of the manual need. */
export function debianBase(): Promise<string> {
  const more = ['openssh-client', 'openssh-server', 'man-db', 'needrestart', 'rpm', 'python3-apt'];
  return made('bookworm', [`--include=${[...booting, ...more].join(',')}`]);
}

/**
 * Debian 13. `installs` are lines of sh with `apt install`. Their packages are downloaded and not
 * installed, so that the same lines work on a machine without a network.
 */
export function debian13Base(installs: readonly string[]): Promise<string> {
  const download = 'apt-get --yes --download-only --install-recommends';
  const apt = `apt() { APT_CONFIG=$MMDEBSTRAP_APT_CONFIG ${download} "$@"; }`;
  return made('trixie', [
    `--include=${booting.join(',')}`,
    '--aptopt=APT::Get::Assume-Yes "true"',
    '--dpkgopt=force-unsafe-io',
    '--skip=cleanup/apt',
    `--customize-hook=${['set -e', apt, ...installs].join('\n')}`,
  ]);
}

/** Returns a directory with the files of these packages, without their dependencies. */
function unpacked(release: string, names: string, kind: string): Promise<string> {
  const script = `export APT_CONFIG=$MMDEBSTRAP_APT_CONFIG; cd "$1"
    apt-get download ${names}
    for file in *.deb; do dpkg -x "$file" .; done`;
  return made(release, ['--variant=extract', `--extract-hook=set -e; ${script}`], kind);
}

/** The Patroni of Debian 13 and that of Debian testing both run on Debian 12's Python. */
export const debian13Patroni = (): Promise<string> =>
  unpacked('trixie', 'patroni python3-ydiff', 'patroni');
export const newestPatroni = (): Promise<string> =>
  unpacked('testing', 'patroni python3-ydiff', 'newest_patroni');

/** Returns the command for the PgBouncer of Debian testing, which needs that release's libraries. */
export async function newestPgbouncer(): Promise<readonly string[]> {
  const root = await made('testing', ['--variant=extract', '--include=pgbouncer'], 'pgbouncer');
  const libraries = `${root}/usr/lib/x86_64-linux-gnu`;
  const loader = [`${libraries}/ld-linux-x86-64.so.2`, '--library-path', libraries];
  return [...loader, `${root}/usr/sbin/pgbouncer`];
}

async function made(release: string, options: readonly string[], kind = release): Promise<string> {
  const mark = createHash('sha256').update(options.join(' ')).digest('hex');
  const base = join(folder, `${kind}-${mark.slice(0, 12)}`);
  if (existsSync(base)) return base;
  await mkdir(folder, {recursive: true});
  // Those of older lists, and one that was interrupted.
  for (const name of (await readdir(folder)).filter((one) => one.startsWith(`${kind}-`))) {
    await rm(join(folder, name), {recursive: true, force: true});
  }
  const making = `${base}.tmp`;
  // The index of testing expires after a week, but an older mirror will do. Its signature counts.
  const age = release === 'testing' ? ['--aptopt=Acquire::Check-Valid-Until "false"'] : [];
  const words = ['--variant=minbase', '--format=directory', ...age, ...options, release, making];
  // What it mounts there must end with it, also if it is killed.
  const own = ['unshare', '--mount', '--propagation', 'private'];
  const [program, ...args] = online([...own, 'mmdebstrap', ...words]);
  await promisify(execFile)(program, args, {timeout: makeMs, maxBuffer: 1 << 26});
  await rename(making, base);
  return base;
}
