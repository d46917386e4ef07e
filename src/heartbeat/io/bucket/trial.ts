/** Finds out what a store really does, with an object that nothing else reads. */

import {randomUUID} from 'node:crypto';
import {BucketFault} from './credentials.ts';
import type {Store, Stored} from './store.ts';

/** How the store wants the tag in `If-Match`. `none`: it ignores or refuses that condition. */
export type Matching = 'quoted' | 'bare' | 'none';

export const staleText =
  'a read has not shown the last write, so this store proves nothing: ' +
  'use one with read-after-write consistency, and no cache before it';

export function matchOf(matching: Matching, {tag}: Pick<Stored, 'tag'>): Record<string, string> {
  return {'If-Match': matching === 'bare' ? tag.replaceAll('"', '') : tag};
}

/** Throws unless each read shows the last write. */
export async function tryStore(store: Store, node: string, withinMs: number): Promise<Matching> {
  const name = `${node}.trial`;
  const earlier: (string | undefined)[] = [undefined];
  const write = async (headers?: Record<string, string>): Promise<Stored | null> => {
    const put = await store.put(name, randomUUID(), {withinMs, ...(headers && {headers})});
    if (typeof put === 'string') return null;
    const {text} = (await store.get(name, withinMs)) ?? {};
    // Other text is that of an earlier trial, or of one that runs beside this one.
    if (text !== put.text && earlier.includes(text)) throw new BucketFault(staleText);
    earlier.push(put.text);
    return put;
  };
  const first = (await write())!;
  for (const matching of ['quoted', 'bare'] as const) {
    if ((await write(matchOf(matching, first))) === null) continue;
    // That tag is an old one now.
    return (await write(matchOf(matching, first))) === null ? matching : 'none';
  }
  return 'none';
}
