/**
 * A small parser for the XML of resource agents (OCF RA API 1.1, "meta data"), storage programs and
 * Pacemaker. It knows elements, attributes, text, comments, CDATA and the five standard entities.
 */

import {err, ok, type Result} from './result.ts';

export interface XmlElement {
  readonly name: string;
  readonly line: number;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: readonly XmlElement[];
  /** The text of the element without the text of its children. Entities are decoded. */
  readonly text: string;
}

interface XmlRules {
  readonly elementsMax: number;
  readonly depthMax: number;
  /** Passes over what leaves the tree clear: unknown entities, odd attributes, further roots. */
  readonly isLenient: boolean;
}

interface XmlFault {
  readonly kind: 'markup' | 'end-tag' | 'size' | 'unclosed' | 'empty';
  readonly text: string;
  readonly line: number;
  /** The beginning of the wrong markup, or the name of the element that is not closed. */
  readonly found: string;
}

type Complaint = readonly [kind: XmlFault['kind'], text: string];

/**
 * The limits for the output of a program. They leave ample room: the largest agent metadata in
 * Debian is 13 kB long, with 300 elements nested four levels deep.
 */
const outputRules: XmlRules = {elementsMax: 4_096, depthMax: 16, isLenient: false};
const charsMax = 262_144;
const attributesMax = 32;

interface Open extends XmlElement {
  readonly children: XmlElement[];
  text: string;
}

const quotedText = /(?:"[^"<]*"|'[^'<]*')/.source;
const nameText = /[A-Za-z_][\w.:-]*/.source;
/** Matches the next token: markup to skip, a CDATA section, a tag with its attributes, or text. */
const token = new RegExp(
  [
    /<!--[\s\S]*?-->|<\?[\s\S]*?\?>|<!DOCTYPE[^>[]*>/.source,
    /<!\[CDATA\[([\s\S]*?)\]\]>/.source,
    `<(\\/?)(${nameText})((?:\\s+${nameText}\\s*=\\s*${quotedText})*)\\s*(\\/?)>`,
    /([^<]+)/.source,
  ].join('|'),
  'y',
);
const attribute = /\s+([\w.:-]+)\s*=\s*(?:"([^"]*)"|'([^']*)')/g;

/** Returns the root element of a program's output. The error says what is wrong, and where. */
export function readXml(source: string): Result<XmlElement, string> {
  if (source.length > charsMax) {
    return err(`the XML document has ${source.length} characters, but the limit is ${charsMax}`);
  }
  const read = new XmlReader(outputRules).read(source);
  if (read.ok) return read;
  const {kind, line, text} = read.error;
  return err(kind === 'unclosed' || kind === 'empty' ? text : `line ${line}: ${text}`);
}

/** Reads one document, up to its first error. */
export class XmlReader {
  readonly #rules: XmlRules;
  readonly #open: Open[] = [];
  #root: XmlElement | null = null;
  #elements = 0;
  #line = 1;

  constructor(rules: XmlRules) {
    this.#rules = rules;
  }

