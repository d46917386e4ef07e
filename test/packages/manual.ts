import {page} from '../docs/pages.ts';

/** Returns the commands of the page's only `sh` block that contains `words`. */
export function block(path: string, words: string): string {
  const blocks = [...page(path).text.matchAll(/^```sh\n([\s\S]*?)^```$/gm)];
  const found = blocks.map(([, text]) => text!).filter((text) => text.includes(words));
  if (found.length === 1) return found[0]!;
  throw new Error(`expected one block with "${words}" in ${path}, found ${found.length}`);
}
