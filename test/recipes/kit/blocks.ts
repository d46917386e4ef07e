/**
 * The commands of a recipe: its fenced blocks with the machines on which a reader types them. The
 * info string has them: `sh node1`, `sh both`, or `console node1` for a dialogue. A block without a
 * machine is only shown.
 */

import {readFileSync} from 'node:fs';
import {page} from '../../docs/pages.ts';

export interface PageBlock {
  /** Heading of the section that it stands in. */
  readonly section: string;
  readonly kind: 'sh' | 'console';
  /** Names of nodes, or `both`. */
  readonly places: readonly string[];
  readonly text: string;
}

const pattern = /^## (.+)$|^ *```(sh|console) (.+)\n([\s\S]*?)^ *```$/gm;

/** The blocks of a page in their order. */
export function pageBlocks(path: string): readonly PageBlock[] {
  return blocksIn(page(path).text);
}

/** The set-up of a recipe that the manual no longer has, and that users still run. */
export function formerBlocks(name: string): readonly PageBlock[] {
  return blocksIn(readFileSync(new URL(`../former/${name}.md`, import.meta.url), 'utf8'));
}

export function blocksIn(text: string): readonly PageBlock[] {
  let section = '';
  const blocks: PageBlock[] = [];
  for (const [, heading, kind, places = '', commands = ''] of text.matchAll(pattern)) {
    if (heading !== undefined) section = heading;
    else
      blocks.push({
        section,
        kind: kind as 'sh' | 'console',
        places: places.split(' '),
        text: commands,
      });
  }
  return blocks;
}
