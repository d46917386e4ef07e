/**
 * Lets an HTTP process outlive its daemon, until a new one takes its place. Each marks itself with
 * the socket `web.PID.PORT` in the run directory. A socket that accepts a connection proves that the
 * pid is still that process, even if it hangs. These names and SIGUSR2 are the same in every release.
 */

import {once} from 'node:events';
import {readdir, rm} from 'node:fs/promises';
import {connect, createServer} from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import type {ServingList} from '../../../base/common/serving.ts';
import {socketPathCharsMax} from '../../control/paths.ts';

interface Mark {
  readonly name: string;
  readonly pid: number;
  readonly port: number;
}

/** Tells an HTTP process to accept no more connections. */
export const retireSignal = 'SIGUSR2';
/** It then gets this many ms for the health checks that it has accepted. */
const lastAnswersMs = 1_200;
const lookMs = 100;

export async function mark(run: string, port: number): Promise<void> {
  const name = `web.${process.pid}.${port}`;
  await rm(`${run}/${name}`, {force: true});
  const server = createServer((socket) => socket.destroy()).on('error', () => undefined);
  within(run, name, (path) => server.listen(path));
  await once(server, 'listening');
}

/** Returns the marks of the other processes that live, and removes those of the dead. */
export async function otherMarks(run: string): Promise<readonly Mark[]> {
  const marks: Mark[] = [];
  for (const name of await readdir(run)) {
    const [, pid, port] = /^web\.([1-9]\d*)\.(\d+)$/.exec(name) ?? [];
    if (pid === undefined || Number(pid) === process.pid) continue;
    const one = {name, pid: Number(pid), port: Number(port)};
    if (await lives(run, one)) marks.push(one);
  }
  return marks;
}

/** Ends all but the present HTTP process. */
export async function retireOthers(run: string, frontPid: () => number | null): Promise<void> {
  const marks = (await otherMarks(run)).filter(({pid}) => pid !== frontPid());
  for (const one of marks) await signal(run, one, retireSignal);
  if (marks.length > 0) await sleep(lastAnswersMs);
  for (const one of marks) await signal(run, one, 'SIGKILL');
}

/** Resolves when a process that has lost its parent should wait no longer for a successor. */
export async function linger(serving: () => ServingList): Promise<void> {
  while (performance.now() < serving().closeMs) await sleep(lookMs);
}

async function signal(run: string, one: Mark, name: NodeJS.Signals): Promise<void> {
  if (!(await lives(run, one))) return;
  try {
    process.kill(one.pid, name);
  } catch {
    // It has just ended.
  }
}

async function lives(run: string, {name}: Mark): Promise<boolean> {
  const socket = within(run, name, (path) => connect(path));
  try {
    await once(socket, 'connect');
    return true;
  } catch (error) {
    const isDead = (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
    if (isDead) await rm(`${run}/${name}`, {force: true});
    return false;
  } finally {
    socket.destroy();
  }
}

/** The whole path could be too long for a socket. */
function within<Value>(folder: string, name: string, work: (path: string) => Value): Value {
  const path = `${folder}/${name}`;
  if (Buffer.byteLength(path) <= socketPathCharsMax) return work(path);
  const before = process.cwd();
  process.chdir(folder);
  try {
    return work(name);
  } finally {
    process.chdir(before);
  }
}
