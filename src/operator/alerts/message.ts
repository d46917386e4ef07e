/** Builds the text of an alert: the fault, its evidence, recent events, and commands to run. */

import {formatAge} from '../../base/common/duration.ts';
import {someOf} from '../../base/common/plural.ts';
import {conditionOf} from '../status/condition.ts';
import {printable} from '../status/text.ts';
import type {Cause} from './causes.ts';
import type {What} from './due.ts';

export interface Message {
  readonly what: What | 'test';
  readonly id: string;
  /** The ids of all faults in this message. The first one is `id`. */
  readonly ids: readonly string[];
  readonly cluster: string;
  /** The node that sends the alert. */
  readonly teller: string;
  /** The position in `nodes`, from 1, of the node with the fault, or else of the teller. */
  readonly nodeId?: number;
  readonly cause: Cause;
  /** The other services or nodes with this fault, if they share one alert. */
  readonly others: readonly string[];
  readonly sinceMs: number;
  readonly nowMs: number;
  /** For how long the fault was there, if not all the time since it began. */
  readonly lastedMs?: number;
  /**
   * The events around the beginning of the fault, or around its end if the fault is over. Each
   * event is a line of `ha events`.
   */
  readonly events: readonly string[];
}

/** The maximum number of names in one message. */
const namesMax = 20;

const prefixes = {
  problem: '',
  event: '',
  reminder: 'Reminder: ',
  clear: 'Resolved: ',
  test: 'test: ',
} as const;

export function titleOf({what, cluster, cause, others}: Message): string {
  const words = prefixes[what];
  const more = others.length === 0 || what === 'event' ? '' : ` (and ${others.length} more)`;
  return printable(`[${cluster}] ${words}${cause.sentence}${more}`);
}

/** A dangerous command is preceded by the same warning as in `ha status`. */
function commandLines(command: string): readonly string[] {
  return [conditionOf(command) ?? [], `  ${command}`].flat();
}

export function textOf(message: Message): string {
  const {what, cause, others, sinceMs, nowMs, teller, events} = message;
  const began = new Date(sinceMs).toISOString();
  const lasted = formatAge(message.lastedMs ?? Math.max(0, nowMs - sinceMs));
  const isOver = what === 'clear';
  const shown = someOf(others, namesMax);
  const blocks = [
    [`${isOver ? 'Resolved: ' : ''}${cause.sentence}.`],
    isOver ? [] : cause.proof,
    others.length === 0
      ? []
      : [`${cause.kind === 'MOVED' ? 'Also moved:' : 'The same fault affects'} ${shown}.`],
    [
      isOver
        ? `The problem lasted ${lasted}.`
        : what === 'event'
          ? `It began at ${began}. Sent by ${teller}.`
          : `Since ${began} (${lasted} so far). Sent by ${teller}.`,
    ],
    isOver || cause.commands.length === 0
      ? []
      : ['What to do:', ...cause.commands.slice(0, 2).flatMap(commandLines)],
    events.length === 0 ? [] : [`Events on ${teller}:`, ...events.map((line) => `  ${line}`)],
  ];
  return blocks
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.map(printable).join('\n'))
    .join('\n\n');
}
