/**
 * The output of `ha check`: the result, the worst findings, and the next commands to run. With
 * --all it also shows every timing rule.
 */

import {someOf} from '../../base/common/plural.ts';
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
  A: 'fencing proves that a node is off, and every node has a watchdog',
  B: 'fencing or a watchdog proves that a node has stopped',
  C: 'the guard of a silent node ends its services in time, unless the machine is paused',
  D: 'a takeover relies only on missed heartbeats, or needs an operator',
};

/**
 * Formats the grade (A to D) that `ha check` gives the configuration. Below the grade come a
 * warning for each watchdog that is not certain to reset its node, and the worst failure scenarios.
 */
export function gradeLines(
  {grade, scenarios}: Pick<Timeline, 'grade'> & {readonly scenarios: readonly Scenario[]},
  weak: readonly WeakWatchdog[],
): readonly Line[] {
  return [
    blank,
    [strong(`grade ${grade}`), `: ${gradeWords[grade]}`],
    ...weak.flatMap(({node, why}) =>
      labelled(
        'P3 is P2',
        'warn',
        `The watchdog of ${node} can not prove that the node was reset: ${why}.`,
      ),
    ),
    ...scenarios.flatMap(({kind, text, remedy}, at) => {
      // If several scenarios have the same remedy, it is shown once, after the last of them.
      const isSaid = remedy === '' || scenarios[at + 1]?.remedy === remedy;
      return labelled(kind, kind === 'split' ? 'bad' : 'warn', isSaid ? text : `${text} ${remedy}`);
    }),
  ];
}

/** What a forecast assumes or leaves out. */
export function caveatLines(caveats: readonly string[]): readonly Line[] {
  return [blank, ...caveats.flatMap((text) => labelled('guard', 'warn', text))];
}

const labelWidth = 8;

/** Formats a word in the left column, and a paragraph beside it. */
export function labelled(label: string, tone: Tone, text: string): readonly Line[] {
  const indent = Math.max(labelWidth, label.length + 2);
  const [first = [], ...others] = paragraph(text, indent);
  return [[{text: label.padEnd(indent), tone}, ...first.slice(1)], ...others];
}

/** The maximum number of services that are shown without --all. */
const servicesShownMax = 8;

export function serviceLines(
  services: readonly ServiceGrade[],
  options: {readonly all: boolean},
): readonly Line[] {
  if (services.length === 0) return [];
  // The worst services come first, so that a long list does not hide them.
  const ordered = options.all ? services : [...services].sort(byGrade).slice(0, servicesShownMax);
  const header = ['service', 'class', 'grade', 'needs', 'has', 'by', 'takeover, at worst'].map(dim);
  const rows = ordered.map((one): readonly Piece[] => [
    strong(one.service),
    one.serviceClass,
    one.grade,
    one.proofNeeded,
    one.proof,
    one.source,
    one.worstMs === null ? {text: 'not automatic', tone: 'warn'} : formatDuration(one.worstMs),
  ]);
  const left = services.length - ordered.length;
  const more = left === 0 ? [] : [[dim(`and ${left} more: ha check --all`)]];
  return [blank, ...table([header, ...rows], {elastic: 0}), ...more];
}

/** Says how the services are guarded. Services that are guarded alike share a paragraph. */
export function guardLines(
  guarded: readonly Guarded[],
  options: {readonly all: boolean},
): readonly Line[] {
  const alike = [...Map.groupBy(guarded, guardText)];
  const shown = options.all ? alike : alike.slice(0, servicesShownMax);
  const lines = shown.flatMap(([text, group]) => {
    const names = group.map(({service}) => service);
    const listed = someOf(names, options.all ? Infinity : servicesShownMax);
    return labelled('guard', 'plain', `${listed}: ${text}`);
  });
  const more = shown.length < alike.length ? [[dim('other services: ha check --all')]] : [];
  return lines.length === 0 ? [] : [blank, ...lines, ...more];
}

function guardText({reserveMs, atDeadline, suspends}: Guarded): string {
  const lead = suspends ? 'the guard suspends it. If it can not be frozen, ' : '';
  return reserveMs === null
    ? `if the daemon is dead or hangs, the guard ${atDeadline} before another node adds them.`
    : `at the end of a lease ${lead}the stop has ${formatDuration(reserveMs)}. ` +
        `Then the guard ${atDeadline}.`;
}

function byGrade(left: ServiceGrade, right: ServiceGrade): number {
  return right.grade.localeCompare(left.grade);
}

const statusTones: Readonly<Record<RuleStatus, Tone>> = {
  OK: 'good',
  WARN: 'warn',
  REFUSED: 'bad',
};

/**
 * Summarizes the timing rules: how many are met, which ones are violated and how to fix them, and
 * which rule has the smallest margin.
 */
export function ruleSummaryLines(
  list: readonly Inequality[],
  absent: readonly AbsentRule[],
): readonly Line[] {
  const count = (status: RuleStatus): Piece => {
    const found = list.filter((one) => one.status === status).length;
    return {text: `${found} ${status}`, tone: found === 0 ? 'plain' : statusTones[status]};
  };
  const doNot = absent.length === 0 ? '' : `; ${absent.length} of I1-I16 do not apply`;
  const head = 'rules   ';
  return [
    blank,
    [strong(head), count('OK'), ', ', count('WARN'), ', ', count('REFUSED'), doNot],
    ...list.filter((one) => !one.holds).flatMap(brokenLines),
    ...tightest(list),
  ];
}

function brokenLines(one: Inequality): readonly Line[] {
  const {id, subject, numbers, slackMs, remedy, status} = one;
  const text = `${id} ${subject}: the timing rule ${numbers} fails by ${-slackMs} ms. ${remedy}`;
  return labelled(status, statusTones[status], text);
}

function tightest(list: readonly Inequality[]): readonly Line[] {
  const held = list.filter((one) => one.holds);
  if (held.length === 0) return [];
  const {id, subject, numbers, slackMs} = held.reduce((least, one) =>
    one.slackMs < least.slackMs ? one : least,
  );
  const text = `${id} ${subject}: ${numbers}, slack ${milliseconds(slackMs)}`;
  return labelled('least', 'dim', text);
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
  if (!options.valid) return [blank, [dim('correct the errors, then: ha check')]];
  const first = services[0];
  const play = first === undefined ? 'ha timeline' : `ha timeline ${first.service}`;
  const each = options.all ? [] : [[dim('each rule in detail:   ha check --all')]];
  return [blank, ...each, [dim(`each fault in detail:  ${play}`)]];
}
