/** Reads cib.xml, and finds the way in it. */

import type {Result} from '../../../base/common/result.ts';
import {readXml, type XmlElement} from '../../../base/common/xml.ts';

export type Element = XmlElement;

/** Reads a CIB or a part of one. Its size has already been limited when the file was read. */
export const readCibXml = (text: string): Result<Element, string> => readXml(text, Infinity);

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
