/** Reads keepalived.conf and the files that it includes. No file is changed. */

import {glob} from 'node:fs/promises';
import {basename, dirname, relative, resolve} from 'node:path';
import {readBounded} from '../../../base/host/bounded.ts';
import {fileBytesMax} from '../../../config/findings/limits.ts';
import {isName} from '../../../base/common/ids.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {blocksOf} from '../keepalived/blocks.ts';
import {planOf} from '../keepalived/convert.ts';
import {conditionNames, linesFor, withoutComment, type SourceLine} from '../keepalived/lines.ts';
import {peerAddresses} from '../keepalived/links.ts';
import {codeLines, pathsIn, scriptStatements} from '../keepalived/scripts.ts';
import type {KeepalivedSource, NodeView} from '../keepalived/view.ts';
import {Notes} from '../notes.ts';
import {filesOf} from '../plan.ts';
import type {Imported} from '../types.ts';
import {addressesOf, namesOf, readText, type SourceOptions} from './source.ts';

const filesMax = 256;
const nestingMax = 10;

export async function readKeepalived(options: SourceOptions): Promise<Result<Imported, string>> {
  const notes = new Notes();
  const {path, ownNode} = options;
  const reading: Reading = {root: dirname(path), notes, lines: [], files: 0};
  const fault = await readInto(reading, path, 0);
  if (fault !== null) return err(`cannot read ${path}: ${fault}`);
  const viewOf = ({node, id}: Identity): NodeView => {
    const {lines, excess} = linesFor(reading.lines, id);
    const {statements, faults} = blocksOf(lines);
    if (excess !== null)
      notes.missing(
        excess,
        'the configuration has too many lines, or a line is too long: the rest was not read',
      );
    for (const {text, file, line} of faults) notes.missing({file, line}, text);
    return {node, statements};
  };
  const conditions = conditionNames(reading.lines).filter(isName);
  const first = viewOf({node: ownNode, id: shortName(ownNode)});
  const peers = peerAddresses(first);
  const nodeOfAddress = await nodesByAddress(peers, options);
  const identities = identitiesOf(options, conditions, [...nodeOfAddress.values()]);
  if (!identities.ok) return identities;
  const views = identities.value.map(viewOf);
  const own = views.find(({node}) => node === ownNode) ?? views[0]!;
  const isForAll = conditions.length > 0;
  const host = {...(await readScripts(views)), users: await readUsers()};
  const source = {views, ownNode: own.node, isForAll, nodeOfAddress, notes, ...host};
  return ok(filesOf(planOf(source, path)));
}

/** Reads the scripts that the commands name, and the shell scripts that those name. */
async function readScripts(
  views: readonly NodeView[],
): Promise<Pick<KeepalivedSource, 'scripts' | 'unread'>> {
  const statements = views.flatMap((view) => scriptStatements(view.statements));
  const paths = new Set(statements.flatMap(({words}) => pathsIn(words[1] ?? '')));
  const scripts = new Map<string, string>();
  const unread = new Set<string>();
  for (const path of paths) {
    if (scripts.size >= filesMax) break;
    const read = await readBounded(path, fileBytesMax);
    // A large file, or one with a zero byte, is a compiled program.
    if ('failure' in read) {
      if (read.failure !== 'too-large' && !systemProgram.test(path)) unread.add(path);
    } else if (!read.bytes.includes(0)) {
      const text = read.bytes.toString('utf8');
      scripts.set(path, text);
      const called = codeLines(text).flatMap((line) => pathsIn(line));
      for (const next of called.filter((one) => one.endsWith('.sh'))) paths.add(next);
    }
  }
  return {scripts, unread};
}

const systemProgram = /^\/(?:(?:usr\/)?s?bin\/[^.]*$|dev\/)/;

async function readUsers(): Promise<ReadonlySet<string>> {
  const text = await readText('/etc/passwd');
  return new Set(text.ok ? text.value.split('\n').map((line) => line.split(':')[0]!) : []);
}

