/**
 * The commands of a recipe: its fenced blocks with the machines on which a reader types them. The
 * info string has them: `sh node1`, `sh both`, or `console node1` for a dialogue. A block without a
 * machine is only shown.
 */

import {readFileSync} from 'node:fs';
import {anchorsOf, page} from '../../docs/pages.ts';
import {placeOf} from '../../docs/recipes.ts';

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

/** A page, or what stands below one of its `##` headings, as in `docs/a.md#heading`. */
function textAt(place: string): string {
  const [path = '', anchor] = place.split('#');
  const {text} = page(path);
  if (anchor === undefined) return text;
  const part = text.split(/^(?=## )/m).find((one) => [...anchorsOf(one)][0] === anchor);
  if (part === undefined) throw new Error(`expected the heading ${place}, found none`);
  return part.slice(part.indexOf('\n'));
}

/** In place of each link to the common page of the recipes, the section that it leads to. */
function withCommonSteps(text: string): string {
  return text.replaceAll(/\]\(index\.md(#[\w-]+)\)/g, (_link, anchor: string) => {
    const steps = textAt(`docs/recipes/index.md${anchor}`).replaceAll('](#', '](index.md#');
    return `\n${withCommonSteps(steps)}\n`;
  });
}

/** The blocks of a page or a section. Those before its first heading count as "Set up". */
export function partBlocks(place: string): readonly PageBlock[] {
  return blocksIn(`## Set up\n${withCommonSteps(textAt(place)).replaceAll(/^### /gm, '## ')}`);
}

export const recipeBlocks = (name: string): readonly PageBlock[] => partBlocks(placeOf(name));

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
