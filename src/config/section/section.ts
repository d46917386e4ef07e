/**
 * Reads and validates one section of a configuration file. Each error is reported only once.
 *
 * A key can have a different value on each node:
 * - A key may be limited to a node, as in `dev@node1`. If several entries match a node, OpenSVC's
 *   precedence rules choose among them.
 * - In a service file, a value may refer to other values, so it is evaluated and checked per node.
 *
 * A key that is missing from the section may be inherited from [DEFAULT].
 */

import {quote, type Report} from '../findings/findings.ts';
import {unquote, type IniEntry, type IniSection} from '../read/ini.ts';
import type {KeySpec, KeyTable, KeyValue, ValueOrDefault} from '../read/key-spec.ts';
import {reportSwallowed} from './swallowed.ts';
import {adviceOn, typeHint} from './key-advice.ts';
import {isActionKey} from './action-keys.ts';
import type {KeyFate} from './known-keys.ts';
import {canonicalKey} from '../language/aliases.ts';
import type {Language} from '../language/language.ts';
import {inForce, isEmptyScope, nobody, scopeWords} from '../language/members.ts';
import {checkSources} from '../read/shell-command.ts';
import {mayRefer} from '../language/template.ts';
import {nearest} from '../read/nearest.ts';
import {ownNodeSuffix, readInstances} from '../read/own-node.ts';
import type {Place} from '../findings/place.ts';
import {checkValue, readBoolean, refersToOthers, type CheckedValue} from '../read/value.ts';

export interface SectionContext {
  readonly report: Report;
  /**
   * The node names that may follow `@` in a key, such as `dev@node1`. If the list is empty, the
   * nodes are unknown, and any name is accepted.
   */
  readonly nodes: readonly string[];
  /**
   * Decides how to treat a key that is not in the section's table of keys: ignore it, report it or
   * refuse it. `section` is the name of the section.
   */
  readonly fate?: (key: string, section: string) => KeyFate;
  /**
   * Evaluates references such as `{name}` in values. It is set only for service files. If it is
   * absent, references are not supported, and a key can only have the suffix `@nodes` or `@NODE`,
   * where NODE is a node name.
   */
  readonly language?: Language;
  /** The file's [DEFAULT] section, from which missing keys are inherited. */
  readonly inherited?: IniSection | null;
}

/**
 * The validated values of one section. An invalid value has already been reported, and counts as
 * missing.
 */
export interface Section<Keys extends KeyTable> {
  /** The name of the section, such as `ip#0`. Empty if the file lacks the section. */
  readonly name: string;
  readonly place: Place;
  get<Key extends keyof Keys & string>(key: Key, node?: string): ValueOrDefault<Keys[Key]>;
  /** Like `get`, but returns null instead of the default. */
  written<Key extends keyof Keys & string>(key: Key, node?: string): KeyValue<Keys[Key]> | null;
  /** True if the key was written, even if its value was invalid. */
  has(key: keyof Keys & string, node?: string): boolean;
  /** The position of the key, or of the section if the key was not written. */
  placeOf(key: keyof Keys & string, node?: string): Place;
}

interface Cell {
  readonly scope: string | null;
  readonly entry: IniEntry;
  /** Returns the value for one node. For null, returns the value that applies to all nodes. */
  readonly valueOn: (node: string | null) => CheckedValue | null;
}

/**
 * The entries for each key. `own` has the entries of the section itself. `inherited` has those of
 * [DEFAULT], which apply to a node if the section has no value for that node.
 */
interface Cells {
  readonly own: Map<string, Cell[]>;
  readonly inherited: Map<string, Cell[]>;
}

export function readSection<Keys extends KeyTable>(
  section: IniSection | Place,
  keys: Keys,
  context: SectionContext,
): Section<Keys> {
  const cells: Cells = {own: new Map(), inherited: new Map()};
  const name = 'name' in section ? section.name : '';
  const entries = 'entries' in section ? section.entries : [];
  for (const entry of entries) {
    reportSwallowed(entry, keys, context.report);
    const spec = Object.hasOwn(keys, entry.key) ? keys[entry.key] : undefined;
    if (spec === undefined) unknownKey({entry, section: name, entries}, keys, context);
    else if (!isLikeMissing(entry, spec, context)) {
      addCell(cells.own, {entry, spec, section: name}, context);
    }
  }
  for (const entry of context.inherited?.entries ?? []) {
    const spec = Object.hasOwn(keys, entry.key) ? keys[entry.key] : undefined;
    if (spec === undefined || spec.ownOnly === true || entry.key === 'type') continue;
    addCell(cells.inherited, {entry, spec, section: name}, context);
  }
  const find = (key: string, node: string | undefined): Cell | undefined => {
    const [own, inherited] = [cells.own.get(key), cells.inherited.get(key)];
    if (own === undefined && inherited === undefined) return undefined;
    const scopes =
      context.language === undefined
        ? [...(node === undefined ? [] : [node.toLowerCase()]), 'nodes']
        : context.language.scopesOn(node ?? null);
    return inForce(own ?? [], scopes) ?? inForce(inherited ?? [], scopes);
  };
  const written = (key: string, node: string | undefined): unknown =>
    find(key, node)?.valueOn(node ?? null) ?? null;
  return {
    name,
    place: {file: section.file, line: section.line},
    get: (key, node) =>
      (written(key, node) ?? keys[key]?.default ?? null) as ValueOrDefault<Keys[typeof key]>,
    written: (key, node) => written(key, node) as KeyValue<Keys[typeof key]> | null,
    has: (key, node) => find(key, node) !== undefined,
    placeOf: (key, node) => placeOf(find(key, node)?.entry ?? section),
  };
}

