/**
 * The process that runs a daemon's transfers and tasks. It starts no program that changes anything
 * before the daemon has recorded it. So the daemon and the guard can end each without this process,
 * and nothing new begins while the daemon stands still.
 */

import type {Progress} from '../base/common/progress.ts';
import {settled} from '../base/host/faults.ts';
import {runContainer} from './container/image/run-once.ts';
import {copyTo as btrfs} from './copy/btrfs/driver.ts';
import {copyOnce as rsync} from './copy/rsync/driver.ts';
import {copyTo as zfs} from './copy/zfs/copy-to.ts';
import {Deadline, failed, type DriverHost, type StepOutcome} from './kit.ts';
import type {ResourceGroups} from './kit/resource-groups.ts';
import {callOnce} from './task/driver.ts';
import {
  lineOf,
  readLines,
  type News,
  type Order,
  type Question,
  type ToWorker,
} from './worker/wire.ts';

process.title = 'ha-worker';

const works = {command: callOnce, container: runContainer, rsync, zfs, btrfs};
const daemon = Number(process.argv[2]);
const running = new Map<number, AbortController>();
const asked = new Map<number, (value: string | null) => void>();
let questionCount = 0;

/** Unlike an exit, this does not wait for a disk. The next daemon ends the programs that run. */
const end = (): void => void process.kill(process.pid, 'SIGKILL');

function hostOf({host}: Order, say: (news: News) => void): DriverHost {
  const ask = (question: Question): Promise<string | null> =>
    new Promise((resolve) => {
      questionCount += 1;
      asked.set(questionCount, resolve);
      say({...question, question: questionCount});
    });
  const within: ResourceGroups['within'] = async ({role, obstacle = null}, work) =>
    work(await ask({type: 'group', role, obstacle}));
  return {
    ...host,
    groups: {within} as ResourceGroups,
    actions: {
      async begin(facts, boundMs) {
        const answer = ask({type: 'record', facts, boundMs});
        const mark = await Deadline.in(boundMs).race(answer, null);
        if (mark === null) return null;
        const spawned = (pid: number): void => say({type: 'spawned', mark, pid});
        return {mark, spawned, ended: () => say({type: 'ended', mark})};
      },
    },
  };
}

async function carryOut(run: number, order: Order): Promise<void> {
  const say = (news: News): void => void process.stdout.write(lineOf({...news, run}));
  const cancel = new AbortController();
  running.set(run, cancel);
  const log = (line: string): void => say({type: 'log', line});
  const {deadlineMs, ...context} = order.context;
  const deadline = Deadline.in(deadlineMs, order.spentMs);
  const job = {
    host: hostOf(order, say),
    resource: order.resource,
    context: {...context, deadline, signal: cancel.signal, log},

    tell: (progress: Progress) => say({type: 'progress', progress}),
  };
  const outcome = await settled<StepOutcome>(
    `a run of ${order.context.service.name}`,
    () => works[order.work](job as never, order.argument as never),
    (detail) => ({...failed(detail), durationMs: deadline.spentMs}),
  );
  running.delete(run);
  say({type: 'outcome', outcome});
}

function hear(message: ToWorker): void {
  // After a stall, the pipe may still have words of a daemon that is gone.
  if (process.ppid !== daemon) end();
  else if (message.type === 'run') void carryOut(message.run, message.order);
  else if (message.type === 'cancel') running.get(message.run)?.abort();
  else {
    asked.get(message.question)?.(message.value);
    asked.delete(message.question);
  }
}

const take = readLines((message) => hear(message as ToWorker));
process.stdin.setEncoding('latin1').on('data', take).on('error', end).on('end', end);
process.stdout.on('error', () => undefined); // The daemon may end first.
// Empty lines show the daemon that this process does not hang.
setInterval(() => process.stdout.write('\n'), 1_000);
process.stdout.write('\n');
