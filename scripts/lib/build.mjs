// src -> .build with tsc, one project after the other, and from there to dist. The page of the HTTP
// port is made by esbuild. Nothing is done unless a source is newer than the last build. The new
// tree takes the place of the old one in one rename, so that a failed build leaves the last good
// one in use.

import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import {dirname, join} from 'node:path';
import {joinModules} from './join-modules.mjs';
import {interrupted, root, run, say} from './process.mjs';

const dist = join(root, 'dist');
const stamp = join(dist, '.built');

function newestMs(paths) {
  return Math.max(...paths.map((path) => statSync(path).mtimeMs));
}

function stale() {
  if (!existsSync(stamp)) {
    return true;
  }
  const inputs = ['src', 'projects'].flatMap((folder) =>
    namesIn(folder).map((name) => join(root, folder, name)),
  );
  return newestMs([...inputs, join(root, 'package-lock.json')]) > statSync(stamp).mtimeMs;
}

const namesIn = (folder) => readdirSync(join(root, folder), {recursive: true});

/** Goes by the sources, because tsc keeps the output of a file that was deleted. */
function copyCompiled(target) {
  const sources = namesIn('src').filter((name) => /(?<!\.d)\.ts$/.test(name));
  for (const source of sources.filter((name) => !name.startsWith('operator/web/page/'))) {
    if (!existsSync(join(root, '.build', source.replace(/\.ts$/, '.js')))) {
      throw new Error(`src/${source} belongs to no project: add its folder to one in projects/`);
    }
    mkdirSync(dirname(join(target, source)), {recursive: true});
    for (const name of ['.js', '.js.map'].map((ending) => source.replace(/\.ts$/, ending))) {
      copyFileSync(join(root, '.build', name), join(target, name));
    }
  }
}

/** Builds when stale; resolves to the exit code. */
export async function build() {
  if (!stale()) {
    return 0;
  }
  say('building dist ...');
  const startedAt = new Date();
  const fresh = join(root, `dist.${process.pid}.tmp`);
  const old = join(root, `dist.${process.pid}.old.tmp`);
  try {
    const code = (await run(['tsc', '-b', 'projects/cli.json'])) || interrupted();
    if (code !== 0) {
      return code;
    }
    copyCompiled(fresh);
    const pageCode = await buildPage(join(fresh, 'page'));
    if (pageCode !== 0) {
      return pageCode;
    }
    await joinModules(fresh);
    // A source that was saved while tsc ran must count as newer than this build.
    writeFileSync(join(fresh, '.built'), `${startedAt.toISOString()}\n`);
    utimesSync(join(fresh, '.built'), startedAt, startedAt);
    if (existsSync(dist)) {
      renameSync(dist, old);
    }
    renameSync(fresh, dist);
    return 0;
  } finally {
    rmSync(fresh, {recursive: true, force: true});
    rmSync(old, {recursive: true, force: true});
  }
}

/** The page is a few files without a reference to any other host. */
export function buildPage(folder) {
  const files = ['page.tsx', 'page.css', 'index.html', 'icon.svg'];
  const options = [
    '--bundle',
    '--minify',
    '--format=esm',
    '--target=es2022',
    '--log-level=warning',
  ];
  const copied = ['--loader:.html=copy', '--loader:.svg=copy', '--entry-names=[name]'];
  const paths = files.map((name) => `src/operator/web/page/${name}`);
  return run(['esbuild', ...paths, ...options, ...copied, `--outdir=${folder}`]);
}
