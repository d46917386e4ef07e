/** One abnormal condition, and how it is printed. */

import {formatAge} from '../../base/common/duration.ts';
import {conditionOf} from './condition.ts';
import type {Level} from './levels.ts';
import type {Line, Tone} from './lines.ts';
import {dim, pageWidth, paragraph, strong} from './lines.ts';
import {wrap} from './text.ts';

export interface Item {
  /** A code, and perhaps more words, such as a reason. Items of the same kind are grouped. */
  readonly kind: string;
  /** The code of the problem, if it is not the first word of the kind. */
  readonly code?: string;
  /** The first line of the status is at least this bad. */
  readonly level?: Level;
  /** The node where the condition exists, or the first of them. */
  readonly node?: string | null;
  /** Set if it is not printed, because a failure or a freeze of the service says the same. */
  readonly isImplied?: true;
  readonly severity: 'critical' | 'warning' | 'note';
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

const order = {critical: 0, warning: 1, note: 2} as const;

/** Sorts the worst first. */
export function bySeverity(one: Pick<Item, 'severity'>, other: Pick<Item, 'severity'>): number {
  return order[one.severity] - order[other.severity];
}

const marks: Readonly<Record<Item['severity'], {readonly mark: string; readonly tone: Tone}>> = {
  critical: {mark: '!!', tone: 'bad'},
  warning: {mark: '! ', tone: 'warn'},
  note: {mark: '- ', tone: 'plain'},
};

/** `ha status` shows at most this many commands for an item. */
const commandsMax = 2;

export function itemLines(item: Item): readonly Line[] {
  const {mark, tone} = marks[item.severity];
  return [
    ...titleLines(item).map((line, at): Line => [
      at === 0 ? {text: mark, tone} : '  ',
      ' ',
      ...line,
    ]),
    ...item.sentences.flatMap((sentence) => paragraph(sentence, 3)),
    ...item.commands.slice(0, commandsMax).flatMap(commandLines),
  ];
}

function commandLines(command: string): readonly Line[] {
  const condition = conditionOf(command);
  const first = condition === null ? [] : paragraph(condition, 3);
  return [...first, ['   -> ', command]];
}

/** Removes repeated commands, so that each is suggested only by the first item that has it. */
export function withoutRepeats<One extends Item>(items: readonly One[]): readonly One[] {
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
function titleLines(item: Item): readonly Line[] {
  if (item.ageMs === null) return wrap(item.title, pageWidth - 3).map((line) => [strong(line)]);
  const age = `(${formatAge(item.ageMs)})`;
  const lines = wrap(`${item.title} ${age.replaceAll(' ', noBreak)}`, pageWidth - 3);
  return lines.map((line, at): Line => {
    if (at < lines.length - 1) return [strong(line)];
    return [strong(line.slice(0, line.length - age.length)), dim(age)];
  });
}

/** A non-breaking space. It keeps `wrap` from splitting an age such as `4 min`. */
const noBreak = '\u00a0';
