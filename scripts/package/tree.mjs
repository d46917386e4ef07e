// The files of a package below one directory, as they are to lie on the machine.

import {chmod, cp, mkdir, readFile, symlink, writeFile} from 'node:fs/promises';
import {readdirSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {root, run, say} from '../lib/process.mjs';
import {bundlePrograms} from './bundle.mjs';
import {layModules} from './modules.mjs';
import {writeManual} from './manual.mjs';
import {zipped} from './zipped.mjs';

/** Of conf/: what the program reads when it runs. */
const readAtRunTime = ['freebsd', 'linux', 'providers', 'ucarp', 'witness'];
/** The program as it lies in /usr/lib/understudy. */
export async function layProgram(target, {os, cpu, version, work}) {
  await mkdir(target, {recursive: true});
  say('  collecting the modules ...');
  await layModules(target, {os, cpu, work});
  const manifest = {name: 'understudy', version, license: 'MIT', type: 'module'};
  await writeFile(join(target, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  await cp(join(root, 'bin'), join(target, 'bin'), {recursive: true});
  for (const name of readAtRunTime) {
    await cp(join(root, 'conf', name), join(target, 'conf', name), {recursive: true});
  }
  say('  bundling the programs ...');
  await bundlePrograms({dist: join(root, 'dist'), target: join(target, 'dist')});
  await cp(join(root, 'dist/page'), join(target, 'dist/page'), {recursive: true});
}

async function put(target, text, mode = 0o644) {
  await mkdir(dirname(target), {recursive: true});
  await writeFile(target, text);
  await chmod(target, mode);
}

/** Gives every file the same mode on every machine: those of the builder depend on its umask. */
export async function setModes(tree) {
  const code = await run(['chmod', '-R', 'u=rwX,go=rX,a-s', tree]);
  if (code !== 0) throw new Error('chmod failed: its message above says why');
}

/** Gives every file the time `date`, so that a package does not record when it was built. */
export async function setTimes(tree, date) {
  const touch = ['touch', '--no-dereference', `--date=@${date.getTime() / 1000}`];
  const code = await run(['find', tree, '-exec', ...touch, '{}', '+']);
  if (code !== 0) throw new Error('touch failed: its message above says why');
}

/** Announces the longest step of a build. `level` is that of xz, or 0 for a quick gzip. */
export function sayCompressing(level) {
  say(level === 0 ? '  packing ...' : '  compressing with xz, which can take minutes ...');
}

const needsConfiguration = `# Without a configuration there is nothing to start.
ConditionPathExists=|/etc/ha/cluster.conf
ConditionPathExists=|/etc/ha/nodes

[Service]
`;

async function unitText(name) {
  const text = await readFile(join(root, 'conf/systemd', name), 'utf8');
  const lines = text.replace(/^(#.*\n)+\n/, '# Change it with: systemctl edit ha\n\n');
  return name === 'ha.service' ? lines.replace('[Service]\n', needsConfiguration) : lines;
}

/** needrestart would restart the daemon after an update of a library, and so stop its services. */
const needrestart = `# A restart of ha would stop the services of this node.
# Type when it suits you: ha daemon stop --keep && systemctl start ha
$nrconf{override_rc}{qr(^ha\\.service$)} = 0;
`;

/** Completion, manual pages and documents. `share`: such as /usr/share, below `tree`. */
export async function layShare(tree, {share, zsh, version}) {
  const target = join(tree, share);
  const completion = (name) => readFile(join(root, 'conf/completion', name), 'utf8');
  await put(join(target, 'bash-completion/completions/ha'), await completion('ha.bash'));
  await put(join(target, zsh, '_ha'), await completion('_ha'));
  await put(join(target, 'fish/vendor_completions.d/ha.fish'), await completion('ha.fish'));
  const documents = join(share, 'doc/understudy');
  await layDocuments(join(tree, documents));
  say('  writing the manual pages ...');
  await writeManual(join(target, 'man'), {version, documents: join(documents, 'manual')});
}

async function layDocuments(target) {
  await put(join(target, 'NEWS.gz'), zipped(await readFile(join(root, 'CHANGELOG.md'))));
  await cp(join(root, 'SECURITY.md'), join(target, 'SECURITY.md'));
  const folders = ['ansible', 'freebsd', 'grafana', 'linux', 'openha', 'prometheus', 'ucarp'];
  for (const name of folders) {
    await cp(join(root, 'conf', name), join(target, 'examples', name), {recursive: true});
  }
  await put(join(target, 'examples/ha-proxy.service'), await unitText('ha-proxy.service'));
  await cp(join(root, 'docs'), join(target, 'manual'), {recursive: true});
}

/** Everything that both kinds of Linux packages contain. `zsh`: where its completions are. */
export async function laySystem(target, {cpu, version, zsh, work}) {
  await layProgram(join(target, 'usr/lib/understudy'), {os: 'linux', cpu, version, work});
  await mkdir(join(target, 'usr/bin'), {recursive: true});
  await symlink('../lib/understudy/bin/ha', join(target, 'usr/bin/ha'));
  await layShare(target, {share: '/usr/share', zsh, version});
  await put(join(target, 'usr/lib/systemd/system/ha.service'), await unitText('ha.service'));
  await cp(join(root, 'conf/firewalld'), join(target, 'usr/lib/firewalld/services'), {
    recursive: true,
  });
  const examples = readdirSync(join(root, 'conf')).filter((name) => name.endsWith('.example'));
  for (const name of examples) {
    await put(join(target, 'etc/ha', name), await readFile(join(root, 'conf', name)));
  }
  await put(join(target, 'etc/needrestart/conf.d/understudy.conf'), needrestart);
}
