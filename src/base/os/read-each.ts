/** Reads something about many processes, without using up the threads of Node.js. */

const parallelMax = 8;

export async function readEach<Value, Process = number>(
  pids: readonly Process[],
  read: (pid: Process) => Promise<Value | null>,
): Promise<readonly Value[]> {
  const values: Value[] = [];
  const queue = pids.values();
  const worker = async (): Promise<void> => {
    for (const pid of queue) {
      const value = await read(pid);
      if (value !== null) values.push(value);
    }
  };
  await Promise.all(Array.from({length: parallelMax}, worker));
  return values;
}
