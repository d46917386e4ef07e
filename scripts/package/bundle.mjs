// dist -> few files for each program, so that a short command does not open a hundred. Every
// program keeps its place below dist, because the others start it by that path.

import {readdirSync, readFileSync} from 'node:fs';
import {dirname, join, posix} from 'node:path';
import {keepPlaces} from '../lib/join-modules.mjs';

/** Stays in node_modules, because it loads a library by its path. */
const external = ['koffi', '*.node'];
/** Started by the launcher. */
const launched = ['cli/main.js', 'daemon/main.js'];
const ownUrl = /new URL\('([^']+\.js)', import\.meta\.url\)/g;

/** The programs below `dist`: those of the launcher, and those that the code starts by path. */
export function programsIn(dist) {
  const files = readdirSync(dist, {recursive: true}).filter((name) => name.endsWith('.js'));
  const started = files.flatMap((name) => {
    const text = readFileSync(join(dist, name), 'utf8');
    return [...text.matchAll(ownUrl)].map(([, path]) => posix.join(posix.dirname(name), path));
  });
  return [...new Set([...launched, ...started])];
}

// Packages in the older form of modules call `require`.
const banner = `import {createRequire as makeRequire} from 'node:module';
const require = makeRequire(import.meta.url);`;

async function bundle(entry, options) {
  // Not at the top: the first command in a fresh clone runs before anything is installed.
  const {build} = await import('esbuild');
  return build({
    entryPoints: [entry],
    bundle: true,
    platform: 'node',
    target: 'node24',
    format: 'esm',
    external,
    plugins: [keepPlaces(dirname(entry))],
    banner: {js: banner},
    legalComments: 'inline',
    logLevel: 'warning',
    ...options,
  });
}

/** Writes the programs of `dist` to `target`. What a command seldom needs is a file of its own. */
export async function bundlePrograms({dist, target}) {
  for (const program of programsIn(dist)) {
    const outdir = join(target, dirname(program));
    await bundle(join(dist, program), {outdir, splitting: true, chunkNames: 'part-[hash]'});
  }
}

/** The whole command `ha` as one file: it checks a configuration before it is installed. */
export async function bundleChecker({dist, file}) {
  await bundle(join(dist, 'cli/main.js'), {outfile: file, minify: true, lineLimit: 500});
}
