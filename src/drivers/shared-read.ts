/**
 * Lets many callers share one read. For example, a thousand simultaneous probes read the mount
 * table only once. A caller that arrives during a read gets the result of the next read, because
 * the running one may miss the latest changes.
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
