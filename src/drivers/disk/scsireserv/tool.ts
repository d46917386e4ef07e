/**
 * Runs sg_persist or mpathpersist for one disk, and interprets the responses. A command is retried
 * a few times on UNIT ATTENTION: after a change to its reservations, a disk rejects the next
 * command with this status.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {run, type RunResult} from '../../../base/host/run.ts';
import {sentence, type Deadline} from '../../kit.ts';
import {
  endingOf,
  parseKeys,
  parseReservation,
  registrantsOnly,
  type Ending,
  type ToolName,
} from './text.ts';
import type {LunSeen} from './rule.ts';

/** A disk and its paths. */
export interface Lun {
  readonly device: string;
  readonly tool: ToolName;
  /** An absolute path, or a name in our fixed PATH. */
  readonly program: string;
  /**
   * The devices over which a key must be registered. For sg_persist, these are all paths. For
   * mpathpersist, this is only the multipath disk.
   */
  readonly targets: readonly string[];
  /** How many registrations the disk lists if this node is registered over all paths. */
  readonly registrations: number;
}

export type Order =
  | {readonly verb: 'read-keys' | 'read-reservation' | 'unregister'}
  | {readonly verb: 'register'; readonly key: string; readonly lasting: boolean}
  | {readonly verb: 'reserve'; readonly key: string}
  | {
      readonly verb: 'preempt';
      readonly key: string;
      readonly victim: string;
      readonly abort: boolean;
    };

/** The deadline, abort signal and log that all calls of one action share. */
export interface Budget {
  readonly deadline: Deadline;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

export interface Answer {
  /** How the command ended. `unknown` means that the disk may or may not have executed it. */
  readonly kind: Exclude<Ending, 'attention'> | 'unknown';
  readonly stdout: string;
  readonly says: string;
  /** True if one of the command's processes could not be killed. */
  readonly lingering: boolean;
}

const triesMax = 10;
const pauseMs = 100;
/**
 * Timeout for one command, ms. Without this limit, a command that hangs on a dead path to the disk
 * would leave no time to try the other paths.
 */
const callMsMax = 10_000;

export function wordsOf(tool: ToolName, order: Order, target: string): readonly string[] {
  const out = tool === 'sg_persist' ? ['-n', '--out'] : ['--out'];
  const into = tool === 'sg_persist' ? ['-n'] : ['-i'];
  const type = `--prout-type=${registrantsOnly}`;
  switch (order.verb) {
    case 'read-keys':
      return [...into, '-k', target];
    case 'read-reservation':
      return [...into, '-r', target];
    case 'register': {
      const lasting = order.lasting ? ['--param-aptpl'] : [];
      return [...out, '--register-ignore', ...lasting, `--param-sark=${order.key}`, target];
    }
    case 'unregister':
      return [...out, '--register-ignore', '--param-sark=0', target];
    case 'reserve':
      return [...out, '--reserve', `--param-rk=${order.key}`, type, target];
    case 'preempt': {
      const verb = order.abort ? '--preempt-abort' : '--preempt';
      const keys = [`--param-sark=${order.victim}`, `--param-rk=${order.key}`];
      return [...out, verb, ...keys, type, target];
    }
  }
}

/** Sends one command over one path. Never rejects. */
export async function give(
  lun: Lun,
  order: Order,
  {target, ...budget}: Budget & {readonly target: string},
): Promise<Answer> {
  const argv = [lun.program, ...wordsOf(lun.tool, order, target)];
  const isRead = order.verb === 'read-keys' || order.verb === 'read-reservation';
  if (!isRead) budget.log(`spawn: ${argv.join(' ')}`);
  let answer = await callOnce(lun.tool, argv, budget);
  for (let tries = 1; answer.kind === 'attention' && tries < triesMax; tries += 1) {
    await sleep(pauseMs);
    answer = await callOnce(lun.tool, argv, budget);
  }
  if (answer.kind !== 'attention') return {...answer, kind: answer.kind};
  const says = `${answer.says}; still UNIT ATTENTION after ${triesMax} tries`;
  return {...answer, kind: 'failed', says};
}

async function callOnce(
  tool: ToolName,
  argv: readonly string[],
  budget: Budget,
): Promise<Omit<Answer, 'kind'> & {readonly kind: Ending | 'unknown'}> {
  const deadlineMs = Math.min(callMsMax, budget.deadline.leftMs);
  const result = await run({
    argv,
    deadlineMs,
    signal: budget.signal,
    environment: environmentOf(argv),
  });
  const says = sentence(argv.join(' '), {...result, limitMs: deadlineMs});
  return {kind: kindOf(tool, result), stdout: result.stdout, says, lingering: !result.ended};
}

/**
 * Returns the variables that make sg_persist open the disk read-only for queries. If it opened the
 * disk for writing, udev would rescan the disk after every query.
 */
function environmentOf(argv: readonly string[]): Readonly<Record<string, string>> {
  const flag = argv.includes('--out') ? '0' : '1';
  return {SG_PERSIST_O_RDONLY: flag, SG_PERSIST_IN_RDONLY: flag};
}

function kindOf(tool: ToolName, result: RunResult): Ending | 'unknown' {
  if (!result.began) return 'failed';
  if (result.kind !== 'exited') return 'unknown';
  return endingOf(tool, {code: result.code, text: `${result.stdout}\n${result.stderr}`});
}

export type Seen =
  | {readonly ok: true; readonly seen: LunSeen; readonly silent: readonly string[]}
  | {readonly ok: false; readonly unsupported: boolean; readonly says: string};

/**
 * Reads the keys and the reservation over the first path that works. `silent` lists the paths that
 * did not work.
 *
 * One command reads the keys and another the reservation, so another node might change either in
 * between. That is harmless, because callers read both again after every change that they make.
 */
export async function readLun(lun: Lun, budget: Budget): Promise<Seen> {
  const silent: string[] = [];
  let last: Answer | null = null;
  for (const target of lun.targets) {
    const keys = await give(lun, {verb: 'read-keys'}, {...budget, target});
    last = keys;
    if (keys.kind === 'unsupported') break;
    const read = keys.kind === 'ok' ? parseKeys(keys.stdout) : null;
    if (read !== null) {
      const held = await give(lun, {verb: 'read-reservation'}, {...budget, target});
      last = held;
      const holder = held.kind === 'ok' ? parseReservation(held.stdout) : null;
      if (holder !== null) {
        return {ok: true, seen: {keys: read, holder: holder === 'none' ? null : holder}, silent};
      }
    }
    silent.push(target);
  }
  const unsupported = last?.kind === 'unsupported';
  const unclear = last?.kind === 'ok' ? 'the output cannot be parsed: ' : '';
  return {
    ok: false,
    unsupported,
    says: `${unclear}${last?.says ?? 'there is no path to the disk'}`,
  };
}
