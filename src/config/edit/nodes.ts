/**
 * The edits that add, replace or remove a node: in cluster.conf, in the service files, and in the
 * files of OpenHA. They work on the texts alone. So the operator may write `key@NEW` beforehand,
 * although that is an error until the node is listed.
 */

import {err, ok, type Result} from '../../base/common/result.ts';
import {findKey, setKey} from './ini.ts';
import type {Refusal, Renaming} from './services.ts';
import {silent} from '../findings/findings.ts';
import {unquote, type IniEntry, type IniSection} from '../read/ini.ts';
import {fieldLines} from '../read/openha-lines.ts';
import {
  changedTexts,
  eachWord,
  rewriteFields,
  rewriteIni,
  sectionsOf,
  withLastWord,
  wordsOf,
  type EntryChange,
} from './rewrite-ini.ts';
import {serviceOfFile, clusterFile} from '../service/service-names.ts';
import {slotBlocksMax} from '../findings/limits.ts';
import {isVolumeSection} from '../../drivers/disk/drbd/config/volume-section.ts';

type Texts = ReadonlyMap<string, string>;

/** The keys whose words are nodes, in cluster.conf or in a service file. */
const listKeys = ['nodes', 'drpnode', 'drpnodes', 'flex_primary', 'drp_flex_primary', 'always_on'];
/** Which fields of a line are nodes, in each file of OpenHA. */
const nodeFields: ReadonlyMap<string, readonly number[]> = new Map([
  ['nodes', [0]],
  ['monitor', [0]],
  ['services', [2, 3]],
]);

const isIni = (file: string): boolean => file === clusterFile || serviceOfFile(file) !== null;
const isSame = (word: string | null, node: string): boolean =>
  word?.toLowerCase() === node.toLowerCase();

