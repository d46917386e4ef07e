/**
 * Evaluates the values in a service file for one node: picks the matching `key@node` entry,
 * replaces references such as `{nodename}`, and calculates expressions in `$(...)`. The result is a
 * text of limited length, or an error. If a value refers to itself, the error shows the whole chain
 * of references. Results are cached, so a value is evaluated at most twice per section and node.
 */

import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import type {ConfigCode} from '../findings/codes.ts';
import {quote} from '../findings/findings.ts';
import {unquote, type IniDocument, type IniEntry, type IniSection} from '../read/ini.ts';
import {valueCharsMax} from '../findings/limits.ts';
import {didYouMean} from '../read/nearest.ts';
import type {Place} from '../findings/place.ts';
import {familyOfSection} from './aliases.ts';
import {devicesHint, exposedDevices, volumeName, volumePath} from './exposed.ts';
import {evaluateExpression} from './expression.ts';
import {inForce, scopesOn, type Members} from './members.ts';
import {
  absentNames,
  differsByNode,
  knownNames,
  namedValue,
  splitName,
  weakName,
  type Surroundings,
  type Where,
} from './names.ts';
import {applyModifier, splitReference} from './reference.ts';
import {mayRefer, parseTemplate, type Part} from './template.ts';
import type {Piece} from './tokens.ts';

export interface LanguageOptions {
  /** The document with canonical key names: see aliases.ts. */
  readonly document: IniDocument;
  readonly members: Members;
  readonly around: Surroundings;
  /** Returns the canonical name of a key in a section. */
  readonly keyOf: (section: string, key: string) => string;
}

export interface LanguageFailure extends Place {
  readonly code: ConfigCode;
  readonly message: string;
  readonly hint?: string;
}

export type Evaluated = Result<string, LanguageFailure>;

/** Longest chain of references. */
const chainMax = limits.files.references.most;

interface Link {
  readonly entry: IniEntry;
  readonly section: string;
}

export class Language {
  readonly members: Members;
  readonly #options: LanguageOptions;
  readonly #sections: ReadonlyMap<string, IniSection>;
  readonly #done = new Map<string, Evaluated>();
  readonly #parts = new Map<IniEntry, readonly Part[]>();
  readonly #scopes = new Map<string | null, readonly string[]>();

  constructor(options: LanguageOptions) {
    this.#options = options;
    this.members = options.members;
    this.#sections = new Map(options.document.sections.map((section) => [section.name, section]));
  }

  /** The scopes that apply to a node. The first one has the highest priority. */
  scopesOn(node: string | null): readonly string[] {
    const known = this.#scopes.get(node);
    if (known !== undefined) return known;
    const scopes = scopesOn(node, this.members);
    this.#scopes.set(node, scopes);
    return scopes;
  }

  /**
   * Evaluates an entry for one section and node. `where.section` is the resource for which the
   * entry is read, even if the entry itself is in [DEFAULT].
   */
  evaluate(entry: IniEntry, where: Where): Evaluated {
    return this.#evaluate(entry, where, []);
  }

