/** One abnormal condition, and how it is printed. */

import type {ProblemCode, Severity} from '../../base/common/problem-codes.ts';
import {formatAge} from '../../base/common/duration.ts';
import {remarkOn} from './condition.ts';
import type {Level} from '../../base/common/levels.ts';
import {dim, pageWidth, paragraph, strong, type Line, type Tone} from './lines.ts';
import {wrap} from './text.ts';

/** As its finder tells it. `problemOf` adds what the table of codes says. */
export interface Item<Code extends string = ProblemCode> {
  readonly code: Code;
  /** Such as a reason. Items are grouped only if they have the same code and variant. */
  readonly variant?: string;
  /** Set if it is not the level of the code. */
  readonly level?: Level;
  /** The node where the condition exists, or the first of them. */
  readonly node?: string | null;
  /** Set if it is not printed, because a failure or a freeze of the service says the same. */
  readonly isImplied?: true;
  /** Set if it is not the severity of the code. */
  readonly severity?: Severity;
  /** The affected service, node or link. Empty for the cluster. */
  readonly subject: string;
  /**
   * The nodes where the condition exists. Only items with the same nodes are grouped. Absent if the
   * nodes do not matter.
   */
  readonly where?: string;
  /** The headline of the item: one sentence without a full stop. */
  readonly title: string;
  /** How long the condition has lasted, in ms, or null if unknown. */
  readonly ageMs: number | null;
  /** Whole sentences that give the facts and say what happens next. */
  readonly sentences: readonly string[];
  /** Commands that resolve the condition, best first. */
  readonly commands: readonly string[];
}

export interface Graded extends Item<string> {
  readonly severity: Severity;
}

const order = {critical: 0, warning: 1, note: 2} as const;

/** Sorts the worst first. */
export function bySeverity(one: Pick<Graded, 'severity'>, other: Pick<Graded, 'severity'>): number {
  return order[one.severity] - order[other.severity];
}

const marks: Readonly<Record<Severity, {readonly mark: string; readonly tone: Tone}>> = {
  critical: {mark: '!!', tone: 'bad'},
  warning: {mark: '! ', tone: 'warn'},
  note: {mark: '- ', tone: 'plain'},
};

/** `ha status` shows at most this many commands for an item. */
export const commandsMax = 2;

export function itemLines(
  item: Graded,
  harmOf: (command: string) => string | null,
): readonly Line[] {
  const {mark, tone} = marks[item.severity];
  return [
    ...titleLines(item).map((line, at): Line => [
      at === 0 ? {text: mark, tone} : '  ',
      ' ',
      ...line,
    ]),
    ...item.sentences.flatMap((sentence) => paragraph(sentence, 3)),
    ...item.commands.slice(0, commandsMax).flatMap((one) => commandLines(one, harmOf(one))),
  ];
}

function commandLines(command: string, harm: string | null): readonly Line[] {
  const remark = remarkOn(command, harm);
  const first = remark === null ? [] : paragraph(remark, 3);
  return [...first, ['   -> ', command]];
}

/** Removes repeated commands, so that each is suggested only by the first item that has it. */
export function withoutRepeats<One extends Graded>(items: readonly One[]): readonly One[] {
  const seen = new Set<string>();
  return items.map((item) => {
    const commands = item.commands.filter((command) => !seen.has(command));
    for (const command of commands) seen.add(command);
    return {...item, commands};
  });
}

/**
 * Wraps the title, and appends the item's age, such as `(4 min)`. The age is never split between
 * two lines.
 */
function titleLines(item: Graded): readonly Line[] {
  // What is derived anew for each status has no beginning, and tells the age 0.
  if (!item.ageMs) return wrap(item.title, pageWidth - 3).map((line) => [strong(line)]);
  const age = `(${formatAge(item.ageMs)})`;
  const lines = wrap(`${item.title} ${age.replaceAll(' ', noBreak)}`, pageWidth - 3);
  return lines.map((line, at): Line => {
    if (at < lines.length - 1) return [strong(line)];
    return [strong(line.slice(0, line.length - age.length)), dim(age)];
  });
}

/** A non-breaking space. It keeps `wrap` from splitting an age such as `4 min`. */
const noBreak = '\u00a0';
