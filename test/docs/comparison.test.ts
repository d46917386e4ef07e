/** The comparison's chart and configurations in the manual are those that were measured. */

import {readFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {stringify} from 'yaml';
import {partOf} from '../bench/comparison/names.ts';
import {readFigures, type Figures} from '../bench/figures.ts';
import {defaultConf} from '../bench/products/keepalived.ts';
import {cib, corosyncConf} from '../bench/products/pacemaker.ts';
import {patroniConf} from '../bench/products/patroni.ts';
import {comparedFiles} from '../bench/products/understudy.ts';
import {comparisonChart} from './comparison-chart.ts';
import {summaryOf, targetsOf} from './comparison-parts.ts';
import {expectPart, writePage} from './made.ts';

const chart = 'docs/pictures/comparison.svg';

test('the chart shows the recorded figures', () => {
  const made = comparisonChart(readFigures());
  if (process.env['UPDATE'] === '1') writePage(chart, made);
  expect(readFileSync(new URL(`../../${chart}`, import.meta.url), 'utf8')).toBe(made);
});

const withoutBlankLines = (text: string): string => text.replaceAll(/^\s*\n/gm, '');

test.each([
  ['understudy without protection', comparedFiles.noProtection.join('\n')],
  ['understudy with a lease', comparedFiles.lease.join('\n')],
  ['understudy with fencing', comparedFiles.fencing.join('\n')],
  ['keepalived', withoutBlankLines(defaultConf)],
  ['Pacemaker', `${corosyncConf}\n${cib.replaceAll(/>\s*</g, '>\n<')}`],
  [
    'Patroni',
    stringify(JSON.parse(patroniConf('node1', '10.50.0.1'))).replaceAll('/15/', '/VERSION/'),
  ],
])('the configuration of %s is published', (title, text) => {
  const page = 'docs/internals/benchmark-configurations.md';
  expectPart({page, below: `## ${title}\n`, after: '```\n', before: '```\n'}, text);
});

function crashes(ours: object): Figures {
  const gap = {what: 'gap', value: 3_000, unit: 'ms', runs: 9};
  const figures = [
    {...gap, at: 'understudy', ...ours},
    {...gap, at: 'keepalived'},
  ];
  return {[partOf('address', 'crash')]: {method: '', machine: '', date: '', figures}};
}

test('a missed target, a failed trial and a missing figure are shown as such', () => {
  expect(targetsOf(crashes({value: 2_400}))).toContain('0.80, met');
  expect(targetsOf(crashes({value: 2_850}))).toContain('0.95, **missed**');
  expect(summaryOf(crashes({counts: {failed: 2}}))).toContain('3.0 s, 2 failed | not measured');
});
