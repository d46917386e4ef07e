/**
 * The child process of `reader.ts`. It gets one line with a `Source`, and answers with a line for
 * each service and a last one for the rest. Then it waits to be killed, because its own exit could
 * cut off the output.
 */

import {flushCompileCache} from 'node:module';
import {setPriority} from 'node:os';
import {createInterface} from 'node:readline';
import {deserialize, serialize} from 'node:v8';
import type {Piece} from './reader.ts';
import {readSource, type Source} from './reading.ts';

process.title = 'ha-config';

if (process.argv[2] === 'background') setPriority(10);

const say = (piece: Piece) => process.stdout.write(`${serialize(piece).toString('base64')}\n`);

async function answer(line: string): Promise<void> {
  const reading = await readSource(deserialize(Buffer.from(line, 'base64')) as Source);
  const {config} = reading;
  flushCompileCache();
  for (const service of config?.services ?? []) say({service});
  say({rest: {...reading, config: config && {...config, services: []}}});
}

createInterface(process.stdin)
  // An exception ends this process, and the daemon reports it.
  .once('line', (line) => void answer(line))
  // The daemon is gone. An exit would wait for a read that hangs.
  .on('close', () => process.kill(process.pid, 'SIGKILL'));
