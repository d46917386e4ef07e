/**
 * Lists the differences between the configuration files of two nodes, by file and key, so that an
 * operator does not have to compare them. Secret values are compared but never shown.
 */

import {silent} from '../findings/findings.ts';
import {readIni, unquote} from '../read/ini.ts';
import {isSecretName} from '../../base/common/secret-names.ts';

/**
 * The contents of one file in a form that can be compared. For an INI file, it maps `[section]
 * key@scope` to the value. For a file without sections, it maps each line to an empty string.
 */
export type FileEntries = Readonly<Record<string, string>>;

/**
 * The configuration files of one node, by file name. A folder such as `web.d` has an entry too,
 * which maps the path of each file in the folder to the file's checksum and mode.
 */
export type FileTable = Readonly<Record<string, FileEntries>>;

/** The maximum number of differences shown for a pair of nodes. The rest are only counted. */
export const differencesMax = 12;
/** Longer values are shortened to this many characters in the output. */
const valueCharsShown = 60;
/** The maximum number of entries that are compared per file. */
export const entriesMax = 4_096;

/**
 * Parses a file into its keys and values. Secret values are passed through `hide`, which must
 * return a text that can be compared but does not reveal the secret.
 */
export function entriesOf(
  file: string,
  text: string,
  hide: (value: string) => string,
): FileEntries {
  const entries = /\.(?:conf|env)$/.test(file) ? iniEntries(file, text, hide) : lineEntries(text);
  return Object.fromEntries(entries.slice(0, entriesMax));
}

function iniEntries(
  file: string,
  text: string,
  hide: (value: string) => string,
): readonly (readonly [string, string])[] {
  return readIni(file, text, silent).sections.flatMap((section) =>
    section.entries.map(({key, scope, raw}) => {
      const name = `[${section.name}] ${key}${scope === null ? '' : `@${scope}`}`;
      const value = unquote(raw);
      const isLogin = key === 'check_send' || (key === 'check_url' && /[@?]/.test(value));
      return [name, isSecretName(key) || isLogin ? `${hiddenMark}${hide(value)}` : value] as const;
    }),
  );
}

const hiddenMark = '\u0000';

function lineEntries(text: string): readonly (readonly [string, string])[] {
  return text
    .split('\n')
    .map((line) => line.trim().replaceAll(/\s+/g, ' '))
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => [line, ''] as const);
}

/**
 * The labels of the two compared nodes in the output: a node name, or `here` for the local node.
 */
export interface SideNames {
  readonly ours: string;
  readonly theirs: string;
}

/** Returns one line of text for each difference, in the order of files and keys. */
export function differenceLines(
  ours: FileTable,
  theirs: FileTable,
  names: SideNames,
): readonly string[] {
  const files = [...new Set([...Object.keys(ours), ...Object.keys(theirs)])].sort();
  const lines = files.flatMap((file) => fileLines(file, ours[file], theirs[file], names));
  const rest = lines.length - differencesMax;
  return rest <= 0 ? lines : [...lines.slice(0, differencesMax), `and ${rest} more`];
}

function fileLines(
  file: string,
  ours: FileEntries | undefined,
  theirs: FileEntries | undefined,
  names: SideNames,
): readonly string[] {
  if (ours === undefined) return [`${file}: only ${at(names.theirs)}`];
  if (theirs === undefined) return [`${file}: only ${at(names.ours)}`];
  const keys = [...new Set([...Object.keys(ours), ...Object.keys(theirs)])];
  const differing = keys.filter((key) => ours[key] !== theirs[key]);
  // A name that ends in `.d` is a folder, and needs its own wording. Each key of a folder is the
  // path of a file, and the value holds the checksum and mode of that file.
  const isFolder = file.endsWith('.d');
  return differing.map((key) =>
    isFolder
      ? `${shown(key)}: ${inFolder(ours[key], theirs[key], names)}`
      : `${file} ${shown(key)}: ${sides(ours[key], theirs[key], names)}`,
  );
}

function at(name: string): string {
  return name === 'here' ? 'here' : `on ${name}`;
}

function sides(ours: string | undefined, theirs: string | undefined, names: SideNames): string {
  const isBare = (ours ?? theirs) === '';
  const [here, there] = [at(names.ours), at(names.theirs)];
  if (ours === undefined) return isBare ? `only ${there}` : `${quoted(theirs!)} only ${there}`;
  if (theirs === undefined) return isBare ? `only ${here}` : `${quoted(ours)} only ${here}`;
  if (ours.startsWith(hiddenMark)) return 'the values differ (not shown)';
  return `${quoted(ours)} ${here}, ${quoted(theirs)} ${there}`;
}

function inFolder(ours: string | undefined, theirs: string | undefined, names: SideNames): string {
  if (ours === undefined) return `only ${at(names.theirs)}`;
  if (theirs === undefined) return `only ${at(names.ours)}`;
  const [[sum, mode = ''], [otherSum, otherMode = '']] = [ours.split(' '), theirs.split(' ')];
  if (sum !== otherSum) return 'the contents differ';
  return `mode ${mode} ${at(names.ours)}, ${otherMode} ${at(names.theirs)}`;
}

function quoted(value: string): string {
  return value.startsWith(hiddenMark) ? 'a value (not shown)' : `"${shown(value)}"`;
}

function shown(value: string): string {
  return value.length > valueCharsShown ? `${value.slice(0, valueCharsShown)}...` : value;
}

/**
 * The checksums of a node's configuration: one under `cluster` for the cluster settings, and one
 * under `service NAME` for each service. They must be the same on all nodes.
 */
export type Parts = Readonly<Record<string, string>>;

/** Returns the names of the checksums that differ between two nodes. */
export function differingParts(here: Parts, there: Parts): readonly string[] {
  const names = [...new Set([...Object.keys(here), ...Object.keys(there)])].sort();
  return names.filter((name) => here[name] !== there[name]);
}
