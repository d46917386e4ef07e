/**
 * The output of `ha check`: the risks that remain, and the next commands to run. With --all it also
 * shows the grade, the guard and every timing rule.
 */

import {someOf} from '../../base/common/plural.ts';
import {sourceWords} from '../../base/common/proof.ts';
import {inequalityFaults} from '../../config/check/rule-faults.ts';
import type {Inequality, RuleStatus} from '../../config/times/inequalities.ts';
import type {AbsentRule} from '../../config/times/rules.ts';
import type {ServiceGrade, Timeline} from '../../config/times/timeline.ts';
import type {Guarded} from '../../operator/forecast/guard-check.ts';
import type {Scenario} from '../../operator/forecast/scenarios.ts';
import type {WeakWatchdog} from '../../operator/forecast/weak-watchdogs.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {Line, Piece, Tone} from '../../operator/status/lines.ts';
import {blank, dim, paragraph, strong} from '../../operator/status/lines.ts';
import {table} from '../../operator/status/table.ts';

const gradeWords: Readonly<Record<Timeline['grade'], string>> = {
  A: 'fencing confirms that a failed node is powered off, and every node has a watchdog',
  B: 'fencing or a watchdog ensures that a failed node has stopped',
  C: 'the guard on an unreachable node stops its services in time, unless the machine is paused',
  D: 'a takeover relies only on missed heartbeats, or needs an operator',
};

/** The grade of the configuration, A to D. */
export function gradeLines({grade}: Pick<Timeline, 'grade'>): readonly Line[] {
  return [blank, [strong(`grade ${grade}`), `: ${gradeWords[grade]}`]];
}

/**
 * What can still go wrong, and what to improve: weak watchdogs, the worst failure scenarios, and
 * the timing rules that are broken without being an error.
 */
export function riskLines(
  line: Pick<Timeline, 'inequalities'> & {readonly scenarios: readonly Scenario[]},
  weak: readonly WeakWatchdog[],
): readonly Line[] {
  const {scenarios, inequalities} = line;
  const improve = (text: string): readonly Line[] => labelled('improve', 'plain', text);
  const lines = [
    ...weak.flatMap(({node, why}) =>
      labelled('risk', 'warn', `${node}'s watchdog cannot protect services of class data: ${why}.`),
    ),
    ...scenarios.flatMap(({kind, text, remedy}, at) => {
      // If several scenarios have the same remedy, it is shown once, after the last of them.
      const isSaid = remedy === '' || scenarios[at + 1]?.remedy === remedy;
      const risk = labelled('risk', kind === 'split' ? 'bad' : 'warn', text);
      return isSaid ? risk : [...risk, ...improve(remedy)];
    }),
    ...inequalities
      .filter(({id, holds}) => !holds && inequalityFaults[id] === undefined)
      .flatMap(({subject, remedy}) => improve(`${subject}: ${remedy} See ${rulesPage}.`)),
  ];
  return lines.length === 0 ? [] : [blank, ...lines];
}

const rulesPage = 'docs/reference/rules.md';

/** Names the services for which a node may reset itself, because that ends its other work too. */
export function resetLines(guarded: readonly Guarded[]): readonly Line[] {
  const names = guarded.filter(({way}) => way === 'resets').map(({service}) => service);
  if (names.length === 0) return [];
  const text = `A node that loses its lease resets itself if it cannot stop ${someOf(names)}.`;
  return [blank, ...labelled('note', 'plain', text)];
}

/** What a forecast assumes or leaves out. */
export function caveatLines(caveats: readonly string[]): readonly Line[] {
  return [blank, ...caveats.flatMap((text) => labelled('guard', 'warn', text))];
}

const labelWidth = 9;

/** Formats a word in the left column, and a paragraph beside it. */
export function labelled(label: string, tone: Tone, text: string): readonly Line[] {
  const indent = Math.max(labelWidth, label.length + 2);
  const [first = [], ...others] = paragraph(text, indent);
  return [[{text: label.padEnd(indent), tone}, ...first.slice(1)], ...others];
}

export function serviceLines(services: readonly ServiceGrade[]): readonly Line[] {
  if (services.length === 0) return [];
  const header = ['service', 'class', 'grade', 'needs', 'has', 'by', 'takeover, at worst'].map(dim);
  const rows = services.map((one): readonly Piece[] => [
    strong(one.service),
    one.serviceClass,
    one.grade,
    one.proofNeeded,
    one.proof,
    sourceWords(one.source),
    one.worstMs === null ? {text: 'not automatic', tone: 'warn'} : formatDuration(one.worstMs),
  ]);
  return [blank, ...table([header, ...rows], {elastic: 0})];
}

/** Says how the services are guarded. Services that are guarded alike share a paragraph. */
export function guardLines(guarded: readonly Guarded[]): readonly Line[] {
  const lines = [...Map.groupBy(guarded, guardText)].flatMap(([text, group]) => {
    const names = group.map(({service}) => service);
    return labelled('guard', 'plain', `${someOf(names, Infinity)}: ${text}`);
  });
  return lines.length === 0 ? [] : [blank, ...lines];
}

function guardText({reserveMs, atDeadline, suspends}: Guarded): string {
  const lead = suspends ? 'the guard suspends it. If that fails, ' : '';
  return reserveMs === null
    ? `if the daemon is dead or hangs, the guard ${atDeadline} before another node adds them.`
    : `when the lease expires, ${lead}the service has ${formatDuration(reserveMs)} to stop. ` +
        `After that, the guard ${atDeadline}.`;
}

const statusTones: Readonly<Record<RuleStatus, Tone>> = {
  OK: 'good',
  WARN: 'warn',
  REFUSED: 'bad',
};

function brokenLines(one: Inequality): readonly Line[] {
  const {id, subject, numbers, slackMs, remedy, status} = one;
  const text = `${id} ${subject}: the timing rule ${numbers} fails by ${-slackMs} ms. ${remedy}`;
  return labelled(status, statusTones[status], text);
}

/**
 * Shows each rule with the numbers of this configuration, then the rules that do not apply, and
 * why.
 */
export function ruleLines(
  list: readonly Inequality[],
  absent: readonly AbsentRule[],
): readonly Line[] {
  const header = ['rule', 'of', 'in numbers', 'slack', ''].map(dim);
  const rows = list.map((one): readonly Piece[] => [
    one.id,
    one.subject,
    one.numbers,
    milliseconds(one.slackMs),
    {text: one.status, tone: statusTones[one.status]},
  ]);
  return [
    blank,
    // No column is shortened, so this table may be wider than the page.
    ...table([header, ...rows]),
    ...list.filter((one) => !one.holds).flatMap(brokenLines),
    ...absent.map(({id, why}): Line => [dim(`${id.padEnd(4)}  n/a: ${why}`)]),
  ];
}

function milliseconds(durationMs: number): string {
  return `${Math.floor(durationMs)} ms`;
}

/** The commands to type next. */
export function nextLines(
  services: readonly ServiceGrade[],
  options: {readonly all: boolean; readonly valid: boolean},
): readonly Line[] {
  if (!options.valid) return [blank, [dim('Fix the errors, then run: ha check')]];
  const first = services[0];
  const play = first === undefined ? 'ha timeline' : `ha timeline ${first.service}`;
  const each = options.all ? [] : [[dim('To see all details:    ha check --all')]];
  return [blank, ...each, [dim(`To see each fault:     ${play}`)]];
}