  read(source: string): Result<XmlElement, XmlFault> {
    for (let at = 0; at < source.length;) {
      token.lastIndex = at;
      const complaint = this.#take(token.exec(source));
      if (complaint !== null) {
        const [kind, text] = complaint;
        const found = source.slice(at, at + 30).split('\n')[0]!;
        return err({kind, text, line: this.#line, found});
      }
      for (; at < token.lastIndex; at += 1) if (source[at] === '\n') this.#line += 1;
    }
    const left = this.#open.at(-1);
    if (left !== undefined) {
      const text = `expected </${left.name}>, found the end of the document`;
      return err({kind: 'unclosed', text, line: left.line, found: left.name});
    }
    if (this.#root !== null) return ok(this.#root);
    return err({kind: 'empty', text: 'expected an element, found none', line: 1, found: ''});
  }

  #take(match: RegExpExecArray | null): Complaint | null {
    if (match === null) return ['markup', 'malformed or unsupported XML markup'];
    const [, data, slash, name, attributes = '', empty, text = ''] = match;
    const {isLenient} = this.#rules;
    if (name !== undefined) {
      if (slash !== '/') return this.#begin(name, attributes, empty === '/');
      if (attributes === '' || isLenient) return this.#close(name);
      return ['markup', `</${name} is not a valid end tag`];
    }
    const plain = data ?? withoutEntities(text, isLenient);
    if (plain === null)
      return ['markup', 'unknown XML entity, or an ampersand that is not escaped'];
    // Text outside of the root element is ignored, because many agents print a warning first.
    const inside = this.#open.at(-1);
    if (inside !== undefined) inside.text += plain;
    return null;
  }

  #begin(name: string, text: string, isEmpty: boolean): Complaint | null {
    const {elementsMax, depthMax, isLenient} = this.#rules;
    if (this.#root !== null && !isLenient)
      return ['markup', `the document has a second root element, <${name}>`];
    this.#elements += 1;
    if (this.#elements > elementsMax)
      return ['size', `the XML has more than ${elementsMax} elements`];
    if (this.#open.length >= depthMax)
      return ['size', `the XML is more than ${depthMax} levels deep`];
    const attributes = attributesOf(text, isLenient);
    if (typeof attributes === 'string') return ['markup', `<${name}> ${attributes}`];
    this.#open.push({name, line: this.#line, attributes, children: [], text: ''});
    return isEmpty ? this.#close(name) : null;
  }

  #close(name: string): Complaint | null {
    const done = this.#open.pop();
    if (done === undefined) return ['end-tag', `</${name}> has no start tag`];
    if (done.name !== name) return ['end-tag', `expected </${done.name}>, found </${name}>`];
    const outer = this.#open.at(-1);
    if (outer === undefined) this.#root ??= done;
    else outer.children.push(done);
    return null;
  }
}

function attributesOf(text: string, isLenient: boolean): ReadonlyMap<string, string> | string {
  const found = new Map<string, string>();
  for (const [, name = '', double, single] of text.matchAll(attribute)) {
    const value = withoutEntities(double ?? single ?? '', isLenient);
    if (value === null) return `has an unknown entity in the attribute ${name}`;
    if (!isLenient) {
      if (found.has(name)) return `has the attribute ${name} twice`;
      if (found.size >= attributesMax) return `has more than ${attributesMax} attributes`;
    }
    found.set(name, value);
  }
  return found;
}

const entities = new Map(Object.entries({amp: '&', lt: '<', gt: '>', quot: '"', apos: "'"}));

/** Decodes the entities. An unknown one or a bare `&` stays if `isLenient`, and else gives null. */
function withoutEntities(text: string, isLenient: boolean): string | null {
  if (!text.includes('&')) return text;
  let isKnown = true;
  const plain = text.replaceAll(/&(?:#(\d{1,7})|#x([\da-fA-F]{1,6})|(\w{1,8}));|&/g, (...parts) => {
    const [, decimal, hexadecimal, name] = parts as (string | undefined)[];
    const code = decimal ?? hexadecimal;
    const point = code === undefined ? -1 : Number.parseInt(code, decimal === undefined ? 16 : 10);
    const found = name === undefined ? characterOf(point) : (entities.get(name) ?? null);
    isKnown &&= found !== null;
    return found ?? parts[0];
  });
  return isKnown || isLenient ? plain : null;
}

function characterOf(point: number): string | null {
  return point > 0 && point <= 0x10_ffff ? String.fromCodePoint(point) : null;
}

/** The elements at a path of tag names below `element`. */
export function within(element: XmlElement, ...path: readonly string[]): readonly XmlElement[] {
  let found: readonly XmlElement[] = [element];
  for (const name of path) {
    found = found.flatMap(({children}) => children.filter((one) => one.name === name));
  }
  return found;
}

/** The text of the first element found; empty if there is none. */
export function textOf(element: XmlElement, ...path: readonly string[]): string {
  return within(element, ...path)[0]?.text.trim() ?? '';
}
