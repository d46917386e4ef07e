// A package for Debian and Ubuntu, made by dpkg-deb.

import {chmod, cp, mkdir, readFile, readdir, writeFile} from 'node:fs/promises';
import {createHash} from 'node:crypto';
import {lstatSync, readdirSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {root, run} from '../lib/process.mjs';
import {bundleChecker} from './bundle.mjs';
import {laySystem, sayCompressing, setModes, setTimes} from './tree.mjs';
import {zipped} from './zipped.mjs';

const architectures = {x64: 'amd64', arm64: 'arm64'};
const maintainer = 'The understudy authors <understudy@localhost.localdomain>';
const scripts = join(root, 'conf/packages/debian');

function controlText({architecture, version, kib}) {
  return `Package: understudy
Version: ${version}
Architecture: ${architecture}
Maintainer: ${maintainer}
Installed-Size: ${kib}
Depends: libc6 (>= 2.28), libgcc-s1 (>= 3.4), libstdc++6 (>= 8), init-system-helpers (>= 1.54~)
Recommends: iproute2, nftables
Section: admin
Priority: optional
Description: failover daemon that takes over only on proof
 understudy keeps services running on clusters of two to eight nodes. A service
 runs on one node. If that node fails, another node starts the service, but only
 with proof that the first node has stopped it.
 .
 The package contains its own Node. It neither needs nor changes that of the
 system.
`;
}

/** Files and links, without directories. */
export function filesBelow(folder) {
  return readdirSync(folder, {recursive: true})
    .map(String)
    .filter((name) => !lstatSync(join(folder, name)).isDirectory())
    .sort();
}

/** Counts like dpkg-gencontrol, because the result of du depends on the builder's file system. */
function installedKib(folder) {
  const entries = readdirSync(folder, {recursive: true, withFileTypes: true});
  const sizes = entries.map((entry) =>
    entry.isFile() ? Math.ceil(lstatSync(join(entry.parentPath, entry.name)).size / 1024) : 1,
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

function sums(folder) {
  const files = filesBelow(folder).filter((name) => lstatSync(join(folder, name)).isFile());
  const lines = files.map((name) => {
    const sum = createHash('md5')
      .update(readFileSync(join(folder, name)))
      .digest('hex');
    return `${sum}  ${name}\n`;
  });
  return lines.join('');
}

/** dpkg asks before it replaces one of these that was changed. */
function conffiles(folder) {
  const files = filesBelow(join(folder, 'etc'));
  return files.map((name) => `/etc/${name}\n`).join('');
}

async function writeScripts(control) {
  const common = await readFile(join(root, 'conf/packages/upgrade.sh'), 'utf8');
  for (const name of await readdir(scripts)) {
    if (name.includes('.')) continue;
    const text = await readFile(join(scripts, name), 'utf8');
    await writeFile(
      join(control, name),
      text.replace('#COMMON#\n', () => common),
    );
    await chmod(join(control, name), 0o755);
  }
}

async function layDebian(tree, {version, date}) {
  const documents = join(tree, 'usr/share/doc/understudy');
  const entry = `understudy (${version}) stable; urgency=medium\n\n  * See NEWS.gz.\n\n`;
  const changelog = `${entry} -- ${maintainer}  ${date.toUTCString().replace('GMT', '+0000')}\n`;
  await writeFile(join(documents, 'changelog.gz'), zipped(changelog));
  const licence = await readFile(join(root, 'LICENSE'), 'utf8');
  const others = 'Licences of the packages inside: /usr/lib/understudy/LICENSES';
  await writeFile(join(documents, 'copyright'), `${licence}\n${others}\n`);
  const overrides = join(tree, 'usr/share/lintian/overrides');
  await mkdir(overrides, {recursive: true});
  await cp(
    join(scripts, 'understudy.cil'),
    join(tree, 'usr/share/selinux/packages/understudy.cil'),
  );
  await cp(join(scripts, 'lintian.overrides'), join(overrides, 'understudy'));
}

/** Makes understudy_VERSION_ARCHITECTURE.deb in `target`, and returns its path. */
export async function makeDeb({work, target, cpu, version, date, level}) {
  const tree = join(work, `deb-${cpu}`);
  const architecture = architectures[cpu];
  await laySystem(tree, {cpu, version, work, zsh: 'zsh/vendor-completions'});
  await layDebian(tree, {version, date});
  const control = join(tree, 'DEBIAN');
  const kib = installedKib(tree);
  const md5sums = sums(tree);
  await mkdir(control);
  await writeFile(join(control, 'control'), controlText({architecture, version, kib}));
  await writeFile(join(control, 'md5sums'), md5sums);
  await writeFile(join(control, 'conffiles'), conffiles(tree));
  await writeFile(join(control, 'triggers'), 'interest-noawait /usr/share/selinux/default\n');
  await writeScripts(control);
  await bundleChecker({dist: join(root, 'dist'), file: join(control, 'checker')});
  await setModes(tree);
  await setTimes(tree, date);
  sayCompressing(level);
  const file = join(target, `understudy_${version}_${architecture}.deb`);
  const compression = level === 0 ? ['-Zgzip', '-z1'] : ['-Zxz', `-z${level}`];
  const options = ['--root-owner-group', ...compression, '--build'];
  const env = {SOURCE_DATE_EPOCH: String(date.getTime() / 1000)};
  const code = await run(['dpkg-deb', ...options, tree, file], env);
  if (code !== 0) throw new Error('dpkg-deb failed: its message above says why');
  return file;
}
