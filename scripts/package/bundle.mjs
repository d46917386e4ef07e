// dist -> few files for each program, so that a short command does not open a hundred. Every
// program keeps its place below dist, because the others start it by that path.

import {readdirSync, readFileSync} from 'node:fs';
import {dirname, join, posix} from 'node:path';
import {keepPlaces} from '../lib/join-modules.mjs';
import {root} from '../lib/process.mjs';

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
    // The output names each module's path, which must not depend on where the clone is.
    absWorkingDir: root,
    preserveSymlinks: true,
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

/** Returns the directories of the npm modules that have code in a program or in the web page. */
export async function bundledModules(dist) {
  const page = join(root, 'src/operator/web/page/page.tsx');
  const folders = new Set();
  for (const entry of [page, ...programsIn(dist).map((program) => join(dist, program))]) {
    const {metafile} = await bundle(entry, {write: false, metafile: true});
    const inputs = Object.values(metafile.outputs).flatMap((one) => Object.entries(one.inputs));
    for (const [path, {bytesInOutput}] of inputs) {
      const [folder] = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [];
      if (folder !== undefined && bytesInOutput > 0) folders.add(folder);
    }
  }
  return [...folders];
}
