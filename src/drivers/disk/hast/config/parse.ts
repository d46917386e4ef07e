/**
 * Parses hast.conf(5). It accepts what hastd accepts (parse.y), and reports the line of an error.
 * If a setting appears twice in the same section, the last one applies.
 */

import {quote} from '../../../../config/findings/findings.ts';
import {nearest} from '../../../../config/read/nearest.ts';
import {readTokens, type HastFault, type Token} from './tokens.ts';
import type {HastConf, HastEnd, HastSection} from './types.ts';

export type {HastFault} from './tokens.ts';

/** The maximum number of resources in the file. FreeBSD supports fewer devices than this. */
const resourcesMax = 256;

type Depth = 'file' | 'node' | 'resource' | 'end';

/** Which value a keyword takes, and in which sections the keyword may appear. */
interface Keyword {
  readonly value: 'word' | 'number' | readonly string[];
  readonly depths: readonly Depth[];
}

const settings: readonly Depth[] = ['file', 'resource'];
const keywords: Readonly<Record<string, Keyword>> = {
  control: {value: 'word', depths: ['file', 'node']},
  pidfile: {value: 'word', depths: ['file', 'node']},
  listen: {value: 'word', depths: ['file', 'node']},
  replication: {value: ['fullsync', 'memsync', 'async'], depths: settings},
  checksum: {value: ['none', 'crc32', 'sha256'], depths: settings},
  compression: {value: ['none', 'hole', 'lzf'], depths: settings},
  timeout: {value: 'number', depths: settings},
  exec: {value: 'word', depths: settings},
  metaflush: {value: ['on', 'off'], depths: [...settings, 'end']},
  name: {value: 'word', depths: ['resource', 'end']},
  local: {value: 'word', depths: ['resource', 'end']},
  remote: {value: 'word', depths: ['end']},
  source: {value: 'word', depths: ['end']},
};
/** Keywords and their fixed values can not be names of nodes or resources. */
const reserved = new Set([
  ...Object.keys(keywords),
  ...Object.values(keywords).flatMap(({value}) => (Array.isArray(value) ? value : [])),
  'resource',
  'on',
]);

export type HastRead =
  {readonly ok: true; readonly conf: HastConf} | {readonly ok: false; readonly fault: HastFault};

/** Stops at the first error. hastd also refuses a file with an error. */
export function parseHastConf(text: string): HastRead {
  const tokens = readTokens(text);
  if ('message' in tokens) return {ok: false, fault: tokens};
  try {
    return {ok: true, conf: new Reader(tokens).file()};
  } catch (error) {
    if (error instanceof Mistake) return {ok: false, fault: error.fault};
    throw error;
  }
}

class Mistake extends Error {
  readonly fault: HastFault;

  constructor(fault: HastFault) {
    super(fault.message);
    this.fault = fault;
  }
}

type Written = Record<string, string | number>;

class Reader {
  readonly #tokens: readonly Token[];
  #at = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  file(): HastConf {
    const defaults: Written = {};
    const resources: HastSection[] = [];
    for (let token = this.#next(); token.kind !== 'end'; token = this.#next()) {
      if (token.text === 'resource') resources.push(this.#resource(token, resources));
      else if (token.text === 'on') this.#node();
      else this.#setting(token, 'file', defaults);
    }
    return {defaults, resources};
  }

  #node(): void {
    this.#name('a node');
    const written: Written = {};
    for (const token of this.#block()) this.#setting(token, 'node', written);
  }

  #resource(begin: Token, others: readonly HastSection[]): HastSection {
    const name = this.#name('a resource');
    if (others.some(({resource}) => resource === name.text)) {
      throw mistake(name, `resource ${said(name)} is defined twice`);
    }
    if (others.length >= resourcesMax) {
      throw mistake(begin, `the file has more than ${resourcesMax} resources, which is the limit`);
    }
    const written: Written = {};
    const ends: HastEnd[] = [];
    for (const token of this.#block()) {
      if (token.text === 'on') ends.push(this.#end());
      else this.#setting(token, 'resource', written);
    }
    return {name: name.text, ...written, resource: name.text, line: begin.line, ends};
  }

