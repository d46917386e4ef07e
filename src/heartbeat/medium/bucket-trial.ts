/** Finds out what a store really does, with an object that nothing else reads. */

import type {Work} from '../../base/common/work.ts';
import {BucketFault} from './bucket-port.ts';
import type {BucketPort, Dialect, Precondition, Stored} from './bucket-port.ts';
import {staleText} from './round.ts';

/** The preconditions that a store obeys. `none` means that it ignores or refuses all of them. */
export type Matching = Dialect | 'none';

/** Throws unless each read shows the last write. */
export function* tryStore(port: BucketPort, node: string, withinMs: number): Work<Matching> {
  const name = `${node}.trial`;
  const earlier: (string | undefined)[] = [undefined];
  function* write(precondition?: Precondition): Work<Stored | null> {
    const how = {withinMs, ...(precondition && {precondition})};
    const put = yield* port.put(name, port.uniqueId(), how);
    if (typeof put === 'string') return null;
    const {text} = (yield* port.get(name, withinMs)) ?? {};
    // Other text is that of an earlier trial, or of one that runs beside this one.
    if (text !== put.text && earlier.includes(text)) throw new BucketFault(staleText);
    earlier.push(put.text);
    return put;
  }
  const replaces = (yield* write())!;
  for (const dialect of ['quoted', 'bare'] as const) {
    if ((yield* write({dialect, replaces})) === null) continue;
    // That tag is an old one now.
    return (yield* write({dialect, replaces})) === null ? dialect : 'none';
  }
  return 'none';
}
