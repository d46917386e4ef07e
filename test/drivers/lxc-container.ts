/**
 * A real container of LXC in a folder of a test: busybox as its whole system, a network namespace
 * with nothing but `lo`, and no template, which would bring a DHCP client along.
 */

import {execFile} from 'node:child_process';
import {existsSync} from 'node:fs';
import {copyFile, mkdir, readdir, stat, symlink, writeFile} from 'node:fs/promises';
import {promisify} from 'node:util';

const call = promisify(execFile);

/** A static program that is a whole system. */
export const busybox = '/usr/bin/busybox';

export function hasPrograms(...paths: readonly string[]): boolean {
  return paths.every((path) => existsSync(path));
}

export const canContain = process.getuid?.() === 0 && hasPrograms('/usr/bin/lxc-start', busybox);

const applets = 'cat chmod echo env ip kill mkdir mount pwd rm sh sleep test touch umount'.split(
  ' ',
);

export interface LxcOptions {
  /** Lines of its configuration beside the usual ones. */
  readonly lines?: readonly string[];
  /** What process 1 does; it ends with the signal of a shutdown. */
  readonly init?: string;
}

const waiting = "trap 'exit 0' USR2\nwhile :; do sleep 1000 & wait $!; done\n";

export async function makeLxcContainer(
  folder: string,
  name: string,
  {lines = [], init = waiting}: LxcOptions = {},
): Promise<void> {
  const root = `${folder}/${name}/rootfs`;
  for (const path of ['bin', 'dev', 'etc', 'proc', 'run', 'sbin', 'sys', 'tmp']) {
    await mkdir(`${root}/${path}`, {recursive: true});
  }
  await copyFile(busybox, `${root}/bin/busybox`);
  for (const applet of applets) await symlink('busybox', `${root}/bin/${applet}`);
  await writeFile(`${root}/sbin/init`, `#!/bin/sh\n${init}`, {mode: 0o755});
  const config = [
    `lxc.rootfs.path = dir:${root}`,
    `lxc.uts.name = ${name}`,
    'lxc.net.0.type = empty',
    'lxc.net.0.flags = up',
    'lxc.mount.auto = proc:mixed sys:ro',
    'lxc.signal.halt = SIGUSR2',
    ...lines,
  ];
  await writeFile(`${folder}/${name}/config`, `${config.join('\n')}\n`);
}

/** Whatever became of it: nothing of it is left. */
export async function endLxcContainer(folder: string, name: string): Promise<void> {
  await call('lxc-stop', ['-P', folder, '-n', name, '-k']).catch(() => undefined);
  // lxc-stop does not know a container whose watcher has died.
  const root = await identityOf(`${folder}/${name}/rootfs`);
  if (root === null) return;
  for (const pid of (await readdir('/proc')).filter((entry) => /^\d+$/.test(entry))) {
    if ((await identityOf(`/proc/${pid}/root`)) === root)
      await call('kill', ['-9', pid]).catch(() => undefined);
  }
}

function identityOf(path: string): Promise<string | null> {
  return stat(path).then(
    ({dev, ino}) => `${dev}:${ino}`,
    () => null,
  );
}
