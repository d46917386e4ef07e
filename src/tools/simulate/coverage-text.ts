/** The tables that `ha simulate --coverage` prints. */

import {downtimeKinds, type DowntimeKind} from '../sim/checks/coverage.ts';
import type {CoverageReport} from '../sim/coverage-report.ts';

const downtimeTexts: Readonly<Record<DowntimeKind, string>> = {
  unwanted: 'an operator or the configuration forbade an automatic start',
  unable: 'no node was healthy and able to start the service',
  unentitled: 'no such node could know that the others were out and its data was current',
  excused: 'an exception to rule L23 applied',
  judged: 'judged by rule L23',
};

/** Removes the manual's links from a text. */
const plain = (text: string): string => text.replaceAll(/\[([^\]]+)\]\([^)]*\)/g, '$1');

const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`;

export function coverageText({rules, exceptions, downtimeMs}: CoverageReport): string {
  const applied = exceptions.filter((one) => one.applied > 0);
  const idle = rules.filter(({cases}) => cases === 0);
  const totalMs = downtimeKinds.reduce((sum, kind) => sum + downtimeMs[kind], 0);
  const share = (ms: number): string => `${((100 * ms) / Math.max(1, totalMs)).toFixed(1)} %`;
  return [
    'rule       cases  time judged',
    ...rules.map(({rule, cases, ms}) => {
      const time = ms === 0 ? '' : seconds(ms).padStart(13);
      return `${rule.padEnd(4)}${String(cases).padStart(12)}${time}`;
    }),
    '',
    `${idle.length} of ${rules.length} rules had nothing to judge.`,
    'A rule about single events has no time.',
    '',
    'These exceptions have applied. Each inspection counts, and one that lasts is inspected often.',
    'applied  rules that share it: exception',
    ...applied.map(
      (one) => `${String(one.applied).padStart(7)}  ${one.rules.join(', ')}: ${plain(one.text)}`,
    ),
    `The other ${exceptions.length - applied.length} exceptions never applied.`,
    '',
    `Services were down for ${seconds(totalMs)} in all:`,
    ...downtimeKinds.map(
      (kind) => `${share(downtimeMs[kind]).padStart(9)}  ${downtimeTexts[kind]}`,
    ),
    '',
    '',
  ].join('\n');
}
