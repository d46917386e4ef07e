// Joins the modules of the programs whose start must be fast, because Node needs about a
// millisecond for each file. `ha status` has 37 modules, and the daemon has about 700. The guard
// saves memory by it. All other commands load their modules one by one.

import {readFileSync} from 'node:fs';
import {dirname, join, relative} from 'node:path';

/** What the first file holds beside the modules that `cli/main.js` always needs. */
const joined = ['cli/verbs/status.js', 'operator/status/json.js'];

/** Keeps each other module that a command loads later in its own file. */
function keepOthers(dist) {
  const folder = join(dist, 'cli');
  return {
    name: 'keep-others',
    setup({onResolve}) {
      onResolve({filter: /^\./}, ({kind, path, resolveDir}) => {
        const file = join(resolveDir, path);
        if (kind !== 'dynamic-import' || joined.includes(relative(dist, file))) return undefined;
        const from = relative(folder, file);
        return {path: from.startsWith('.') ? from : `./${from}`, external: true};
      });
    },
  };
}

/** Keeps `import.meta.url` of each module at its old place, so that it still finds other files. */
export function keepPlaces(folder) {
  return {
    name: 'keep-places',
    setup({onLoad}) {
      onLoad({filter: /\.js$/}, ({path}) => {
        const text = readFileSync(path, 'utf8');
        if (path.includes('node_modules') || !text.includes('import.meta.url')) return undefined;
        const place = JSON.stringify(relative(folder, path));
        const url = `new URL(${place}, import.meta.url).href`;
        return {contents: text.replaceAll('import.meta.url', url), loader: 'js'};
      });
    },
  };
}

/** Replaces `file` by a bundle of it and of the modules that it imports. */
async function joinInto(file, plugin) {
  // Not at the top: the first command in a fresh clone runs before anything is installed.
  const {build} = await import('esbuild');
  await build({
    entryPoints: [file],
    outfile: file,
    allowOverwrite: true,
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node24',
    format: 'esm',
    sourcemap: true,
    plugins: [plugin],
    logLevel: 'warning',
  });
}

export async function joinModules(dist) {
  await joinInto(join(dist, 'cli/main.js'), keepOthers(dist));
  for (const program of ['daemon/boot.js', 'guard/io/main.js', 'daemon/guard/stopper-main.js']) {
    const file = join(dist, program);
    await joinInto(file, keepPlaces(dirname(file)));
  }
}
