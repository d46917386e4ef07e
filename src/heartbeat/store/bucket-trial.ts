/** Finds out what a store really does, with an object that nothing else reads. */

import type {Work} from '../../base/common/work.ts';
import {limitMs, retried} from './pace.ts';
import {StoreFault} from './object-port.ts';
import type {ObjectPort, Matching, Precondition, Stored} from './object-port.ts';
import {staleText} from './round.ts';

/** The test writes one object several times, so it must wait where a store limits that rate. */
const patience = {pausesMs: [25, limitMs, limitMs, limitMs], untilMs: Infinity};

/** Returns the kind of precondition that the store obeys. Throws unless reads show its writes. */
export function* tryStore(port: ObjectPort, node: string, withinMs: number): Work<Matching> {
  const name = `${node}.trial`;
  const earlier = new Set<string>();
  function* write(precondition?: Precondition): Work<Stored | null> {
    const [text, how] = [port.uniqueId(), {withinMs, ...(precondition && {precondition})}];
    const put = yield* retried(port.timers, patience, () => port.put(name, text, how));
    if (typeof put === 'string') return null;
    const found = yield* retried(port.timers, patience, () => port.get(name, withinMs));
    // An id that is new to us comes from an earlier test, or from one that runs beside this one.
    if (found === null || earlier.has(found.text) || !/^[\w-]{1,36}$/.test(found.text))
      throw new StoreFault(staleText);
    earlier.add(text).add(found.text);
    return found.text === text ? found : put;
  }
  const replaces = (yield* write())!;
  const native = replaces.generation === undefined ? [] : (['generation'] as const);
  for (const dialect of [...native, 'quoted', 'bare'] as const) {
    if ((yield* write({dialect, replaces})) === null) continue;
    // That version has now been replaced, so the same precondition must fail.
    if ((yield* write({dialect, replaces})) === null) return dialect;
    break;
  }
  return 'none';
}