function listsNodes({key}: IniEntry, {name}: IniSection): boolean {
  if (key === 'always_on' || key === 'read_replicas') return true;
  return listKeys.includes(key) && /^(?:cluster|DEFAULT|alert#.*)$/.test(name);
}

/** The level of a section `[fence#NODE]` or `[fence#NODE.2]`: '' or '.2'. Null for others. */
function fenceLevel(section: string, node: string): string | null {
  const level = section.slice(`fence#${node}`.length);
  return section.startsWith(`fence#${node}`) && /^(?:\.[2-9])?$/.test(level) ? level : null;
}

/** The names of the fence sections of a node. */
export function fenceSections(cluster: string, node: string): readonly string[] {
  return sectionsOf(cluster).flatMap(({name}) => (fenceLevel(name, node) === null ? [] : [name]));
}

/** The nodes of the cluster, in their order. */
export function listedNodes(texts: Texts): readonly string[] {
  const path = {section: 'cluster', key: 'nodes', scope: null};
  const entry = findKey(texts.get(clusterFile) ?? '', path);
  if (entry !== null) return wordsOf(entry);
  return fieldLines('nodes', texts.get('nodes') ?? '', silent).map(({fields}) => fields[0]!);
}

/** Adds a node to the end of the cluster's list. Returns the new text of each file that changes. */
export function addNode(texts: Texts, node: string): Result<Texts, Refusal> {
  const nodes = listedNodes(texts);
  if (nodes.includes(node)) return ok(new Map());
  const slotted = withSlots(texts.get(clusterFile) ?? '', nodes, node);
  if (!slotted.ok) return slotted;
  const changed = changedTexts(texts, (file, text) => {
    if (file === 'nodes') return `${text}${/(?:^|\n)$/.test(text) ? '' : '\n'}${node}\n`;
    if (file !== clusterFile) return text;
    return rewriteIni(slotted.value, {
      entry: (entry, {name}) =>
        name === 'cluster' && entry.key === 'nodes' ? withLastWord(entry, node) : {},
    });
  });
  return ok(changed);
}

/** Adds a node as the last choice of each service that lists all the other nodes in `nodes`. */
export function addToServices(texts: Texts, node: string): Texts {
  const others = listedNodes(texts).filter((name) => name !== node);
  return changedTexts(texts, (file, text) => {
    // A DRBD volume has exactly two nodes.
    if (serviceOfFile(file) === null || sectionsOf(text).some(isVolumeSection)) return text;
    return rewriteIni(text, {
      entry(entry, section) {
        if (section.name !== 'DEFAULT' || entry.key !== 'nodes') return {};
        const isNamed = section.entries.some(
          (one) => listsNodes(one, section) && wordsOf(one).includes(node),
        );
        const hasAll = others.every((name) => wordsOf(entry).includes(name));
        return hasAll && !isNamed ? withLastWord(entry, node) : {};
      },
    });
  });
}

/** Adds a node as a read replica to each service that has a PostgreSQL database. */
export function addReadReplica(texts: Texts, node: string): Result<Texts, Refusal> {
  const edited = new Map<string, string>();
  for (const [file, text] of texts) {
    const databases = serviceOfFile(file) === null ? [] : sectionsOfType(text, 'postgresql');
    if (databases.length === 0) continue;
    const lists = [
      {section: 'DEFAULT', key: 'nodes', scope: null},
      ...databases.map(({name}) => ({section: name, key: 'read_replicas', scope: null})),
    ];
    edited.set(file, text);
    for (const path of lists) {
      const entry = findKey(text, path);
      const words = entry === null ? [] : wordsOf(entry);
      // A reference such as {clusternodes} includes the new node already.
      if (words.some((word) => word === node || word.startsWith('{'))) continue;
      const set = setKey(edited.get(file)!, path, [...words, node].join(' '));
      if (!set.ok) return err({message: `${file}: ${set.error.message}`, hint: 'Run: ha check'});
      edited.set(file, set.value);
    }
  }
  if (edited.size > 0) return ok(edited);
  const hint = `To add ${node} as an ordinary node, leave out --replica.`;
  return err({message: 'no service has a section with type = postgresql', hint});
}

function sectionsOfType(text: string, type: string): readonly IniSection[] {
  const namesType = ({key, raw}: IniEntry): boolean =>
    key === 'type' && unquote(raw).toLowerCase() === type;
  return sectionsOf(text).filter(({entries}) => entries.some(namesType));
}

/**
 * Puts a node in the place of another one. It inherits its rank, its slots, its `key@node` values
 * and its fence sections, except for those that the files already have for the new name.
 */
export function replaceNode(texts: Texts, {from, to}: Renaming): Texts {
  const swap = (word: string): string => (isSame(word, from) ? to : word);
  const entry = (one: IniEntry, section: IniSection): EntryChange | null => {
    const hasNew = section.entries.some(({key, scope}) => key === one.key && isSame(scope, to));
    if (isSame(one.scope, from) && hasNew) return null;
    const scope = isSame(one.scope, from) ? {scope: to} : {};
    if (listsNodes(one, section)) return {...scope, ...eachWord(swap)};
    if (section.name !== 'DEFAULT') return scope;
    if (one.key === 'constraints') {
      return {...scope, value: (part) => part.replaceAll(/(?<=["'])[\w.-]+(?=["'])/g, swap)};
    }
    if (one.key !== 'parents') return scope;
    return {...scope, ...eachWord((word) => word.replace(/(?<=@).*/, swap))};
  };
  const hasFence = fenceSections(texts.get(clusterFile) ?? '', to).length > 0;
  const section = (name: string): string | null => {
    const level = fenceLevel(name, from);
    if (level === null) return name;
    return hasFence ? null : `fence#${to}${level}`;
  };
  return changedTexts(texts, (file, text) => {
    const places = nodeFields.get(file);
    if (places === undefined) return isIni(file) ? rewriteIni(text, {section, entry}) : text;
    return rewriteFields(text, (fields) =>
      fields.map((field, at) => (places.includes(at) ? swap(field) : field)),
    );
  });
}

/** Removes a node with all that is written for it. The other nodes keep their slots. */
export function removeNode(texts: Texts, node: string): Result<Texts, Refusal> {
  const need = needOf(texts, node);
  if (need !== null) return err(need);
  const isOther = (word: string): boolean => !isSame(word, node);
  const entry = (one: IniEntry, section: IniSection): EntryChange | null => {
    if (isSame(one.scope, node)) return null;
    if (!listsNodes(one, section) || wordsOf(one).every(isOther)) return {};
    return wordsOf(one).some(isOther) ? eachWord((word) => (isOther(word) ? word : null)) : null;
  };
  const section = (name: string): string | null => (fenceLevel(name, node) === null ? name : null);
  const changed = changedTexts(texts, (file, text) => {
    if (file === 'nodes' || file === 'monitor') {
      return rewriteFields(text, (fields) => (isOther(fields[0]!) ? fields : null));
    }
    if (!isIni(file)) return text;
    const pinned = file === clusterFile ? pinSlots(text, listedNodes(texts), node) : text;
    return rewriteIni(pinned, {section, entry});
  });
  return ok(changed);
}

/** Finds a line that makes no sense without the node. */
function needOf(texts: Texts, node: string): Refusal | null {
  const hint = 'Change or remove that line, then repeat this command.';
  const pair = fieldLines('services', texts.get('services') ?? '', silent).find(({fields}) =>
    fields.slice(2, 4).includes(node),
  );
  if (pair !== undefined) {
    const message = `services:${pair.line}: ${node} is one of the two nodes of ${pair.fields[0]}`;
    return {message, hint};
  }
  for (const [file, text] of [...texts].filter(([name]) => isIni(name))) {
    const entries = sectionsOf(text).flatMap((section) =>
      section.entries.filter((one) => one.key === 'parents' || listsNodes(one, section)),
    );
    for (const entry of entries) {
      const {key, line} = entry;
      const words = wordsOf(entry);
      if (key === 'nodes' && isSame(words.join(), node)) {
        return {message: `${file}:${line}: ${node} is the only node in "nodes"`, hint};
      }
      if (key === 'parents' && words.some((word) => isSame(word.split('@')[1] ?? null, node))) {
        return {message: `${file}:${line}: "parents" needs a service on ${node}`, hint};
      }
    }
  }
  return null;
}

// Keeps the slots on the heartbeat disks in their places when the list of nodes changes. A slot
// that moved would be read by one node where another one has not written yet.

interface Disk {
  readonly section: string;
  /** True if the file has the slots. Otherwise they follow from the order of the nodes. */
  readonly isWritten: boolean;
  readonly slots: ReadonlyMap<string, number>;
  readonly blocks: number;
}

function disksOf(text: string, nodes: readonly string[]): readonly Disk[] {
  return sectionsOf(text).flatMap(({name: section, entries}) => {
    const value = (key: string, scope: string | null = null): string | undefined => {
      const entry = findKey(text, {section, key, scope});
      return entry === null ? undefined : unquote(entry.raw);
    };
    if (!section.startsWith('hb#') || value('type') !== 'disk') return [];
    const size = value('slot_blocks');
    const isWritten = entries.some(({key}) => key === 'slot');
    const slotOf = (node: string, rank: number): number =>
      isWritten
        ? Number(value('slot', node) ?? value('slot'))
        : rank * Number(size ?? slotBlocksMax);
    const slots = new Map(nodes.map((node, rank) => [node, slotOf(node, rank)]));
    const starts = [...slots.values()].toSorted((one, other) => one - other);
    const gaps = starts.slice(1).map((start, at) => start - starts[at]!);
    return [{section, isWritten, slots, blocks: Number(size ?? Math.min(slotBlocksMax, ...gaps))}];
  });
}

function withNumber(text: string, section: string, name: string, value: number): string {
  const [key = '', scope = null] = name.split('@');
  const edited = setKey(text, {section, key, scope}, String(value));
  // Only a file with a syntax error refuses a number, and the check of the files reports that.
  return edited.ok ? edited.value : text;
}

/** Writes down the slots and their size, where they would change without the node `gone`. */
function pinSlots(text: string, nodes: readonly string[], gone: string): string {
  const staying = nodes.filter((node) => node !== gone);
  const after = disksOf(text, staying);
  let pinned = text;
  for (const [at, {section, slots, blocks}] of disksOf(text, nodes).entries()) {
    const next = after[at]!;
    if (staying.some((node) => next.slots.get(node) !== slots.get(node)) && !next.isWritten) {
      for (const node of staying) {
        pinned = withNumber(pinned, section, `slot@${node}`, slots.get(node)!);
      }
    }
    if (next.blocks > blocks) pinned = withNumber(pinned, section, 'slot_blocks', blocks);
  }
  return pinned;
}

/**
 * Gives a new node a slot on each disk whose slots are written down. It gets the place that a
 * removed node has left before the last slot. What follows the last slot may belong to others.
 */
function withSlots(text: string, nodes: readonly string[], added: string): Result<string, Refusal> {
  let edited = text;
  for (const {section, isWritten, slots, blocks} of disksOf(text, nodes)) {
    if (!isWritten || findKey(text, {section, key: 'slot', scope: added}) !== null) continue;
    const starts = [...slots.values()];
    const end = Math.max(...starts) + blocks;
    // Slots that begin further back were placed by hand, behind something else.
    const first = starts.every((start) => start <= nodes.length * blocks) ? [0] : [];
    const free = [...first, ...starts.map((start) => start + blocks)]
      .filter((start) => !starts.includes(start) && starts.includes(start + blocks))
      .toSorted((one, other) => one - other)[0];
    if (free === undefined) {
      return err({
        message: `[${section}] of cluster.conf lacks the key "slot@${added}"`,
        hint:
          `If nothing else uses the blocks from ${end} on, run: ` +
          `ha node add ${added} --kw ${section}.slot=${end}`,
      });
    }
    edited = withNumber(edited, section, `slot@${added}`, free);
  }
  return ok(edited);
}
