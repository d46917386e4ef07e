// A tarball for FreeBSD, to be unpacked in /. It runs on the Node of the system (ports: node24).

import {chmod, cp, mkdir, readdir, symlink, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {root, run} from '../lib/process.mjs';
import {filesBelow} from './deb.mjs';
import {layModules} from './modules.mjs';
import {layProgram, layShare, setModes} from './tree.mjs';

/** Makes understudy-VERSION-freebsd.tar.gz in `target`, and returns its path. */
export async function makeTarball({work, target, version, date}) {
  const tree = join(work, 'freebsd');
  const local = join(tree, 'usr/local');
  await layProgram(join(local, 'lib/understudy'), {os: 'freebsd', cpu: 'x64', version, work});
  // Only koffi depends on the processor, so one tarball serves both.
  await layModules(join(local, 'lib/understudy'), {os: 'freebsd', cpu: 'arm64', work});
  for (const folder of ['bin', 'etc/rc.d', 'etc/ha']) {
    await mkdir(join(local, folder), {recursive: true});
  }
  await symlink('../lib/understudy/bin/ha', join(local, 'bin/ha'));
  await cp(join(root, 'conf/rc.d/ha'), join(local, 'etc/rc.d/ha'));
  await chmod(join(local, 'etc/rc.d/ha'), 0o755);
  const examples = (await readdir(join(root, 'conf'))).filter((name) => name.endsWith('.example'));
  for (const name of examples) await cp(join(root, 'conf', name), join(local, 'etc/ha', name));
  await layShare(tree, {share: '/usr/local/share', zsh: 'zsh/site-functions', version});
  return packTree(tree, {file: join(target, `understudy-${version}-freebsd.tar.gz`), date});
}

/** Packs the files below `tree` into the tarball `file`, and returns its path. */
export async function packTree(tree, {file, date}) {
  const owner = ['--owner=0', '--group=0', '--numeric-owner', '--sort=name'];
  const time = `--mtime=@${date.getTime() / 1000}`;
  await setModes(tree);
  // Without directories: tar would give /usr/local the mode that it has here.
  const names = `${tree}.files`;
  await writeFile(names, filesBelow(tree).join('\n'));
  const what = ['-C', tree, `--files-from=${names}`];
  const code = await run(['tar', '-czf', file, '--format=ustar', ...owner, time, ...what]);
  if (code !== 0) throw new Error('tar failed: its message above says why');
  return file;
}
