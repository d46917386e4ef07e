/**
 * Formats the two views of `ha timeline`: a table that shows how each fault would affect a service,
 * and the sequence of events after one chosen fault.
 */

import {hungText} from '../../operator/forecast/hung.ts';
import type {Takeover} from '../../config/times/takeover.ts';
import type {ServiceGrade} from '../../config/times/timeline.ts';
import type {FaultForecast, Outcome, ServiceForecast, Span} from '../../operator/forecast/types.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {sourceWords} from '../../base/common/proof.ts';
import type {Line, Piece, Tone} from '../../operator/status/lines.ts';
import {blank, dim, paragraph, strong, textOf} from '../../operator/status/lines.ts';
import {table} from '../../operator/status/table.ts';

const outcomeTones: Readonly<Record<Outcome, Tone>> = {
  moves: 'good',
  stays: 'good',
  fewer: 'warn',
  down: 'warn',
  split: 'bad',
  absent: 'dim',
};
const outcomeWords: Readonly<Record<Outcome, string>> = {
  moves: 'moves',
  stays: 'stays',
  fewer: 'fewer',
  down: 'DOWN',
  split: 'SPLIT',
  absent: 'n/a',
};

/**
 * For each class of service, shows how long a takeover takes at most, and how long each of its
 * steps takes.
 */
export function takeoverLines(takeovers: readonly Takeover[]): readonly Line[] {
  const header = ['class', 'needs', 'has', 'by', 'longest time from failure to start'].map(dim);
  const rows = takeovers.map((takeover): readonly Piece[] => [
    strong(takeover.serviceClass),
    takeover.proofNeeded,
    takeover.proof,
    sourceWords(takeover.source),
    takeover.worstMs === null
      ? {text: 'not automatic', tone: 'warn'}
      : formatDuration(takeover.worstMs),
  ]);
  const parts = takeovers.flatMap((takeover) =>
    takeover.parts.map((part) => [
      takeover.serviceClass,
      part.what,
      formatDuration(part.durationMs),
    ]),
  );
  return [
    ...table([header, ...rows]),
    ...(parts.length === 0 ? [] : [blank, ...table([['made of', '', ''].map(dim), ...parts])]),
  ];
}

const canHappen = ({outcome}: FaultForecast): boolean => outcome !== 'absent';

/** One line per service, one column per fault that can happen in this cluster. */
export function matrixLines(forecasts: readonly ServiceForecast[], disk: string): readonly Line[] {
  const heads: Readonly<Record<string, string>> = {
    'arbiter-loss': 'witness-loss',
    'disk-loss': disk === 'bucket' ? 'bucket-loss' : 'disk-loss',
  };
  const every = forecasts.flatMap(({faults}) => faults);
  const possible = new Set(every.filter(canHappen).map(({fault}) => fault));
  const columns = [...new Set(every.map(({fault}) => fault))].filter((one) => possible.has(one));
  const hung = hungLines(
    forecasts.flatMap(({service, hung: one}) =>
      one ? `${service}: if ${one.rid} hangs: ${hungText(one)}` : [],
    ),
  );
  if (columns.length === 0) return hung;
  const header = ['service', ...columns.map((fault) => heads[fault] ?? fault)].map(dim);
  const rows = forecasts.map(({service, faults}): readonly Piece[] => [
    strong(service),
    // A service with one node has no forecast.
    ...columns.map((id) => wordOf(faults.find(({fault}) => fault === id)?.outcome ?? 'absent')),
  ]);
  const example = forecasts[0]!.service;
  return [
    blank,
    ...table([header, ...rows], {elastic: 0}),
    ...(every.some(({outcome}) => outcome === 'split')
      ? [[dim('SPLIT: it may run on two nodes')]]
      : []),
    ...hung,
    blank,
    [dim(`step by step: ha timeline ${example}`)],
  ];
}

function hungLines(texts: readonly string[]): readonly Line[] {
  return texts.length === 0 ? [] : [blank, ...texts.flatMap((text) => paragraph(text, 0))];
}

function wordOf(outcome: Outcome): Piece {
  return {text: outcomeWords[outcome], tone: outcomeTones[outcome]};
}

