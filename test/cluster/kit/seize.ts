/** Applies a grip in the order of the guard, but with patience, because no test asserts a time. */

import {spawn} from 'node:child_process';
import {setTimeout as sleep} from 'node:timers/promises';
import {fixedPath} from '../../../src/base/host/fixed-path.ts';
import {killAll, membersOf} from '../../../src/base/host/process-set.ts';
import {hasAddress, prepareRemoval, removeAddress} from '../../../src/base/host/remove-address.ts';
import type {Grip} from '../../../src/base/common/grip.ts';

const patienceMs = 15_000;

export async function seize(grip: Grip): Promise<'done' | 'failed'> {
  const {addresses = [], commands = [], processes = []} = grip;
  await prepareRemoval();
  const codes: (number | null)[] = [];
  addresses.forEach(removeAddress);
  for (const [program = '', ...words] of commands) {
    const child = spawn(program, words, {env: {PATH: fixedPath}, stdio: 'ignore'});
    child.on('exit', (code) => codes.push(code));
  }
  for (const dueMs = performance.now() + patienceMs; performance.now() < dueMs; await sleep(10)) {
    processes.forEach((set) => killAll(set));
    const isLeft = addresses.some(hasAddress) || processes.some((set) => membersOf(set).length > 0);
    if (isLeft || codes.length < commands.length) continue;
    return codes.every((code) => code === 0) ? 'done' : 'failed';
  }
  return 'failed';
}
