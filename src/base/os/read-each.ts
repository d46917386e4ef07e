/** Reads something about many processes, without using up the threads of Node.js. */

const parallelMax = 8;

/**
 * Returns the values in the order of `pids`, whichever read ends first, so that two readings of an
 * unchanged system are equal. Null values are left out.
 */
export async function readEach<Value, Process = number>(
  pids: readonly Process[],
  read: (pid: Process) => Promise<Value | null>,
): Promise<readonly Value[]> {
  const values: (Value | null)[] = pids.map(() => null);
  const queue = pids.entries();
  const worker = async (): Promise<void> => {
    for (const [index, pid] of queue) values[index] = await read(pid);
  };
  await Promise.all(Array.from({length: parallelMax}, worker));
  return values.filter((value) => value !== null);
}