  /**
   * Returns the entries that `entry` refers to, directly or through other references. Only
   * references that insert a whole value count: `{cmd}` does, but `{cmd[0]}` and `{#cmd}` do not.
   */
  sourcesOf(entry: IniEntry, where: Where): readonly IniEntry[] {
    const links = new Map([[entry, where.section]]);
    for (const [one, section] of links) {
      const at = {entry: one, where: {...where, section}, chain: []};
      for (const part of this.#partsOf(one)) {
        const name = part.kind === 'reference' ? this.#fill(part.name, at) : null;
        if (name?.ok !== true) continue;
        const {counts, target, index} = splitReference(name.value);
        const isNamed = namedValue(target, this.#options.around, at.where) !== null;
        const found = counts || index !== null || isNamed ? null : this.#entryOf(target, at.where);
        if (found !== null && !links.has(found.entry)) links.set(found.entry, found.section);
      }
    }
    return [...links.keys()].slice(1);
  }

  #evaluate(entry: IniEntry, where: Where, chain: readonly Link[]): Evaluated {
    if (!mayRefer(entry.raw)) return ok(entry.raw);
    const circle = circleOf(chain, {entry, section: where.section});
    if (circle !== null) return err(circle);
    const place = `${where.section}\n${entry.line}\n${entry.key}\n${where.node ?? ''}`;
    const name = `${place}\n${this.#isSought(chain)}`;
    const known = this.#done.get(name);
    if (known !== undefined) return known;
    const result =
      chain.length === chainMax
        ? failure(
            entry,
            'HA_CONF_REFERENCE',
            `${entry.key}: references are nested more than ${chainMax} levels deep`,
          )
        : this.#fill(this.#partsOf(entry), {
            entry,
            where,
            chain: [...chain, {entry, section: where.section}],
          });
    if (chain.length < chainMax) this.#done.set(name, result);
    return result;
  }

  /**
   * Splits the value of an entry into text, references and expressions. The result is the same for
   * every node, so it is cached.
   */
  #partsOf(entry: IniEntry): readonly Part[] {
    const known = this.#parts.get(entry);
    if (known !== undefined) return known;
    const parts = parseTemplate(entry.raw);
    this.#parts.set(entry, parts);
    return parts;
  }

  #fill(parts: readonly Part[], at: At): Evaluated {
    let text = '';
    for (const part of parts) {
      const piece = this.#partText(part, at);
      if (!piece.ok) return piece;
      text += piece.value;
      if (text.length <= valueCharsMax) continue;
      const message = `${at.entry.key} expands to more than ${valueCharsMax} characters`;
      return failure(at.entry, 'HA_CONF_VALUE_TOO_LONG', message);
    }
    return ok(text);
  }

  #partText(part: Part, at: At): Evaluated {
    if (part.kind === 'text') return ok(part.text);
    if (part.kind === 'reference') return this.#reference(part, at);
    const pieces: Piece[] = [];
    for (const inner of part.parts) {
      const text = this.#partText(inner, at);
      if (!text.ok) return text;
      pieces.push({kind: inner.kind === 'text' ? 'text' : 'value', text: text.value});
    }
    const result = evaluateExpression(pieces);
    if (result.ok) return result;
    // A `$(...)` that is not a valid expression, such as `$(date)`, is taken for a shell command
    // and stays in the value. If the key does not allow shell syntax, the value is refused later,
    // when the key is read.
    if (result.error.kind === 'syntax') {
      return ok(`$(${pieces.map(({text}) => text).join('')})`);
    }
    const message = `${at.entry.key}: cannot calculate ${quote(part.source)}`;
    return failure(at.entry, 'HA_CONF_EXPRESSION', `${message}: ${result.error.why}`);
  }

  #reference(part: Part & {readonly kind: 'reference'}, at: At): Evaluated {
    const name = this.#fill(part.name, at);
    if (!name.ok) return name;
    const {modifier, counts, target, index} = splitReference(name.value);
    const value = this.#lookUp(target, at);
    if (!value.ok) return value;
    if (!counts && index === null) return ok(applyModifier(modifier, value.value));
    const items = value.value.split(/\s+/).filter((item) => item !== '');
    if (counts) return ok(String(items.length));
    const item = items.at(index!);
    if (item !== undefined) return ok(applyModifier(modifier, item));
    const found = `the length of ${target} is ${items.length}`;
    const message = `${at.entry.key}: the index in {${name.value}} is out of range: ${found}`;
    return failure(
      at.entry,
      'HA_CONF_REFERENCE',
      message,
      `The first item is [0], and the last item is [-1].`,
    );
  }

  /**
   * Finds the value for a reference. Predefined names such as `{nodename}` come first, as in
   * OpenSVC. Any other name is a key of the same section, else of [DEFAULT]. For `{section.key}`,
   * only that section is searched.
   */
  #lookUp(target: string, at: At): Evaluated {
    const {entry, where, chain} = at;
    const {around} = this.#options;
    const named = namedValue(target, around, where);
    if (named !== null) return ok(named);
    if (differsByNode(target)) {
      const message =
        `${entry.key} must be the same on all nodes, but it uses {${target}}, ` +
        'which differs from node to node';
      return failure(
        entry,
        'HA_CONF_REFERENCE',
        message,
        'Replace the reference with a fixed value.',
      );
    }
    const weak = weakName(target, around);
    const found = this.#entryOf(target, where);
    // `dns = {dns}` is not a self-reference: it takes the value from cluster.conf.
    if (found !== null && (weak === null || found.entry !== entry)) {
      const inner = {...where, section: found.section};
      const value = this.#evaluate(found.entry, inner, chain);
      return value.ok ? ok(unquote(value.value)) : value;
    }
    if (weak !== null) return ok(weak);
    const devices = this.#devices(target, at);
    return devices === null ? this.#unknown(target, at) : ok(devices);
  }

  /**
   * Resolves a reference to the devices of a disk (`disk#1.exposed_devs`) or to the mount point of
   * a volume (`volume#1.mnt`). Null for any other reference, or if the value is not known.
   */
  #devices(target: string, {where, chain}: At): string | null {
    const [, section, what] = /^(.+)\.(exposed_devs|mnt|mount_point)$/.exec(target) ?? [];
    if (section === undefined || !this.#sections.has(section)) return null;
    const get = (key: string): string | null => {
      const found = this.#entryOf(`${section}.${key}`, where);
      const value = found === null ? null : this.#evaluate(found.entry, {...where, section}, chain);
      return value?.ok === true ? unquote(value.value) : null;
    };
    const {service, cluster} = this.#options.around;
    if (what === 'exposed_devs') {
      return exposedDevices({service, section, get, isSought: this.#isSought(chain)});
    }
    if (!section.startsWith('volume#')) return null;
    return get('path') ?? volumePath(get('name') ?? volumeName(service, section), cluster);
  }

  /**
   * True if the reference being evaluated is only used in the key `dev` of a file system or an
   * encrypted disk. Their drivers can find the real device themselves, so the reference does not
   * have to resolve to a device: an image file, for example, is enough. `chain` lists the keys that
   * led to the reference.
   */
  #isSought(chain: readonly Link[]): boolean {
    return chain.every(({entry, section}) => {
      if (entry.key !== 'dev') return false;
      const family = familyOfSection(section);
      return family === 'fs' || (family === 'disk' && this.#typeOf(section) === 'crypt');
    });
  }

  #typeOf(section: string): string {
    const entries = this.#sections.get(section)?.entries ?? [];
    return unquote(entries.find(({key}) => key === 'type')?.raw ?? section.split('#')[0]!);
  }

  #entryOf(target: string, where: Where): Link | null {
    const parts = splitName(target, this.#sections);
    const places = parts === null ? [where.section, 'DEFAULT'] : [parts[0]];
    const key = (parts === null ? target : parts[1]).toLowerCase();
    const scopes = this.scopesOn(where.node);
    for (const section of places) {
      const entries = this.#sections.get(section)?.entries ?? [];
      // Look for the key as the reference spells it, and only then under its canonical name.
      // Aliases have normally been renamed by now, but one can remain if the section also sets the
      // canonical key.
      const has = entries.some((one) => one.key === key);
      const canonical = has ? key : this.#options.keyOf(section, key);
      const entry = inForce(
        entries.filter((one) => one.key === canonical),
        scopes,
      );
      if (entry !== undefined) return {entry, section: parts === null ? where.section : section};
    }
    return null;
  }

  #unknown(target: string, {entry, where}: At): Evaluated {
    const message = `${entry.key}: cannot resolve the reference {${target}}`;
    if (target === 'nodemgr') {
      const hint =
        'nodemgr is an OpenSVC program, and its arguments do not work with ha. Replace the ' +
        'whole command with an ha command, such as /usr/bin/ha status.';
      return failure(entry, 'HA_CONF_REFERENCE', message, hint);
    }
    if (target === 'dns') {
      const hint = 'List your name servers under [cluster] in cluster.conf: dns = 192.0.2.53';
      return failure(entry, 'HA_CONF_REFERENCE', message, hint);
    }
    if (absentNames.includes(target) || /^(?:node\.|safe:)/.test(target)) {
      const hint = 'ha does not support this reference. Replace it with a fixed value.';
      return failure(entry, 'HA_CONF_REFERENCE', message, hint);
    }
    const disk = /^(.+)\.(?:exposed_devs|sub_devs|base_devs)$/.exec(target)?.[1];
    if (disk !== undefined) {
      return failure(entry, 'HA_CONF_REFERENCE', message, devicesHint(this.#typeOf(disk)));
    }
    const near = ['DEFAULT', where.section].flatMap((name) =>
      (this.#sections.get(name)?.entries ?? []).map(({key}) => key),
    );
    const env = (this.#sections.get('env')?.entries ?? []).map(({key}) => `env.${key}`);
    const fallback = 'Write "\\{" for a literal brace.';
    const hint = didYouMean(target, [...near, ...env, ...knownNames], fallback);
    return failure(entry, 'HA_CONF_REFERENCE', message, hint);
  }
}

/**
 * The current position in an evaluation: the entry, the section and node for which it is evaluated,
 * and the chain of references that led to the entry.
 */
interface At {
  readonly entry: IniEntry;
  readonly where: Where;
  readonly chain: readonly Link[];
}

function failure(
  {file, line}: Place,
  code: ConfigCode,
  message: string,
  hint?: string,
): {readonly ok: false; readonly error: LanguageFailure} {
  return err({file, line, code, message, ...(hint === undefined ? {} : {hint})});
}

/**
 * If `next` is already in the chain of references, returns an error that shows the cycle. The
 * message always begins with the cycle's entry that has the lowest line number. This way, a cycle
 * gives the same message wherever the evaluation began.
 */
function circleOf(chain: readonly Link[], next: Link): LanguageFailure | null {
  const start = chain.findIndex((link) => link.entry === next.entry && sameSection(link, next));
  if (start < 0) return null;
  const circle = chain.slice(start);
  const lines = circle.map(({entry}) => entry.line);
  const first = lines.indexOf(Math.min(...lines));
  const turned = [...circle.slice(first), ...circle.slice(0, first)];
  const names = [...turned, turned[0]!].map(
    ({entry, section}) => `${section}.${entry.key} (line ${entry.line})`,
  );
  const {file, line} = turned[0]!.entry;
  const message = `${turned[0]!.entry.key} refers to itself: ${names.join(' -> ')}`;
  return {file, line, code: 'HA_CONF_CIRCULAR', message};
}

function sameSection(left: Link, right: Link): boolean {
  return left.section === right.section;
}
