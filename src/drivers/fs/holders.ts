/** The processes that prevent an unmount. */

import type {Holder} from '../../base/os/parts/storage.ts';
import {system} from '../../base/os/system.ts';
import {query} from '../../base/host/query.ts';

/** Maximum number of processes that a message names. The others are only counted. */
const namedMax = 8;

export function holdersOf(mountPoint: string, member = 'self'): Promise<readonly Holder[]> {
  return system.storage.holders(mountPoint, member, query);
}

export function holdersText(holders: readonly Holder[]): string {
  const named = holders.slice(0, namedMax).map(({pid, name, how}) => `${pid} (${name}: ${how})`);
  const more = holders.length - named.length;
  return [...named, ...(more > 0 ? [`and ${more} more`] : [])].join(', ');
}