export function forecastLines(
  forecast: ServiceForecast,
  grade: ServiceGrade,
  options: {readonly all: boolean; readonly fate: string},
): readonly Line[] {
  const {serviceClass, proofNeeded, proof, source} = grade;
  const {service, owner, contender, flex, notes = []} = forecast;
  const faults = forecast.faults.filter(canHappen);
  const orders = orderLines(forecast);
  const hung = hungLines(
    (forecast.hung?.resources ?? []).map((one) => `If ${one.rid} hangs: ${hungText(one)}`),
  );
  const by = grade.possible ? ` by ${sourceWords(source)}` : ', which is not enough';
  const has = `class ${serviceClass} needs proof ${proofNeeded}, has ${proof}${by}`;
  const isFree = flex !== undefined && (contender === null || flex.target < flex.max);
  const single = options.all
    ? `${has}; grade ${grade.grade}`
    : `class ${serviceClass}; if its node fails, it ${options.fate}`;
  const head: Line = [strong(service), `: ${isFree ? `a clone of class ${serviceClass}` : single}`];
  if (faults.length === 0) {
    const alone =
      orders.length === 0 ? 'its only node' : "the only node at the service's main site";
    return [
      head,
      blank,
      [`${owner} is ${alone}, so no other node can take the service over.`],
      ...orders,
      ...hung,
    ];
  }
  const usual = faults.some(({usualMs}) => usualMs !== undefined) ? 'usually' : '';
  const header = ['', 'what happens', contender === null ? '' : `start on ${contender}`, usual].map(
    dim,
  );
  const rows = faults.map(({title, outcome, start, usualMs}): readonly Piece[] => [
    wordOf(outcome),
    title,
    start === null ? '' : spanText(start),
    usualMs === undefined ? '' : formatDuration(Math.round(usualMs / 100) * 100),
  ]);
  const shown = options.all ? faults : worst(faults);
  const more = options.all ? [] : [blank, [dim(`every fault: ha timeline ${service} --all`)]];
  return [
    head,
    ...notes.flatMap((note) => paragraph(note)),
    blank,
    ...table([header, ...rows]),
    ...orders,
    ...hung,
    ...shown.flatMap((fault) => faultLines(fault)),
    ...more,
  ];
}

/** The commands with which an operator can start the service at the disaster site. */
function orderLines({service, byOrder = []}: ServiceForecast): readonly Line[] {
  return byOrder.map((node) => [`To start it on ${node}: ha start ${service} --node ${node}`]);
}

/**
 * Selects at most two faults to show without `--all`:
 * - a panic of the node that runs the service
 * - a fault that could make the service run on two nodes or, if there is none, one that would leave
 *   the service down
 */
function worst(faults: readonly FaultForecast[]): readonly FaultForecast[] {
  const death = faults.find(({fault}) => fault === 'panic') ?? faults[0];
  const bad = faults.find(({outcome}) => outcome === 'split') ?? faults.find(isDown);
  return [...new Set([death, bad].filter((fault) => fault !== undefined))];
}

function isDown({outcome}: FaultForecast): boolean {
  return outcome === 'down';
}

function faultLines({title, outcome, summary, moments}: FaultForecast): readonly Line[] {
  const left = table(
    moments.map((moment) => [spanText(moment), moment.node]),
    {indent: 2},
  );
  return [
    blank,
    [wordOf(outcome), ': ', strong(title)],
    ...moments.flatMap(({text}, at) => beside(left[at]!, plainly(text))),
    ...paragraph(summary, 2),
  ];
}

const decisionWords: Readonly<Record<string, string>> = {
  refuse: 'does nothing',
  hold: 'does nothing',
  yield: 'gives way',
  wait: 'waits',
  fence: 'fences',
  take: 'takes over',
};

/** The text of a decision begins with its name, as JSON has it. */
function plainly(text: string): string {
  return text.replace(/^\w+(?=: )/, (word) => decisionWords[word] ?? word);
}

/** Formats a paragraph to the right of the text in the left column. */
function beside(left: Line, text: string): readonly Line[] {
  const width = left.reduce((sum, piece) => sum + textOf(piece).length, 0) + 2;
  const [first = [], ...others] = paragraph(text, width);
  return [[...left, '  ', ...first.slice(1)], ...others];
}

/** Returns a time span such as `4.9s to 5.05s`, or a single time if both ends are the same. */
function spanText({fromMs, untilMs}: Span): string {
  const from = formatDuration(fromMs);
  if (untilMs === null) return `from ${from}`;
  return untilMs === fromMs ? from : `${from} to ${formatDuration(untilMs)}`;
}
