/** Reads cib.xml, and finds the way in it. */

import {err, type Result} from '../../../base/common/result.ts';
import {XmlReader, type XmlElement} from '../../../base/common/xml.ts';

export type Element = XmlElement;

const depthMax = 64;
const elementsMax = 200_000;

/** The file may have been edited by hand, so an error quotes the place. */
export function readCibXml(text: string): Result<Element, string> {
  const read = new XmlReader({depthMax, elementsMax, isLenient: true}).read(text);
  if (read.ok) return read;
  const {kind, line, found} = read.error;
  if (kind === 'empty') return err('expected XML, found no element');
  const texts = {
    'markup': `expected an element, found "${found}"`,
    'end-tag': `the end tag in "${found}" does not match the open element`,
    'size':
      `the XML has more than ${elementsMax} elements or more than ${depthMax} ` +
      'levels of nesting',
    'unclosed': `<${found}> has no end tag`,
  };
  return err(`line ${line}: ${texts[kind]}`);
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
