/**
 * Reads cib.xml. Pacemaker only writes elements and attributes, so document types and custom
 * entities are not supported. Reading stops at the first error, which names the line.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';

export interface Element {
  readonly name: string;
  readonly line: number;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: readonly Element[];
}

const depthMax = 64;
const elementsMax = 200_000;

const tag = /<(\/?)([\w.:-]+)((?:\s+[\w.:-]+\s*=\s*(?:"[^"<]*"|'[^'<]*'))*)\s*(\/?)>/y;
const leftOut = /<\?[^>]*\?>|<!--[\s\S]*?-->/y;
const names: Readonly<Record<string, string>> = {lt: '<', gt: '>', amp: '&', quot: '"', apos: "'"};

interface Open extends Element {
  readonly children: Element[];
}

export function readXml(text: string): Result<Element, string> {
  const root: Open = {name: '', line: 0, attributes: new Map(), children: []};
  const open: Open[] = [root];
  let line = 1;
  let count = 0;
  for (let at = text.indexOf('<'), seen = 0; at >= 0; at = text.indexOf('<', at)) {
    line += linesIn(text, seen, at);
    seen = at;
    leftOut.lastIndex = at;
    tag.lastIndex = at;
    const match = leftOut.test(text) ? null : tag.exec(text);
    if (match === null && leftOut.lastIndex > at) {
      at = leftOut.lastIndex;
      continue;
    }
    const found = text.slice(at, at + 30).split('\n')[0]!;
    if (match === null) return err(`line ${line}: expected an element, found "${found}"`);
    const [whole, closing, name = '', attributes = '', isEmpty] = match;
    count += 1;
    at += whole.length;
    if (closing === '/') {
      if (open.length < 2 || open.pop()!.name !== name)
        return err(`line ${line}: the end tag in "${found}" does not match the open element`);
      continue;
    }
    const element: Open = {name, line, attributes: attributesOf(attributes), children: []};
    open.at(-1)!.children.push(element);
    if (isEmpty !== '/') open.push(element);
    if (open.length > depthMax || count > elementsMax) {
      return err(
        `line ${line}: the XML has more than ${elementsMax} elements or more than ${depthMax} ` +
          'levels of nesting',
      );
    }
  }
  const [first] = root.children;
  if (open.length > 1)
    return err(`line ${open.at(-1)!.line}: <${open.at(-1)!.name}> has no end tag`);
  return first === undefined ? err('expected XML, found no element') : ok(first);
}

function linesIn(text: string, from: number, to: number): number {
  let count = 0;
  for (let at = text.indexOf('\n', from); at >= 0 && at < to; at = text.indexOf('\n', at + 1)) {
    count += 1;
  }
  return count;
}

function attributesOf(text: string): ReadonlyMap<string, string> {
  const found = text.matchAll(/([\w.:-]+)\s*=\s*(?:"([^"]*)"|'([^']*)')/g);
  return new Map([...found].map((match) => [match[1]!, decoded(match[2] ?? match[3]!)]));
}

function decoded(text: string): string {
  return text.replaceAll(/&(?:#(\d{1,7})|#x([\da-fA-F]{1,6})|(\w+));/g, (whole, ...parts) => {
    const [decimal, hex, name] = parts as readonly (string | undefined)[];
    if (name !== undefined) return names[name] ?? whole;
    const code = decimal === undefined ? Number.parseInt(hex!, 16) : Number(decimal);
    return code > 0 && code <= 0x10_ff_ff ? String.fromCodePoint(code) : whole;
  });
}

/** Returns all elements with these names below an element, in the order of the file. */
export function below(element: Element, ...wanted: readonly string[]): readonly Element[] {
  return element.children.flatMap((child) => [
    ...(wanted.includes(child.name) ? [child] : []),
    ...below(child, ...wanted),
  ]);
}

export const attribute = ({attributes}: Element, name: string): string =>
  attributes.get(name) ?? '';

/**
 * Replaces each element that has an `id-ref` attribute with the element it refers to. References
 * inside the replacement stay unresolved, because they could expand a small file into a huge tree.
 */
export function withoutReferences(root: Element): Element {
  const byId = new Map<string, Element>();
  const collect = (one: Element): void => {
    const id = attribute(one, 'id');
    if (id !== '') byId.set(`${one.name} ${id}`, one);
    one.children.forEach(collect);
  };
  collect(root);
  const resolved = (one: Element): Element => {
    const other = byId.get(`${one.name} ${attribute(one, 'id-ref')}`);
    if (other === undefined) return {...one, children: one.children.map(resolved)};
    // If the reference has its own `name` attribute, that name overrides the original one.
    const renamed = [...one.attributes].filter(([name]) => name === 'name');
    return {...other, line: one.line, attributes: new Map([...other.attributes, ...renamed])};
  };
  return resolved(root);
}
