/**
 * Finds elements in Solutions Enabler's XML output (`-output xml_e`), given a path of tag names.
 */

import type {XmlElement} from '../../../base/common/xml.ts';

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
