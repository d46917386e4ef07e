/** Reads the XML of resource and fence agents (their metadata), storage programs and Pacemaker. */

import {parseXml, XmlElement as Parsed, XmlError, XmlText} from '@rgrove/parse-xml';
import {err, ok, type Result} from './result.ts';

export interface XmlElement {
  readonly name: string;
  readonly line: number;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: readonly XmlElement[];
  /** The text of the element without the text of its children. Entities are decoded. */
  readonly text: string;
}

/** The default limit leaves ample room, because the largest agent metadata in Debian has 13 kB. */
const outputCharsMax = 262_144;
/** The limit protects the callers that walk the tree recursively. */
const depthMax = 64;

/**
 * Returns the root element, or an error that says what is wrong and where. Text before and after
 * the document is ignored, because many programs print warnings there.
 */
export function readXml(written: string, charsMax = outputCharsMax): Result<XmlElement, string> {
  if (written.length > charsMax) {
    return err(`the XML document has ${written.length} characters, but the limit is ${charsMax}`);
  }
  const source = written.replaceAll(/\r\n?/g, '\n');
  const begin = source.indexOf('<');
  if (begin < 0) return err('expected an XML element, found none');
  let [counted, line] = [0, 1];
  /** Returns the line of an offset in the document. The offsets must not decrease. */
  const lineAt = (offset: number): number => {
    for (; counted < begin + offset; counted += 1) if (source[counted] === '\n') line += 1;
    return line;
  };
  try {
    const document = source.slice(begin, source.lastIndexOf('>') + 1);
    return ok(elementOf(parseXml(document, {includeOffsets: true}).root!, lineAt, 1));
  } catch (error) {
    // The parser has no limit on the depth, and throws a RangeError when its stack overflows.
    if (error instanceof RangeError) return err(`the XML is more than ${depthMax} levels deep`);
    if (!(error instanceof XmlError)) throw error;
    // The rest of the message quotes the document, which may contain a password.
    const [cause] = error.message.split(' (line ', 1);
    return err(`line ${lineAt(0) + error.line - 1}: the XML is not well-formed (${cause})`);
  }
}

function elementOf(parsed: Parsed, lineAt: (offset: number) => number, depth: number): XmlElement {
  if (depth > depthMax) throw new RangeError('too deep');
  const {name, start, attributes, children} = parsed;
  return {
    name,
    line: lineAt(start),
    attributes: new Map(Object.entries(attributes)),
    children: children
      .filter((child) => child instanceof Parsed)
      .map((child) => elementOf(child, lineAt, depth + 1)),
    text: children.map((child) => (child instanceof XmlText ? child.text : '')).join(''),
  };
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
