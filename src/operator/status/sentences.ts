/**
 * Turns the clauses that the engine and the drivers report into sentences for an operator, so that
 * a message states each fact once.
 */

import {reasons, type ReasonCode} from '../../base/common/reasons.ts';
import type {Cause} from '../../base/common/words.ts';

/** Only these words are capitalised, because any other may be the name of a node or a service. */
const openers =
  'an?|the|this|that|its?|no|another|all|only|two|too|one|some|not|there|according|heartbeats|' +
  'clients|commits';
/** A service may be called `all` or `one`, and is then followed by a verb. */
const opening = new RegExp(`^(?:it|there|(?:${openers})(?! (?:is|has|was|runs|may|cannot|on) )) `);

/** Returns the clause with a capital letter, unless it begins with a name, and a full stop. */
export function asSentence(clause: string): string {
  const text = clause.replace(opening, (word) => word[0]!.toUpperCase() + word.slice(1));
  // A full stop after a command would be copied with it.
  return /[.!?:]$|: ha [^.;]+$/.test(text) ? text : `${text}.`;
}

/** Splits a text after its first sentence. A program's output, which is quoted, is never split. */
export function splitFirstSentence(text: string): {first: string; rest: readonly string[]} {
  const [, first, rest] = /^((?:[^"]|"[^"]*")*?)\. ([A-Z][a-z]*\b.*)$/s.exec(text) ?? [];
  return first === undefined ? {first: text, rest: []} : {first, rest: [rest!]};
}

/**
 * The reasons whose detail is only a fragment, such as the result of a check. The detail of any
 * other reason says all that its general explanation does, and names the nodes too.
 */
const withFragment: ReadonlySet<ReasonCode> = new Set([
  'adopted',
  'monitor-freezestop',
  'monitor-none',
  'monitor-reboot',
  'outcome-unknown',
  'plan-impossible',
  'reservation-lost',
  'resource-failed',
  'restarting-resource',
  'start-done',
  'stop-done',
]);

/**
 * The result of a failed start or stop lists its steps in the terse form of the action's log. These
 * pairs turn that list into sentences. A part that none of them matches is shown as it is.
 */
const stepWordings: readonly (readonly [RegExp, string])[] = [
  [/^not stopped: (\S+): /, '$1 could not be stopped: '],
  [/; may still run here: (\S+): /, '. The rollback failed too, because $1 could not be stopped: '],
  [/ be stopped: tried twice: /g, ' be stopped in two attempts: '],
  [/: (?:start|stop): (?=exit code|timed out)/g, ': '],
  [/; found (up|down): /g, '. A check then found it $1: '],
  [/; found unknown: /g, '. The check after that was inconclusive: '],
  [/; undone: ([^;]+)$/, '. The start of $1 was rolled back'],
];

export function failureText(detail: string): string {
  return stepWordings.reduce((text, [terse, plain]) => text.replace(terse, plain), detail);
}

/** Returns one clause that explains the cause. */
export function causeText({reason, detail}: Cause): string {
  if (detail === '' || reason === 'found-stopped') return reasons[reason];
  if (['start-failed-clean', 'undo-failed', 'stop-failed'].includes(reason))
    return failureText(detail);
  return withFragment.has(reason) ? `${reasons[reason]} (${detail})` : detail;
}

/**
 * Removes the advice at the end of a text if it only names one of the commands that are listed
 * below the text. The engine adds such advice because its refusals are also printed alone.
 */
export function withoutHint(text: string, commands: readonly string[]): string {
  const command = commands.find((one) => text.endsWith(`: ${one}`));
  if (command === undefined) return text;
  const before = text.slice(0, -command.length);
  return /^(.+)[.;] (?:[Ii]f|[Tt]o) [^.;]+: $/s.exec(before)?.[1] ?? text;
}
