// A package for RHEL and SUSE, made by rpmbuild.

import {mkdir, readFile, rename, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {root, run} from '../lib/process.mjs';
import {bundleChecker} from './bundle.mjs';
import {laySystem, sayCompressing, setModes, setTimes} from './tree.mjs';
import {zipped} from './zipped.mjs';

const conf = join(root, 'conf/packages');

async function specification(work, {tree, version, date, level}) {
  const checker = join(work, 'checker');
  await bundleChecker({dist: join(root, 'dist'), file: checker});
  const template = await readFile(join(conf, 'rpm/understudy.spec'), 'utf8');
  // A percent sign begins a macro of rpm.
  const literal = async (file) => (await readFile(file, 'utf8')).trimEnd().replaceAll('%', '%%');
  const values = {
    COMMON: await literal(join(conf, 'upgrade.sh')),
    CHECKER: zipped(await readFile(checker))
      .toString('base64')
      .replaceAll(/.{1,76}/g, '#$&\n')
      .trim(),
    // Such as "Tue Dec 22 2026", in UTC.
    DATE: date.toUTCString().replace(/^(\w+), (\d+) (\w+) (\d+) .*/, '$1 $3 $2 $4'),
    PAYLOAD: level === 0 ? 'w1.gzdio' : `w${level}.xzdio`,
    TREE: tree,
    VERSION: version,
  };
  return template.replaceAll(/@([A-Z]+)@/g, (_, name) => values[name]);
}

/** Makes understudy-VERSION.x86_64.rpm in `target`, and returns its path. */
export async function makeRpm({work, target, version, date, level}) {
  const tree = join(work, 'rpm-tree');
  await laySystem(tree, {cpu: 'x64', version, work, zsh: 'zsh/site-functions'});
  // RHEL and SUSE disable each unit that no preset names. One with a lower number overrides ours.
  const presets = join(tree, 'usr/lib/systemd/system-preset');
  await mkdir(presets);
  await writeFile(join(presets, '90-understudy.preset'), 'enable ha.service\n');
  await setModes(tree);
  await setTimes(tree, date);
  const top = join(work, 'rpm');
  await mkdir(top);
  const file = join(work, 'understudy.spec');
  await writeFile(file, await specification(work, {tree, version, date, level}));
  const defines = [`_topdir ${top}`, `_rpmdir ${top}`, '_rpmfilename made.rpm'];
  const options = defines.flatMap((text) => ['--define', text]);
  const env = {SOURCE_DATE_EPOCH: String(date.getTime() / 1000), TZ: 'UTC'};
  sayCompressing(level);
  const code = await run(['rpmbuild', '-bb', '--quiet', '--target=x86_64', ...options, file], env);
  if (code !== 0) throw new Error('rpmbuild failed: its message above says why');
  const made = join(target, `understudy-${version}.x86_64.rpm`);
  await rename(join(top, 'made.rpm'), made);
  return made;
}
