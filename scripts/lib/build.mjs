// src -> dist with tsc, and the page of the HTTP port with esbuild, only where a source is newer
// than the last build. The new tree takes the place of the old one in one rename, so that a failed
// build leaves the last good one in use.

import {
  existsSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import {join} from 'node:path';
import {joinModules} from './join-modules.mjs';
import {root, run, say} from './process.mjs';

const dist = join(root, 'dist');
const stamp = join(dist, '.built');

function newestMs(paths) {
  return Math.max(...paths.map((path) => statSync(path).mtimeMs));
}

function stale() {
  if (!existsSync(stamp)) {
    return true;
  }
  const sources = readdirSync(join(root, 'src'), {recursive: true}).map((name) =>
    join(root, 'src', name),
  );
  const settings = ['tsconfig.json', 'tsconfig.build.json', 'package-lock.json'];
  const inputs = [...sources, ...settings.map((name) => join(root, name))];
  return newestMs(inputs) > statSync(stamp).mtimeMs;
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
    const code = await run(['tsc', '-p', 'tsconfig.build.json', '--outDir', fresh]);
    if (code !== 0) {
      return code;
    }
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
