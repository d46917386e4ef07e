/**
 * What a test file needs, which decides its project in vitest.config.ts. It is read from the file
 * and from all that it imports, so nobody has to keep a list.
 */

import {existsSync, globSync, readFileSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {codeOnly} from '../tidy/code-only.ts';
import {projectRoot} from '../tidy/files.ts';
import {importsOf} from '../tidy/imports.ts';

/**
 * - pure: computes and uses files, and may share a process with others of its kind
 * - processes: starts programs, opens sockets, or replaces parts of its own process
 * - root: needs root or a package, and is skipped where that is missing
 * - cluster: real daemons on nodes made of namespaces
 * - machines: whole systems in containers or virtual machines, each of which needs a core
 */
export type Need = 'pure' | 'processes' | 'root' | 'cluster' | 'machines';

const onClusters = /^test\/(?:cluster|documents|providers|recipes|replicas|upgrade|versions)\//;
/** These run PostgreSQL on the host, where they must not see the Patroni of another test's node. */
const withoutNodes = /^test\/replicas\/.*-driver\.test\.ts$/;
const pureLibraries = /^(?:vitest|fast-check|xstate|zod|@exodus\/bytes|@rgrove\/parse-xml)(?:\/|$)/;
const pureBuiltIns = /^node:(?:assert|buffer|crypto|fs|os|path|url|util|zlib)\b/;
const isHarmless = (specifier: string): boolean =>
  specifier.startsWith('.') || pureLibraries.test(specifier) || pureBuiltIns.test(specifier);
const changesProcess = /\bvi\.(?!fn\b)|\bprocess\.(?:chdir|umask|on|once|env\[.*\] =)[( ]/;
const skips = /\.(?:skipIf|runIf)\(|\bskip\(/;

interface Module {
  readonly imports: readonly string[];
  readonly pure: boolean;
}

const modules = new Map<string, Module>();
const textOf = (path: string): string => readFileSync(join(projectRoot, path), 'utf8');

function moduleAt(path: string): Module {
  const known = modules.get(path);
  if (known !== undefined) return known;
  const text = textOf(path);
  const named = importsOf(text)
    .filter(({typeOnly}) => !typeOnly)
    .map(({specifier}) => specifier);
  const files = named.filter((one) => one.startsWith('.')).map((one) => join(dirname(path), one));
  const module = {
    // A test may quote an import of a file that does not exist.
    imports: files.filter((one) => existsSync(join(projectRoot, one))),
    pure: named.every(isHarmless) && !changesProcess.test(text),
  };
  modules.set(path, module);
  return module;
}

/** `path` is relative to the root of the project. */
export function needOf(path: string): Need {
  if (/^test\/(?:packages|vm)\//.test(path)) return 'machines';
  if (onClusters.test(path) && !withoutNodes.test(path)) return 'cluster';
  const text = textOf(path);
  if (skips.test(text) && skips.test(codeOnly(text))) return 'root';
  const reached = new Set([path]);
  for (const one of reached) {
    const {imports, pure} = moduleAt(one);
    if (!pure) return 'processes';
    for (const next of imports) reached.add(next);
  }
  return 'pure';
}

/**
 * Returns true if the test replaces modules or their exports. Only such a test needs the module
 * loader of Vitest, which is much slower than Node's own.
 */
export function replacesModules(path: string): boolean {
  return /\bvi\.(?:mock|doMock|hoisted|resetModules|spyOn)\(/.test(textOf(path));
}

export const testFiles = (): readonly string[] => globSync('test/**/*.test.ts', {cwd: projectRoot});
