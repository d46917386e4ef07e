/**
 * Files that import each other in a circle, directly or through others. Imports of types and
 * `import()` count as well: such a circle runs, but none of its files can be read or moved alone.
 */

import {posix} from 'node:path';
import {readFiles, type Check, type TextFile} from './files.ts';
import {importsOf} from './imports.ts';

/** File -> the files of the project that it imports. */
type ImportGraph = ReadonlyMap<string, readonly string[]>;

export const checkCircles: Check = (files) => circlesIn(importGraph(files));

/**
 * The same for the folders and files that lie side by side in a folder of src. What the project
 * `config` takes from the folder of a type counts as a part of `src/config`. The project `cli`,
 * with the table of commands, counts as a folder of its own. The parts that arrays and copies add
 * to the daemon, the commands and the self-test count as parts of those.
 */
export const checkFolderCircles: Check = (files) => {
  const sources = importGraph(files.filter(({path}) => path.startsWith('src/')));
  const graph = new Map<string, string[]>();
  for (const [file, targets] of sources) {
    for (const target of targets) {
      const [from, to] = [placeOf(file), placeOf(target)];
      const depth = from.findIndex((name, at) => name !== to[at]) + 1;
      const [one = '', other = ''] = [from, to].map((parts) => parts.slice(0, depth).join('/'));
      graph.set(one, [...(graph.get(one) ?? []), other]);
    }
  }
  return circlesIn(graph);
};

function memberOf(project: string): (path: string) => boolean {
  const {text} = readFiles(`projects/${project}.json`)[0]!;
  const globs = (JSON.parse(text) as {include: string[]}).include;
  return (path) => globs.some((glob) => posix.matchesGlob(path, posix.join('projects', glob)));
}

const [isConfig, isTable] = [memberOf('config'), memberOf('cli')];

const hosts: Readonly<Record<string, string>> = {
  daemon: 'src/daemon/sync',
  commands: 'src/tools',
  selftest: 'src/tools/selftest',
};

function placeOf(path: string): readonly string[] {
  const [, family, part = '', rest] = /^src\/drivers\/(\w+)\/(\w+)\/(.*)/.exec(path) ?? [];
  if (part in hosts) return `${hosts[part]}/(${family})/${rest}`.split('/');
  if (isTable(path)) return path.replace('src/cli/', 'src/(cli)/').split('/');
  return (isConfig(path) ? path.replace('src/drivers/', 'src/config/(types)/') : path).split('/');
}

/** Each circle once, as the shortest way from a file back to itself. */
function circlesIn(all: ImportGraph): readonly string[] {
  const graph = withoutEnds(all);
  const told = new Set<string>();
  return [...graph.keys()].sort().flatMap((file) => {
    const circle = circleOf(file, graph);
    if (circle === null) return [];
    const members = circle.toSorted().join(' ');
    if (told.has(members)) return [];
    told.add(members);
    const way = [...circle, file].join(' -> ');
    return [`${file}:1: in a circle of imports, give what they share a file of its own: ${way}`];
  });
}

function importGraph(files: readonly TextFile[]): ImportGraph {
  const code = files.filter(({path}) => /^(?:src|scripts|test)\/.*\.(?:ts|mjs)$/.test(path));
  const known = new Set(code.map(({path}) => path));
  return new Map(
    code.map(({path, text}) => {
      const targets = importsOf(text)
        .filter(({specifier}) => specifier.startsWith('.'))
        .map(({specifier}) => posix.join(posix.dirname(path), specifier));
      return [path, [...new Set(targets)].filter((target) => known.has(target))];
    }),
  );
}

/** What is left when files that import nothing are taken away, again and again: only circles. */
function withoutEnds(graph: ImportGraph): ImportGraph {
  const left = [...graph].filter(([, targets]) => targets.some((target) => graph.has(target)));
  return left.length === graph.size ? graph : withoutEnds(new Map(left));
}

/** The shortest way along imports from a file to one that imports it; null: it is in no circle. */
function circleOf(start: string, graph: ImportGraph): readonly string[] | null {
  const ways = new Map<string, readonly string[]>([[start, [start]]]);
  for (const [path, way] of ways) {
    for (const target of graph.get(path) ?? []) {
      if (target === start) return way;
      if (!ways.has(target)) ways.set(target, [...way, target]);
    }
  }
  return null;
}
