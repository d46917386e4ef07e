/**
 * docs/internals/architecture.md: the pictures are made from the projects and imports. The walk
 * through a takeover names functions; the test finds their files, and sees that a takeover calls
 * them.
 */

import {Session} from 'node:inspector/promises';
import {posix} from 'node:path';
import {describe, expect, test} from 'vitest';
import {Stage} from '../sim/stage.ts';
import {isTypeScript, readFiles} from '../tidy/files.ts';
import {importsOf} from '../tidy/imports.ts';
import {expectPart} from './made.ts';
import {page} from './pages.ts';

const path = 'docs/internals/architecture.md';
const {text} = page(path);
const sources = readFiles('src').filter(isTypeScript);
/** `src/engine/turn/probes.ts` -> `turn`; empty outside of the engine and for its own files. */
const engineFolderOf = (file: string): string =>
  /^src\/engine\/([^/]+)\/[^/]+$/.exec(file)?.[1] ?? '';

type Graph = ReadonlyMap<string, ReadonlySet<string>>;

function projects(): Graph {
  const nameOf = (file: string): string => posix.basename(file, '.json');
  return new Map(
    readFiles('projects').map((file) => {
      const {references = []} = JSON.parse(file.text) as {references?: {path: string}[]};
      return [nameOf(file.path), new Set(references.map((one) => nameOf(one.path)))];
    }),
  );
}

/** Imports of code between the folders of the engine. */
function engineFolders(): Graph {
  const found = new Map<string, Set<string>>();
  for (const file of sources) {
    for (const {specifier} of importsOf(file.text).filter(({typeOnly}) => !typeOnly)) {
      const from = engineFolderOf(file.path);
      const to = engineFolderOf(posix.join(posix.dirname(file.path), specifier));
      if (from === '' || to === '' || from === to || !specifier.startsWith('.')) continue;
      found.set(from, (found.get(from) ?? new Set()).add(to));
    }
  }
  return found;
}

/** True where `to` is also reached over another module: then the direct arrow says nothing new. */
function isReached(graph: Graph, from: string, to: string): boolean {
  const next = [...(graph.get(from) ?? [])].filter((name) => name !== to);
  const seen = new Set<string>();
  for (let name = next.pop(); name !== undefined; name = next.pop()) {
    if (name === to) return true;
    if (!seen.has(name)) next.push(...(graph.get(name) ?? []));
    seen.add(name);
  }
  return false;
}

function pictureOf(graph: Graph): string {
  const lines = [...graph].flatMap(([from, targets]) =>
    [...targets].filter((to) => !isReached(graph, from, to)).map((to) => `  ${from} --> ${to}\n`),
  );
  return `flowchart TD\n${lines.toSorted().join('')}`;
}

interface Station {
  /** The first folder of its file; empty where the name says enough. */
  readonly module: string;
  readonly name: string;
  readonly does: string;
}

/** The file that declares the function or class. */
function fileOf({module, name}: Station): string {
  const declared = new RegExp(`^export (?:async )?(?:function\\*?|class|const) ${name}\\b`, 'm');
  const files = sources
    .filter((file) => module === '' || file.path.startsWith(`src/${module}/`))
    .filter((file) => declared.test(file.text));
  expect(
    files.map((file) => file.path),
    name,
  ).toHaveLength(1);
  return files[0]!.path;
}

/** Rows `| [module/file](../../src/module/file) `function` | what it does |` below a heading. */
function stationsBelow(heading: string): readonly Station[] {
  const [, section = ''] = text.split(`\n## ${heading}\n`);
  const [body = ''] = section.split('\n## ');
  const rows = [...body.matchAll(/^\| (?:\[?(\w+)[^`|]*)?`(\w+)` \| ([^|]+) \|$/gm)];
  return rows.map(([, module = '', name = '', does = '']) => ({module, name, does}));
}

const walks = ['A takeover', 'A command'];

/** Names of the functions that were called. */
async function calledDuring(play: () => void): Promise<ReadonlySet<string>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', {callCount: true, detailed: false});
  play();
  const {result} = await session.post('Profiler.takePreciseCoverage');
  session.disconnect();
  const functions = result
    .filter(({url}) => url.includes('/src/'))
    .flatMap((script) => script.functions);
  const called = functions.filter(({ranges}) => (ranges[0]?.count ?? 0) > 0);
  return new Set(called.map(({functionName}) => functionName));
}

describe('docs/internals/architecture.md', () => {
  test('shows the projects and their references', () => {
    expectPart({page: path, after: '```mermaid\n', before: '```'}, pictureOf(projects()));
  });

  test('shows the folders of the engine', () => {
    const [, engine = ''] = text.split('\n### Directories\n');
    const begin = '```mermaid\n';
    const after = `\n### Directories\n${engine.slice(0, engine.indexOf(begin))}${begin}`;
    expectPart({page: path, after, before: '```'}, pictureOf(engineFolders()));
  });

  test.each(['engine', 'cli', 'config', 'daemon'])('names each folder of %s', (module) => {
    const folders = sources
      .map((file) => file.path.split('/'))
      .filter((parts) => parts[1] === module && parts.length > 3)
      .map((parts) => parts[2]!);
    const [, table = ''] = text.split('\n### Directories\n');
    const [, row = ''] = table.split(`\n| \`${module}\` | \``);
    const named = [...`\`${row.split('\n')[0]!}`.matchAll(/`([\w-]+)`/g)].map((match) => match[1]!);
    expect(named.toSorted()).toEqual([...new Set(folders)].toSorted());
  });

  test.each(walks)('names the files of: %s', (heading) => {
    const stations = stationsBelow(heading);
    expect(stations.length).toBeGreaterThan(5);
    const rows = stations.map((station) => {
      const file = fileOf(station);
      const link = `[${file.slice('src/'.length)}](../../${file})`;
      return `| ${link} \`${station.name}\` | ${station.does} |\n`;
    });
    const [, section = ''] = text.split(`\n## ${heading}\n`);
    const intro = section.slice(0, section.indexOf('|---|---|\n') + '|---|---|\n'.length);
    expectPart({page: path, after: `\n## ${heading}\n${intro}`}, rows.join(''));
  });

  test('names functions of the engine that a takeover and a command call', async () => {
    const lines = ['cluster disks=1', 'service web', 'boot node1', 'boot node2'];
    const stage = new Stage(lines.join('\n'));
    const called = await calledDuring(() => {
      stage.run(20_000);
      stage.do('ha node1 switch web --to node2');
      stage.run(20_000);
      stage.do('crash node2');
      stage.run(60_000);
    });
    const simulated = walks
      .flatMap(stationsBelow)
      .filter((station) => /^src\/(?:engine|ownership|judge|failover\/plan)/.test(fileOf(station)))
      .map(({name}) => name);
    expect(simulated.length).toBeGreaterThan(10);
    expect(simulated.filter((name) => !called.has(name))).toEqual([]);
  });
});
