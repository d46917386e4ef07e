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
