/**
 * A small parser for the XML output of resource agents (OCF RA API 1.1, "meta data") and of storage
 * programs. It supports elements, attributes, text, comments, CDATA and the five standard entities.
 * Documents that are much larger than usual are refused.
 */

import {err, ok, type Result} from './result.ts';

export interface XmlElement {
  readonly name: string;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: readonly XmlElement[];
  /** The text of the element without the text of its children. Entities are decoded. */
  readonly text: string;
}

/**
 * Size limits for a document. They leave ample room: the largest agent metadata in Debian is 13 kB
 * long, with 300 elements nested four levels deep.
 */
const charsMax = 262_144;
const elementsMax = 4_096;
const depthMax = 16;
const attributesMax = 32;

interface Open {
  readonly name: string;
  readonly attributes: ReadonlyMap<string, string>;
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

/** Returns the root element of a document. The error says what is wrong and in which line. */
export function readXml(source: string): Result<XmlElement, string> {
  if (source.length > charsMax) {
    return err(`the XML document has ${source.length} characters, but the limit is ${charsMax}`);
  }
  const reader = new Reader(source);
  const fault = reader.read();
  if (fault !== null) return err(fault);
  return reader.root === null ? err('expected an element, found none') : ok(reader.root);
}

class Reader {
  root: XmlElement | null = null;
  readonly #source: string;
  readonly #open: Open[] = [];
  #elements = 0;

  constructor(source: string) {
    this.#source = source;
  }

  /** Reads the whole document. Returns an error, or null if there was none. */
  read(): string | null {
    let at = 0;
    token.lastIndex = 0;
    while (at < this.#source.length) {
      token.lastIndex = at;
      const match = token.exec(this.#source);
      const fault = match === null ? 'malformed or unsupported XML markup' : this.#take(match);
      if (fault !== null) return `line ${this.#lineAt(at)}: ${fault}`;
      at = token.lastIndex;
    }
    const left = this.#open.at(-1);
    return left === undefined ? null : `expected </${left.name}>, found the end of the document`;
  }

  #take(match: RegExpExecArray): string | null {
    const [, data, slash, name, attributes, empty, text] = match;
    if (name !== undefined) {
      if (slash === '/')
        return attributes === '' ? this.#close(name) : `</${name} is not a valid end tag`;
      return this.#begin(name, attributes ?? '', empty === '/');
    }
    if (data !== undefined) return this.#addText(data);
    if (text === undefined) return null;
    const plain = withoutEntities(text);
    return plain === null
      ? 'unknown XML entity, or an ampersand that is not escaped'
      : this.#addText(plain);
  }

  #addText(text: string): string | null {
    const inside = this.#open.at(-1);
    if (inside !== undefined) inside.text += text;
    // Text outside of the root element is ignored, because many agents print a warning first.
    return null;
  }

  #begin(name: string, text: string, isEmpty: boolean): string | null {
    if (this.root !== null) return `the document has a second root element, <${name}>`;
    this.#elements += 1;
    if (this.#elements > elementsMax) return `the XML has more than ${elementsMax} elements`;
    if (this.#open.length >= depthMax) return `the XML is more than ${depthMax} levels deep`;
    const attributes = attributesOf(text);
    if (typeof attributes === 'string') return `<${name}> ${attributes}`;
    this.#open.push({name, attributes, children: [], text: ''});
    return isEmpty ? this.#close(name) : null;
  }

  #close(name: string): string | null {
    const done = this.#open.pop();
    if (done === undefined) return `</${name}> has no start tag`;
    if (done.name !== name) return `expected </${done.name}>, found </${name}>`;
    const outer = this.#open.at(-1);
    if (outer === undefined) this.root = done;
    else outer.children.push(done);
    return null;
  }

  #lineAt(index: number): number {
    return this.#source.slice(0, index).split('\n').length;
  }
}

function attributesOf(text: string): ReadonlyMap<string, string> | string {
  const found = new Map<string, string>();
  for (const [, name = '', double, single] of text.matchAll(attribute)) {
    const value = withoutEntities(double ?? single ?? '');
    if (value === null) return `has an unknown entity in the attribute ${name}`;
    if (found.has(name)) return `has the attribute ${name} twice`;
    if (found.size >= attributesMax) return `has more than ${attributesMax} attributes`;
    found.set(name, value);
  }
  return found;
}

const entities: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};

/**
 * Decodes the XML entities in a text. Returns null if the text has an unknown entity or an
 * unescaped `&`.
 */
function withoutEntities(text: string): string | null {
  if (!text.includes('&')) return text;
  let isKnown = true;
  const plain = text.replaceAll(/&(?:#(\d{1,7})|#x([\da-fA-F]{1,6})|(\w{1,8}));|&/g, (...parts) => {
    const [, decimal, hexadecimal, name] = parts as (string | undefined)[];
    const code = decimal ?? hexadecimal;
    const point = code === undefined ? -1 : Number.parseInt(code, decimal === undefined ? 16 : 10);
    const found = name === undefined ? characterOf(point) : (entities[name] ?? null);
    isKnown &&= found !== null;
    return found ?? '';
  });
  return isKnown ? plain : null;
}

function characterOf(point: number): string | null {
  return point > 0 && point <= 0x10_ffff ? String.fromCodePoint(point) : null;
}
