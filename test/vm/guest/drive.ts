/**
 * Takes orders from the console, a line each: JSON for the drivers of the product, and anything
 * else for the shell. A line that begins with `vm: ` is the outcome.
 */

import {createInterface} from 'node:readline';
import {run} from '../../../src/base/host/run.ts';
import type {DriveOrder} from '../../cluster/kit/carry-out.ts';

async function obey(line: string): Promise<unknown> {
  if (line.startsWith('{')) {
    // Loading the drivers takes a minute here, so a machine that only needs a shell does not.
    const {carryOut} = await import('../../cluster/kit/carry-out.ts');
    return carryOut(JSON.parse(line) as DriveOrder);
  }
  const environment = {PATH: process.env['PATH'] ?? ''};
  const argv = ['sh', '-c', line];
  const {code, stdout, stderr} = await run({argv, environment, deadlineMs: 540_000});
  return {code, stdout, stderr};
}

console.log('vm: ready');
for await (const line of createInterface({input: process.stdin})) {
  if (line.trim() !== '') console.log(`vm: ${JSON.stringify(await obey(line))}`);
}
