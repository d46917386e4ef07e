/** The report of `ha drill --all`. */

import {expect, test} from 'vitest';
import {reportHtml, reportText, type DrillReport} from '../../src/tools/drill/series-report.ts';

const report: DrillReport = {
  cluster: 'blue',
  nodes: ['node1', 'node2'],
  by: 'root@<tty>',
  beganMs: Date.UTC(2026, 0, 2, 3, 4, 5),
  endedMs: Date.UTC(2026, 0, 2, 3, 6, 5),
  entries: [
    {
      title: 'link hb#1 is cut for 15s',
      expected: ['web: stays on node1'],
      seen: ['web: stays on node1'],
      result: 'as forecast',
      log: ['0  web runs on node1 & "nowhere else"'],
    },
    {
      title: 'the daemon of node2 dies',
      expected: ['web: stays on node1'],
      seen: ['web: node1 -> nowhere'],
      result: 'otherwise',
      log: [],
    },
    {title: 'node2 hangs', expected: [], seen: [], result: 'not made', log: []},
  ],
  stopped: '"the daemon of node2 dies" did not go as forecast.',
  interrupted: false,
};

test('says what went otherwise, what was not made, and what to do', () => {
  const text = reportText(report);
  expect(text).toContain('NOT PASSED');
  expect(text).toMatchSnapshot();
  expect(text).toContain('not made: node2 hangs');
  expect(text).toContain('ha explain SVC');
  const whole = {...report, entries: report.entries.slice(0, 1), stopped: null};
  expect(reportText(whole)).toMatch(/result +passed\n/);
  const skipped = {...report.entries[2]!, result: 'left out'} as const;
  const partly = reportText({...whole, entries: [...whole.entries, skipped]});
  expect(partly).toMatchSnapshot();
});

test('does not call a drill failed that an operator ended', () => {
  const text = reportText({...report, interrupted: true, stopped: 'An operator ended it.'});
  expect(text).toMatchSnapshot();
  expect(text).not.toContain('ha explain SVC');
});

test('is one page of HTML in which no text becomes markup', () => {
  const html = reportHtml(report);
  expect(html).toContain('root@&lt;tty&gt;');
  expect(html).toContain('node1 &amp; &quot;nowhere else&quot;');
  expect(html).not.toMatch(/<script|<link|src=|href=/);
});