interface Identity {
  readonly node: string;
  /**
   * The name by which conditional lines (`@NAME ...`) in keepalived.conf refer to the node. This is
   * its short host name, or the name given with `keepalived -i`.
   */
  readonly id: string;
}

const shortName = (node: string): string => node.split('.')[0]!;

/**
 * Finds the cluster's nodes. Their names are taken from the first of these that exists: the option
 * `--nodes`, conditional lines such as `@node1 ...`, or the unicast peers. Returns an error if no
 * other node is found.
 */
function identitiesOf(
  {path, ownNode, nodes}: SourceOptions,
  conditions: readonly string[],
  peers: readonly string[],
): Result<readonly Identity[], string> {
  const named = nodes ?? [...new Set([ownNode, ...(conditions.length > 0 ? conditions : peers)])];
  const known = named.filter(
    (node, at) => named.findIndex((other) => shortName(other) === shortName(node)) === at,
  );
  const isById =
    conditions.length > 0 && !known.some((node) => conditions.includes(shortName(node)));
  const isForeign =
    conditions.length > 0 && nodes === null && !conditions.includes(shortName(ownNode));
  if (isById || isForeign) {
    if (nodes?.length === conditions.length) {
      return ok(nodes.map((node, at) => ({node, id: conditions[at]!})));
    }
    const ids = conditions.join(',');
    const text =
      `${path} has conditional lines (@NAME) for ${ids}, ` +
      'but ha cannot tell which nodes these names stand for';
    return err(`${text}\nList the matching nodes in the same order: --nodes NODE1,NODE2`);
  }
  if (known.length > 1) return ok(known.map((node) => ({node, id: shortName(node)})));
  return err(
    `${path} does not name the other nodes\nList all nodes: --nodes ${ownNode},OTHER-NODE`,
  );
}

async function nodesByAddress(
  peers: readonly string[],
  {ownNode, nodes}: SourceOptions,
): Promise<ReadonlyMap<string, string>> {
  if (nodes === null) {
    const isShort = !ownNode.includes('.');
    const names = [...(await namesOf(peers))].map(
      ([address, name]) => [address, isShort ? shortName(name) : name] as const,
    );
    return new Map(names.filter(([, name]) => isName(name)));
  }
  if (peers.length === 0) return new Map();
  return new Map([...(await addressesOf(nodes))].map(([node, address]) => [address, node]));
}

interface Reading {
  readonly root: string;
  readonly notes: Notes;
  readonly lines: SourceLine[];
  files: number;
}

/**
 * Adds the lines of a file and of the files that it includes. Returns null, or why the file can not
 * be read.
 */
async function readInto(reading: Reading, path: string, depth: number): Promise<string | null> {
  reading.files += 1;
  const text = await readText(path);
  if (!text.ok) return text.error;
  const folder = dirname(path);
  const inside = relative(reading.root, path);
  const file = inside.startsWith('..') ? path : inside || basename(path);
  for (const [at, line] of text.value.split(/\r\n|\n|\r/).entries()) {
    const place = {file, line: at + 1};
    const include = /^include[rmwba]?\s+(.+)$/.exec(withoutComment(line));
    if (include === null) reading.lines.push({...place, text: line, folder});
    else await includeInto(reading, {...place, folder, text: include[1]!.trim()}, depth + 1);
  }
  return null;
}

async function includeInto(reading: Reading, line: SourceLine, depth: number): Promise<void> {
  const {folder, text, file, line: number} = line;
  const place = {file, line: number};
  const name = text.replaceAll(/^["']|["']$/g, '');
  const pattern = resolve(folder, name.replaceAll('**', '*'));
  const found: string[] = [];
  for await (const path of glob(pattern)) {
    found.push(path);
    if (found.length > filesMax) break;
  }
  if (found.length === 0) reading.notes.missing(place, `include ${name}: no such file`);
  for (const path of found.sort()) {
    const isTooMuch = reading.files >= filesMax || depth > nestingMax;
    const fault = isTooMuch ? 'too many included files' : await readInto(reading, path, depth);
    if (fault !== null) reading.notes.missing(place, `include ${path}: ${fault}`);
  }
}
