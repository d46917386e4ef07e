// Joins the modules of the programs whose start must be fast, because Node needs about a
// millisecond for each file. `ha status` has 37 modules, and the daemon has about 700. The
// processes beside the daemon save memory by it. All other commands load their modules one by one.

import {createHash} from 'node:crypto';
import {readFileSync, renameSync, writeFileSync} from 'node:fs';
import {basename, dirname, join, relative} from 'node:path';

/** What the first file holds beside the modules that `cli/main.js` always needs. */
const joined = ['cli/verbs/status.js', 'operator/status/json.js'];

/** The libraries that are joined too, because they have many small files and we use few of them. */
const joinedLibraries = ['@exodus/bytes', '@rgrove/parse-xml'];

function otherLibraries() {
  const {dependencies} = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url)));
  return Object.keys(dependencies).filter((name) => !joinedLibraries.includes(name));
}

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

/**
 * Lets each module that is loaded later import `entry`. esbuild makes one file for each set of
 * importers, and would otherwise cut what is always loaded into a hundred files.
 */
function keepCoreWhole(entry) {
  const namespace = 'later';
  return {
    name: 'keep-core-whole',
    setup({onResolve, onLoad}) {
      const folder = dirname(entry);
      onResolve({filter: /^\./}, ({kind, path, resolveDir, importer}) => {
        // The core waits for its operating system, so that can not wait for the core.
        if (kind !== 'dynamic-import' || importer.endsWith('/os/system.js')) return undefined;
        return {path: relative(folder, join(resolveDir, path)), namespace};
      });
      onLoad({filter: /./, namespace}, ({path}) => ({
        contents: `import './${basename(entry)}'; export * from './${path}';`,
        resolveDir: folder,
      }));
    },
  };
}

/** Replaces `file` by a bundle of it and of the modules that it imports. */
async function joinInto(file, options) {
  // Not at the top: the first command in a fresh clone runs before anything is installed.
  const {build} = await import('esbuild');
  await build({
    entryPoints: [file],
    outdir: dirname(file),
    // The output names each module's path, which must not contain the temporary name of dist.
    absWorkingDir: dirname(file),
    allowOverwrite: true,
    bundle: true,
    external: otherLibraries(),
    preserveSymlinks: true,
    platform: 'node',
    target: 'node24',
    format: 'esm',
    sourcemap: true,
    logLevel: 'warning',
    ...options,
  });
}

/** The hash in its name keeps a running daemon from getting the data of another version. */
async function joinReader(folder) {
  const file = join(folder, 'reader-process.js');
  await joinInto(file, {plugins: [keepPlaces(folder)]});
  const hash = createHash('sha256').update(readFileSync(file)).digest('hex').slice(0, 8);
  const name = `reader-${hash}.js`;
  renameSync(file, join(folder, name));
  const starter = join(folder, 'reader.js');
  writeFileSync(starter, readFileSync(starter, 'utf8').replace(basename(file), name));
}

export async function joinModules(dist) {
  await joinReader(join(dist, 'daemon/files'));
  await joinInto(join(dist, 'cli/main.js'), {plugins: [keepOthers(dist)]});
  const daemon = join(dist, 'daemon/boot.js');
  await joinInto(daemon, {
    plugins: [keepCoreWhole(daemon), keepPlaces(dirname(daemon))],
    splitting: true,
    // The hash keeps a running daemon from loading a part of another version.
    chunkNames: 'part-[hash]',
    absWorkingDir: dist,
  });
  // The stop helper stays one file: once it has said that it is ready, it needs the disk for no
  // code.
  for (const program of [
    'guard/io/main.js',
    'daemon/guard/stop-helper-main.js',
    'heartbeat/io/disk-helper.js',
    'heartbeat/io/bucket/helper.js',
  ]) {
    const file = join(dist, program);
    await joinInto(file, {plugins: [keepPlaces(dirname(file))]});
  }
  const front = join(dist, 'operator/web/io/front-main.js');
  await joinInto(front, {
    plugins: [keepPlaces(dirname(front))],
    splitting: true,
    chunkNames: 'part-[hash]',
  });
}
