// The packages of npm that can not be part of a bundled file, and the licences of all.

import {spawnSync} from 'node:child_process';
import {cp, readFile, rm, writeFile} from 'node:fs/promises';
import {existsSync, globSync, mkdtempSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {root, run, say} from '../lib/process.mjs';

/** What of them only builders and readers need. */
const notNeeded = [
  'node-linux-*/{CHANGELOG.md,README.md,include,share}',
  'koffi/{doc,lib,vendor,CHANGELOG.md,README.md,cnoke.cjs,*.d.ts}',
  // All but its JavaScript.
  'koffi/src/koffi/{CMakeLists.txt,src/trampolines.cjs,src/*[!s]}',
  '@koromix/*/{README.md,musl_*}',
];
/** For smaller files. Without the program the package is larger, and works as well. */
export const strippers = {x64: 'x86_64-linux-gnu-strip', arm64: 'aarch64-linux-gnu-strip'};

function namesFor({os, cpu}) {
  // koffi has no build for illumos.
  if (os === 'sunos') return [];
  const native = [`@koromix/koffi-${os}-${cpu}`];
  // Elsewhere the system has a Node for its own C library.
  return ['koffi', ...native, ...(os === 'linux' ? [`node-linux-${cpu}`] : [])];
}

/** Where npm has put the packages for that machine. Each was checked by its hash. */
async function installed(names, {os, cpu, work}) {
  const here = join(root, 'node_modules');
  if (names.every((name) => existsSync(join(here, name, 'package.json')))) return here;
  say(`  fetching the modules for ${os} ${cpu} ...`);
  const folder = mkdtempSync(join(work, 'npm-'));
  for (const name of ['package.json', 'package-lock.json']) {
    await cp(join(root, name), join(folder, name));
  }
  const machine = [`--os=${os}`, `--cpu=${cpu}`, ...(os === 'linux' ? ['--libc=glibc'] : [])];
  const quiet = ['--no-audit', '--no-fund', '--loglevel=error', '--prefer-offline'];
  const flags = ['--omit=dev', '--ignore-scripts', ...machine, ...quiet];
  const code = await run(['npm', 'ci', '--prefix', folder, ...flags]);
  if (code !== 0) throw new Error(`npm ci for ${os} ${cpu} failed: its message above says why`);
  // They are optional dependencies, so npm reports no error if it cannot fetch them.
  const lacking = names.filter((name) => !existsSync(join(folder, 'node_modules', name)));
  if (lacking.length > 0)
    throw new Error(
      `npm could not fetch ${lacking.join(' and ')}. Check the network, and try again.`,
    );
  return join(folder, 'node_modules');
}

/** Returns the licence of the module in `folder`. Some modules have it only in their README. */
function licenceOf(folder) {
  const read = (name) => readFileSync(join(root, folder, name), 'utf8').trim();
  const files = globSync('{LICENSE,LICENCE,license}{,.md,.txt}', {cwd: join(root, folder)});
  if (files.length > 0) return files.sort().map(read).join('\n\n');
  const section = read('README.md').split(/^#+ licen[sc]e\s*$/im)[1];
  if (section === undefined) throw new Error(`The licence text of ${folder} was not found.`);
  return section.split(/^#/m)[0].trim();
}

/** The licences of everything that the package brings, also of what is part of a bundled file. */
async function licences() {
  const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'));
  const names = Object.keys(lock.packages).filter(
    // preact is needed only for the build, but it becomes part of the web page.
    (name) => name === 'node_modules/preact' || (name !== '' && lock.packages[name].dev !== true),
  );
  const own = await readFile(join(root, 'LICENSE'), 'utf8');
  const texts = names
    // The builds of koffi for each system are covered by the licence of koffi.
    .filter((name) => !name.includes('/@koromix/') && existsSync(join(root, name)))
    .map(
      (name) => `${'-'.repeat(72)}\n${name.replace('node_modules/', '')}\n\n${licenceOf(name)}\n`,
    );
  return [own, ...texts].join('\n');
}

/** Lays node_modules and LICENSES into `target`. */
export async function layModules(target, {os, cpu, work}) {
  const names = namesFor({os, cpu});
  const from = await installed(names, {os, cpu, work});
  const modules = join(target, 'node_modules');
  // Links are followed, because the steps below would otherwise prune and strip the originals.
  const how = {recursive: true, dereference: true};
  for (const name of names) await cp(join(from, name), join(modules, name), how);
  for (const path of notNeeded.flatMap((pattern) => globSync(pattern, {cwd: modules}))) {
    await rm(join(modules, path), {recursive: true, force: true});
  }
  if (os === 'linux') {
    spawnSync(strippers[cpu], [join(modules, `node-linux-${cpu}/bin/node`)], {stdio: 'inherit'});
  }
  await writeFile(join(target, 'LICENSES'), await licences());
}
