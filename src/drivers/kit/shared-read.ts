/**
 * Coalesces concurrent reads, so that a thousand simultaneous probes do not each read the mount
 * table. Callers that arrive while a read is running all share the next read. They do not get the
 * result of the running read, which may be stale for them.
 */
export function sharedRead<Value>(look: () => Promise<Value>): () => Promise<Value> {
  let running: Promise<Value> | null = null;
  let next: Promise<Value> | null = null;
  const begin = (): Promise<Value> => {
    next = null;
    const own = look().finally(() => {
      if (running === own) running = null;
    });
    running = own;
    return own;
  };
  return () => {
    if (running === null) return begin();
    next ??= running.then(begin, begin);
    return next;
  };
}

const recentMax = 8_192;

/**
 * For checks that repeat, and on which no action depends: all callers that ask for the same thing
 * within `recentMs` share one read.
 */
export function recentReads<Value>(
  look: (what: string) => Promise<Value>,
  recentMs = 1_000,
): (what?: string) => Promise<Value> {
  const reads = new Map<string, {readonly atMs: number; readonly value: Promise<Value>}>();
  return (what = '') => {
    const atMs = performance.now();
    const last = reads.get(what);
    if (last !== undefined && atMs - last.atMs < recentMs) return last.value;
    if (reads.size >= recentMax) reads.clear();
    const value = look(what);
    reads.set(what, {atMs, value});
    return value;
  };
}