export function placeOf({file, line}: Place): Place {
  return {file, line};
}

/**
 * True if an empty entry (`key =`) can be treated as if it were not there. The key must allow this
 * (`emptyIsMissing`), and there must be no other value that the empty entry could be meant to
 * cancel. So the entry must have no suffix such as `@node1`, and [DEFAULT] must not set the key.
 */
function isLikeMissing(
  {key, scope, raw}: IniEntry,
  spec: KeySpec,
  context: SectionContext,
): boolean {
  if (raw !== '' || scope !== null || spec.emptyIsMissing !== true) return false;
  return context.inherited?.entries.some((one) => one.key === key) !== true;
}

interface Written {
  readonly entry: IniEntry;
  readonly spec: KeySpec;
  /**
   * The section for which the value is read. For a key that `[fs#1]` inherits from [DEFAULT], this
   * is `fs#1`, not `DEFAULT`.
   */
  readonly section: string;
}

function addCell(cells: Map<string, Cell[]>, written: Written, context: SectionContext): void {
  const {entry, spec} = written;
  if (!scopeIsUsable(entry, spec, context)) return;
  const cell = {scope: entry.scope, entry, valueOn: valueReader(written, context)};
  sayFate(written, context.report);
  const list = cells.get(entry.key);
  if (list === undefined) cells.set(entry.key, [cell]);
  else list.push(cell);
}

/** Reports a key that is accepted but has no effect, so that the operator does not rely on it. */
function sayFate({entry, spec, section}: Written, report: Report): void {
  if (spec.fate === undefined) return;
  const off = spec.type === 'boolean' && readBoolean(unquote(entry.raw)) === false;
  if (off || entry.raw === '') return;
  tellFate({entry, section}, spec.fate, report);
}

function tellFate(
  {entry, section}: Pick<Written, 'entry' | 'section'>,
  fate: 'unused' | 'unsupported' | 'refused',
  report: Report,
): void {
  const {why = '', hint} = adviceOn(entry.key, section) ?? {};
  const reason = why === '' ? '' : `: ${why}`;
  if (fate === 'unused') {
    report('HA_CONF_NOT_USED', entry, `${entry.key} is not used by this version${reason}`, hint);
    return;
  }
  const message = `${entry.key} is not supported by this version${reason}`;
  const code = fate === 'refused' ? 'HA_CONF_NOT_SUPPORTED' : 'HA_CONF_UNKNOWN_KEY';
  report(code, entry, message, hint);
}

/**
 * Checks the value of an entry, and returns a function that gives this value for a node. A plain
 * value is the same everywhere, so it is checked once. A value with references such as `{nodename}`
 * is evaluated and checked for each node, if the key is allowed to differ between nodes.
 */
function valueReader(written: Written, context: SectionContext): Cell['valueOn'] {
  const {entry, spec} = written;
  // ha does not create storage, so commands for `provision` and `unprovision` are not checked.
  if (spec.type === 'command' && entry.key.endsWith('provision')) return () => null;
  // `install` is not checked either: ha installs no files, and the value may contain references
  // that only OpenSVC can resolve.
  if (spec.fate === 'unused' && entry.key === 'install') return () => null;
  const {report, language} = context;
  if (language === undefined || !mayRefer(entry.raw)) {
    const refers = language === undefined && refersToOthers(entry, report);
    const value = refers ? null : checkValue(entry, spec, report);
    return () => value;
  }
  if (spec.type === 'instances' && entry.raw.includes(ownNodeSuffix)) {
    const list = readInstances(entry.raw, (raw) =>
      evaluated({...written, entry: {...entry, raw}}, null, {report, language}),
    );
    return () => list;
  }
  const values = new Map<string | null, CheckedValue | null>();
  const valueOn = (node: string | null): CheckedValue | null => {
    const known = values.get(node);
    if (known !== undefined) return known;
    const value = evaluated(written, node, {report, language});
    values.set(node, value);
    return value;
  };
  const members = [...language.members.nodes, ...language.members.drpnodes];
  for (const node of spec.scoped === true ? members : [null]) valueOn(node);
  return valueOn;
}