  #end(): HastEnd {
    const name = this.#name('a node');
    const written: Written = {};
    for (const token of this.#block()) this.#setting(token, 'end', written);
    return {...written, node: name.text, line: name.line};
  }

  *#block(): Generator<Token> {
    const open = this.#next();
    if (open.kind !== 'open') throw mistake(open, `expected "{", found ${said(open)}`);
    for (let token = this.#next(); token.kind !== 'close'; token = this.#next()) {
      if (token.kind === 'end') {
        throw mistake(token, `the file ends before the "{" in line ${open.line} is closed`);
      }
      yield token;
    }
  }

  #name(what: string): Token {
    const token = this.#next();
    if (token.kind === 'word' && !reserved.has(token.text)) return token;
    const hint = 'A name must not be a number or a hast.conf keyword.';
    throw mistake(token, `expected the name of ${what}, found ${said(token)}`, hint);
  }

  #setting(token: Token, depth: Depth, written: Written): void {
    const {text} = token;
    const keyword = Object.hasOwn(keywords, text) ? keywords[text] : undefined;
    if (keyword === undefined) throw unknown(token, depth);
    if (!keyword.depths.includes(depth)) {
      const where = keyword.depths.map((one) => places[one]).join(' or ');
      throw mistake(token, `${text} is not allowed ${places[depth]}; write it ${where}`);
    }
    written[text] = this.#value(text, keyword);
  }

  #value(key: string, {value: kind}: Keyword): string | number {
    const token = this.#next();
    if (kind === 'number') {
      const seconds = Number(token.text);
      if (token.kind === 'number' && seconds > 0 && seconds < 2 ** 31) return seconds;
      throw mistake(token, `${key} must be a positive number of seconds, but is ${said(token)}`);
    }
    if (typeof kind !== 'string') {
      if (kind.includes(token.text)) return token.text;
      const list = kind.join(', ');
      throw mistake(token, `${key} must be one of ${list}, but is ${said(token)}`);
    }
    const isNone = key === 'remote' && token.text === 'none';
    if (token.kind === 'word' && (isNone || !reserved.has(token.text))) return token.text;
    throw mistake(token, `expected a value for ${key}, found ${said(token)}`);
  }

  #next(): Token {
    const token = this.#tokens[this.#at]!;
    if (token.kind !== 'end') this.#at += 1;
    return token;
  }
}

const places: Readonly<Record<Depth, string>> = {
  file: 'outside of all braces',
  node: 'in "on NODE { }" outside of a resource',
  resource: 'in resource NAME { }',
  end: 'in "on NODE { }" within a resource',
};

function unknown(token: Token, depth: Depth): Mistake {
  if (token.inComment === true) {
    const hint =
      'This text is in a comment on the last line, but hastd recognizes a comment only if a ' +
      'newline follows it. Add a newline at the end of the file.';
    return mistake(token, `expected a key of hast.conf, found ${said(token)}`, hint);
  }
  if (token.text === 'friends') {
    const hint = 'No released version of hastd knows this key, so hastd refuses the file.';
    return mistake(token, 'the key "friends" is not valid in hast.conf', hint);
  }
  const known = Object.keys(keywords).filter((key) => keywords[key]!.depths.includes(depth));
  const near = token.kind === 'word' ? nearest(token.text, known) : null;
  const hint =
    near === null ? `Valid keys in this section: ${known.join(' ')}.` : `Did you mean "${near}"?`;
  return mistake(token, `expected a key of hast.conf, found ${said(token)}`, hint);
}

function mistake(token: Token, message: string, hint?: string): Mistake {
  return new Mistake({line: token.line, message, ...(hint === undefined ? {} : {hint})});
}

function said(token: Token): string {
  return token.kind === 'end' ? token.text : quote(token.text);
}
