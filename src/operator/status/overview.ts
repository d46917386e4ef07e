/**
 * `ha status` prints the summary, the services on each node, the links, and the witness, the guard
 * and the watchdog if they are used. All problems follow at the end. The output for a healthy
 * cluster fits on one screen.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import {abnormalLines} from './abnormal.ts';
import {witnessText} from './witness.ts';
import {formatAge} from '../../base/common/duration.ts';
import {blank, faded, paragraph, type Line, type Tone} from './lines.ts';
import {guardText} from './guard.ts';
import {headline, headlineText, type Level} from './headline.ts';
import {linkTable} from './links.ts';
import {matrix} from './matrix.ts';
import {aged, type Stale} from './model.ts';
import {watchdogText} from './watchdog.ts';

const levelTones: Readonly<Record<Level, Tone>> = {
  'UNKNOWN': 'bad',
  'DUAL_ACTIVE': 'bad',
  'DOWN': 'bad',
  'ALARM': 'bad',
  'JEOPARDY': 'warn',
  'CHANGING': 'warn',
  'JOINING': 'warn',
  'FROZEN': 'warn',
  'NOT READY': 'warn',
  'DEGRADED': 'warn',
  'UNPROTECTED': 'warn',
  'OK': 'good',
};

export interface OverviewOptions {
  /** Set if the daemon did not respond and a cached view is shown instead. Otherwise null. */
  readonly stale: Stale | null;
  /** Shows all services, and the leases and the guard even if they have nothing to tell. */
  readonly all: boolean;
}

export function overview(view: DaemonView, options: OverviewOptions): readonly Line[] {
  const line = headline(view, options.stale);
  const tone = levelTones[line.level];
  const head: Line = [
    `cluster ${view.cluster}: `,
    {text: line.level, tone},
    {text: ` - ${line.text}`, tone: options.stale === null ? 'plain' : 'bad'},
  ];
  if (options.stale !== null) {
    const known = aged(view, options.stale.ageMs);
    const picture = [...matrix(known, {all: options.all}), blank, ...linkTable(known)];
    return [head, ...staleLines(options.stale), blank, ...faded(picture)];
  }
  return [
    head,
    blank,
    ...matrix(view, {all: options.all}),
    blank,
    ...linkTable(view),
    ...witnessLines(view, options.all),
    ...(options.all || !isQuiet(view) ? guardLines(view) : []),
    ...watchdogLines(view),
    ...abnormalLines(view),
  ];
}

function witnessLines(view: DaemonView, all: boolean): readonly Line[] {
  const text = witnessText(view, all);
  return text === null ? [] : [blank, ...paragraph(`the witness ${text}`, 0)];
}

/** A guard that runs and has never had to act is no news. */
function isQuiet({guard}: DaemonView): boolean {
  return guard?.state !== 'failed' && guard?.replacedCount === 0 && guard.last === null;
}

function guardLines(view: DaemonView): readonly Line[] {
  const text = guardText(view);
  return text === null ? [] : [blank, ...paragraph(`guard of ${view.node}: ${text}`, 0)];
}

function watchdogLines(view: DaemonView): readonly Line[] {
  const text = watchdogText(view);
  return text === null ? [] : [blank, ...paragraph(`watchdog of ${view.node}: ${text}`, 0)];
}

/**
 * Returns the notice above a cached status: why the daemon did not answer, and which commands may
 * help. Every command that shows the status prints this notice.
 */
export function staleLines(stale: Stale): readonly Line[] {
  return [
    ...paragraph(`${stale.why} This status is ${formatAge(stale.ageMs)} old.`, 3, 'bad'),
    ...(stale.guard ?? []).flatMap((sentence) => paragraph(sentence, 3, 'bad')),
    ...stale.commands.map((command): Line => ['   -> ', command]),
  ];
}

/** Returns only the first line of the status, as text. */
export function firstLine(view: DaemonView, stale: Stale | null): string {
  return headlineText(view, headline(view, stale));
}
