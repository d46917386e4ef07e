// A tarball for illumos, to be unpacked in /. It runs on the Node of the system, and without koffi.

import {cp, readdir} from 'node:fs/promises';
import {join} from 'node:path';
import {root} from '../lib/process.mjs';
import {packTree} from './freebsd.mjs';
import {layProgram, layShare} from './tree.mjs';

/** Makes understudy-VERSION-illumos.tar.gz in `target`, and returns its path. */
export async function makeIllumosTarball({work, target, version, date}) {
  const tree = join(work, 'illumos');
  await layProgram(join(tree, 'opt/understudy'), {os: 'sunos', cpu: 'x64', version, work});
  const examples = (await readdir(join(root, 'conf'))).filter((name) => name.endsWith('.example'));
  const places = [
    ['smf/ha', 'usr/bin/ha'],
    ['smf/ha.xml', 'var/svc/manifest/site/ha.xml'],
    ['smf/method', 'opt/understudy/conf/smf/method'],
    ...examples.map((name) => [name, `etc/ha/${name}`]),
  ];
  for (const [from, to] of places) await cp(join(root, 'conf', from), join(tree, to));
  await layShare(tree, {share: '/opt/understudy/share', zsh: 'zsh/site-functions', version});
  return packTree(tree, {file: join(target, `understudy-${version}-illumos.tar.gz`), date});
}