function evaluated(
  {entry, spec, section}: Written,
  node: string | null,
  {report, language}: {readonly report: Report; readonly language: Language},
): CheckedValue | null {
  const text = language.evaluate(entry, {section, node});
  if (!text.ok) {
    const {code, message, hint} = text.error;
    report(code, text.error, message, hint);
    return null;
  }
  const found = {...entry, raw: text.value};
  const runs = spec.type === 'command' || spec.type === 'verb';
  if (!runs && text.value.includes('$(')) {
    const message = `${entry.key} has a $(...) that is not a valid expression: ${quote(entry.raw)}`;
    report('HA_CONF_EXPRESSION', entry, message);
    return null;
  }
  if (runs && !checkSources(found, language.sourcesOf(entry, {section, node}), report)) return null;
  return checkValue(found, spec, report);
}

function unknownKey(
  {entry, section, entries}: Pick<Written, 'entry' | 'section'> & Pick<IniSection, 'entries'>,
  keys: KeyTable,
  context: SectionContext,
): void {
  const fate = context.fate?.(entry.key, section) ?? null;
  const isOff =
    fate === 'refused' && (entry.raw === '' || readBoolean(unquote(entry.raw)) === false);
  if (fate === 'cosmetic' || isOff) return;
  const here = canonicalKey(section, entry.key);
  if (fate !== null) tellFate({entry, section}, fate, context.report);
  else if (here !== entry.key && Object.hasOwn(keys, here)) {
    const place = entries.some(({key}) => key === here) ? 'the section' : '[DEFAULT]';
    const message =
      `${quote(entry.key)} is ignored: it is another name for "${here}", ` +
      `which ${place} already sets`;
    const hint = `Remove ${entry.key}, unless another value refers to it.`;
    context.report('HA_CONF_UNKNOWN_KEY', entry, message, hint);
  } else {
    const known = Object.keys(keys);
    const near = nearest(entry.key, known);
    const useful = known.filter((key) => keys[key]!.fate === undefined && !isActionKey(key));
    const other = entries.some(({key}) => key === 'type') ? null : typeHint(entry.key, section);
    const hint =
      other ??
      (near === null ? `The valid keys are: ${useful.join(', ')}.` : `Did you mean "${near}"?`);
    context.report('HA_CONF_UNKNOWN_KEY', entry, `unknown key ${quote(entry.key)}`, hint);
  }
}

function scopeIsUsable(entry: IniEntry, spec: KeySpec, context: SectionContext): boolean {
  if (entry.scope === null) return true;
  const written = `${entry.key}@${entry.scope}`;
  if (spec.scoped !== true && entry.scope.toLowerCase() === 'encapnodes') {
    const message =
      `${quote(written)} is ignored: it is meant for an OpenSVC agent inside a container, ` +
      'and ha does not use such an agent';
    context.report('HA_CONF_NOT_USED', entry, message);
    return false;
  }
  if (spec.scoped !== true) {
    const message = `${quote(written)} is ignored: ${entry.key} cannot be set per node`;
    context.report('HA_CONF_NOT_SCOPABLE', entry, message);
    return false;
  }
  const scope = entry.scope.toLowerCase();
  if (scope === 'nodes' || context.nodes.length === 0) return true;
  const {language} = context;
  if (language !== undefined && scopeWords.includes(scope)) {
    if (isEmptyScope(scope, language.members)) {
      const message =
        `${quote(written)} has no effect: no node matches @${scope}, ` +
        `because the key "${scope}" in [DEFAULT] is missing or empty`;
      context.report('HA_CONF_NOT_USED', entry, message);
    }
    return true;
  }
  if (scope === 'drpnodes' || scope === 'encapnodes') {
    context.report('HA_CONF_NOT_USED', entry, `${quote(written)} is not used by this version`);
    return false;
  }
  const {drpnodes, encapnodes} = language?.members ?? nobody;
  const known = [...context.nodes, ...drpnodes, ...encapnodes];
  if (known.some((node) => node.toLowerCase() === scope)) return true;
  const near = nearest(entry.scope, known);
  const hint =
    near === null ? `The nodes are: ${context.nodes.join(' ')}.` : `Did you mean "@${near}"?`;
  const message = `${written}: ${quote(entry.scope)} is not a node of the cluster`;
  context.report('HA_CONF_UNKNOWN_NODE', entry, message, hint);
  return false;
}
