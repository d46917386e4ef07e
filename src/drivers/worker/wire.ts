/** What the daemon and its worker tell each other, a line each. */

import {deserialize, serialize} from 'node:v8';
import type {Progress} from '../../base/common/progress.ts';
import type {ActionFacts} from '../../base/host/action-lines.ts';
import type {DriverContext, DriverHost, StepOutcome} from '../kit.ts';
import type {Role} from '../kit/resource-groups.ts';

export interface Order {
  /** A function in worker-process.ts. It gets the job, and then `argument`. */
  readonly work: 'command' | 'container' | 'rsync' | 'zfs' | 'btrfs';
  readonly argument: unknown;
  readonly host: Pick<DriverHost, 'node' | 'environment' | 'programs'>;
  readonly resource: unknown;
  /** How much of the deadline is used up, ms. */
  readonly spentMs: number;
  readonly context: Omit<DriverContext, 'signal' | 'log'>;
}

export type ToWorker =
  | {readonly type: 'run'; readonly run: number; readonly order: Order}
  | {readonly type: 'cancel'; readonly run: number}
  | {readonly type: 'answer'; readonly question: number; readonly value: string | null};

/** The answers are the mark of an action record, and the directory of a cgroup. */
export type Question =
  | {readonly type: 'record'; readonly facts: ActionFacts; readonly boundMs: number}
  | {readonly type: 'group'; readonly role: Role; readonly obstacle: string | null};

/** What the worker says about one run. */
export type News =
  | (Question & {readonly question: number})
  | {readonly type: 'spawned'; readonly mark: string; readonly pid: number}
  | {readonly type: 'ended'; readonly mark: string}
  | {readonly type: 'log'; readonly line: string}
  | {readonly type: 'progress'; readonly progress: Progress}
  | {readonly type: 'outcome'; readonly outcome: StepOutcome};

export type FromWorker = News & {readonly run: number};

const lineCharsMax = 16_000_000;

/** JSON would lose the maps of a parsed service. */
export function lineOf(message: ToWorker | FromWorker): string {
  return `${serialize(message).toString('base64')}\n`;
}

/** Returns a function that takes pieces of text, and throws on nonsense. Empty lines are pulses. */
export function readLines(take: (message: unknown) => void): (text: string) => void {
  let rest = '';
  return (text) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!;
    if (rest.length > lineCharsMax) throw new Error('a message is too long');
    for (const line of lines) if (line !== '') take(deserialize(Buffer.from(line, 'base64')));
  };
}
