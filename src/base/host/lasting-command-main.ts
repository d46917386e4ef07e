/**
 * The process behind lasting-command.ts. It leads the process group of the command. It loads
 * nothing after its start, because the command may replace the files of this program.
 */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {fstatSync, ftruncateSync, openSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {formatDuration} from '../common/duration.ts';
import {fixedPath} from './fixed-path.ts';
import type {LastingEnd, LastingOrder} from './lasting-command.ts';
import {Deadline} from '../os/deadline.ts';
import {replaceFile} from './replace-file.ts';

process.title = 'ha-patch';

/** The output begins anew above this size, so that it can not fill the disk of the state. */
const outputBytesMax = 16 * 1_024 * 1_024;
const sizeLookMs = 100;
/** The time between SIGTERM and SIGKILL. A package manager needs some to leave things in order. */
const graceMs = 30_000;

async function carryOut({folder, command, limitMs, environment}: LastingOrder): Promise<void> {
  const output = openSync(`${folder}/output`, 'a', 0o600);
  setInterval(() => {
    if (fstatSync(output).size > outputBytesMax) ftruncateSync(output);
  }, sizeLookMs);
  const child = spawn('/bin/sh', ['-c', command], {
    stdio: ['ignore', output, output],
    env: {PATH: fixedPath, ...environment},
  });
  const ended = once(child, 'exit').then(
    ([code, signal]): LastingEnd => ({
      isDone: code === 0,
      how: code === null ? `was ended by ${signal}` : `has ended with exit code ${code}`,
    }),
    (error: Error): LastingEnd => ({isDone: false, how: `did not start: ${error.message}`}),
  );
  const tell = (end: LastingEnd): Promise<void> =>
    replaceFile(`${folder}/end`, JSON.stringify(end));
  const end = await Deadline.in(limitMs).race(ended, null);
  if (end !== null) return tell(end);
  process.kill(-process.pid, 'SIGTERM');
  await Deadline.in(graceMs).race(ended);
  try {
    await tell({isDone: false, how: `was ended at its time limit of ${formatDuration(limitMs)}`});
  } finally {
    process.kill(-process.pid, 'SIGKILL');
  }
}

// A signal to the whole group must end the command, and leave this process to say so.
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => undefined);
// If the daemon ends before it has sent the order, the input ends and nothing runs.
for await (const line of createInterface({input: process.stdin})) {
  await carryOut(JSON.parse(line) as LastingOrder);
  process.exit(0);
}
