/** The lines of `pcs config` as a tree. Indentation shows which lines belong together. */

import {element} from './shell-text.ts';
import type {Element} from './xml.ts';

export interface Item {
  readonly line: number;
  readonly indent: number;
  readonly text: string;
  readonly items: Item[];
}

export function itemsOf(text: string): readonly Item[] {
  const root: Item = {line: 0, indent: -1, text: '', items: []};
  const open: Item[] = [root];
  for (const [at, written] of text.split(/\r?\n/).entries()) {
    const line = written.replaceAll('\t', '  ').trimEnd();
    if (line === '') continue;
    const indent = line.length - line.trimStart().length;
    while (open.at(-1)!.indent >= indent) open.pop();
    const item: Item = {line: at + 1, indent, text: line.trim(), items: []};
    open.at(-1)!.items.push(item);
    open.push(item);
  }
  return root.items;
}

/** Returns the text of an item and of all items below it. */
export function wholeText({text, items}: Item): string {
  return [text, ...items.map(wholeText)].join(' ');
}

/**
 * Turns a line that could not be parsed into a dummy `<line>` element, so that the user gets a
 * warning: the function `audit` warns about every element that it does not know.
 */
export const unread = ({line, text}: Item): Element => element('line', line, [['id', text]]);
