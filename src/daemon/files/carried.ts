/**
 * Decides which files of the configuration directory belong to the cluster, and which to one node.
 * The decision rests on the texts of the files and not on the parsed configuration, because every
 * node must come to the same result.
 */

import {posix} from 'node:path';
import {silent} from '../../config/findings/findings.ts';
import {readIni} from '../../config/read/ini.ts';
import {mapBounded} from '../../base/host/bounded.ts';
import {fileBytesMax} from '../../config/findings/limits.ts';
import {serviceOfFile, isConfigFile} from '../../config/service/service-names.ts';
import {limits} from '../../base/common/limit-table.ts';
import {digestOf, foldersAbove, keyFile, markOf, type Contents, type Marks} from './marks.ts';
import {contentOf, isTooLarge, parallelMax, type Content, type Tree} from './tree.ts';

/** The files of the cluster, as one node has them at one moment. */
export interface Snapshot {
  readonly marks: Marks;
  readonly digest: string;
  readonly contents: Contents;
  /** Paths that no node may change or remove for another, and why. */
  readonly spared: ReadonlyMap<string, string>;
  /** The other files in the directory that are not carried, without the package's examples. */
  readonly unnamed: readonly string[];
  /** The absolute paths that the configuration names, each with `true` if it is per node. */
  readonly named: ReadonlyMap<string, boolean>;
}

/** A path in a value, and the reason why it belongs to one node. Null if it does not. */
type Mention = readonly [path: string, own: string | null];

const groups = ['nodes', 'drpnodes', 'encapnodes'];
const commandKeys = ['script', 'start', 'stop', 'check'];
const certificates = /^(?:web (?:certificate|key)|arbitrator#\S* (?:cert|key)_file)$/;
/** Other commands maintain these files. */
const neverCarried = new Set([keyFile, 'web-tokens', 'web-tokens.revoked', 'array-proxy.ini']);

export const looksLikeScript = (path: string): boolean => /\.(?:(?:ba|k)?sh|p[ly]|rb)$/.test(path);

/** `kept` has the paths that stay carried although nothing names them any more. */
export async function snapshotOf(
  tree: Tree,
  directory: string,
  kept: Pick<ReadonlySet<string>, 'has'>,
): Promise<Snapshot> {
  const mentions = await mentionsIn(tree, directory);
  const spared = new Map<string, string>();
  for (const [path, own] of mentions) {
    const relative = path.slice(directory.length + 1);
    if (own !== null && path.startsWith(`${directory}/`)) spared.set(relative, own);
  }
  const carried = new Set<string>();
  const unnamed: string[] = [];
  for (const [path, item] of tree) {
    const above = foldersAbove(path);
    const root = above.at(-1) ?? path;
    if (neverCarried.has(path) || [path, ...above].some((one) => spared.has(one))) continue;
    const name = root.endsWith('.d') ? root.slice(0, -2) : null;
    const ofService = name !== null && (tree.has(`${name}.conf`) || tree.has(`${name}.env`));
    const isWhole = ofService || root === 'secrets' || root === 'configs';
    if (item.kind === 'folder') {
      if (ofService && path === root) carried.add(path);
      continue;
    }
    // An empty file that a command names is a flag of this node.
    const isNamed =
      item.size > 0 && [path, ...above].some((at) => mentions.has(`${directory}/${at}`));
    const isScript = (item.mode & 0o111) !== 0 || looksLikeScript(path);
    if (!(isWhole || isNamed || isScript || isConfigFile(path) || kept.has(path))) {
      if (!path.endsWith('.example')) unnamed.push(path);
    } else if (isTooLarge(item) && !isConfigFile(path)) {
      spared.set(path, `it is larger than ${fileBytesMax} bytes`);
    } else for (const one of [path, ...above]) carried.add(one);
  }
  const named = new Map([...mentions].map(([path, own]) => [path, own !== null]));
  const {marks, contents} = await readMarks(tree, [...carried]);
  return {marks, contents, digest: digestOf(marks), spared, unnamed: unnamed.sort(), named};
}

/** Reads those of the paths that exist. Rejects if together they are too large. */
export async function readMarks(
  tree: Tree,
  paths: readonly string[],
): Promise<Pick<Snapshot, 'marks' | 'contents'>> {
  const found = paths.filter((path) => tree.has(path));
  const {most} = limits.files.appliedBytes;
  const files = found.map((path) => tree.get(path)!).filter((one) => one.kind === 'file');
  if (files.reduce((sum, one) => sum + (isTooLarge(one) ? 0 : one.size), 0) > most) {
    throw new Error(`together the configuration files exceed the limit of ${most} bytes`);
  }
  const marks = new Map<string, string>();
  const contents = new Map<string, Buffer>();
  await mapBounded(found, parallelMax, async (path) => {
    const item = tree.get(path)!;
    const {bytes, sum} = await contentOf(item);
    marks.set(path, markOf(item.kind, item.mode, sum));
    contents.set(sum, bytes);
  });
  return {marks, contents};
}

const parsed = new WeakMap<Content, {readonly file: string; readonly all: readonly Mention[]}>();

/** A path is per node only if every mention of it is. */
async function mentionsIn(tree: Tree, directory: string): Promise<Map<string, string | null>> {
  const mentions = new Map<string, string | null>();
  await mapBounded([...tree.keys()].filter(isConfigFile), parallelMax, async (file) => {
    const content = await contentOf(tree.get(file)!);
    if (parsed.get(content)?.file !== file) {
      parsed.set(content, {file, all: mentionsOf(file, content.bytes.toString(), directory)});
    }
    for (const [path, own] of parsed.get(content)!.all) {
      if (mentions.get(path) !== null) mentions.set(path, own);
    }
  });
  // The directory itself, and the folders that are carried whole, say nothing about a file.
  for (const path of mentions.keys()) {
    const relative = path.slice(directory.length + 1);
    const isWhole = /^(?:secrets|configs|[^/]*\.d|)$/.test(relative) || isConfigFile(relative);
    if (isWhole && path.startsWith(directory)) mentions.delete(path);
  }
  return mentions;
}

function mentionsOf(file: string, text: string, directory: string): readonly Mention[] {
  const service = serviceOfFile(file) ?? '';
  const pathsIn = (value: string): readonly string[] => {
    const expanded = value
      .replaceAll('{initd}', `{etc}/${service}.d`)
      .replaceAll('{etc}', directory)
      .replaceAll(/\{(?:svc)?name\}/g, service);
    const words = expanded.match(/(?<![^\s"'=,:<@])\/[^\s"',;:<>|&()]+/g) ?? [];
    return words.map((word) => posix.normalize(word).replace(/(?<=.)\/$/, ''));
  };
  if (!file.includes('.')) return pathsIn(text.replaceAll(/^\s*#.*/gm, '')).map((at) => [at, null]);
  return readIni(file, text, silent).sections.flatMap(({name, entries}) =>
    entries.flatMap(({key, scope, raw}) => {
      const isScoped = scope !== null && !groups.includes(scope);
      const isCertificate = certificates.test(`${name} ${key}`);
      const plain = isCertificate ? 'each node has its own certificate' : null;
      const own = isScoped ? `${key}@${scope} refers to it for one node only` : plain;
      // A command without a folder is looked up in NAME.d.
      const [program = ''] = raw.split(/\s/, 1);
      const isLocal = service !== '' && commandKeys.includes(key) && /^\w/.test(program);
      const local = isLocal ? [`${directory}/${service}.d/${program}`] : [];
      return [...pathsIn(raw), ...local].map((path): Mention => [path, own]);
    }),
  );
}
