/** The line that shows how far an order is. */

import {expect, test} from 'vitest';
import {ProgressLine} from '../../../src/cli/ask-daemon/wait-options.ts';
import type {World} from '../../../src/cli/terminal/process-context.ts';

function said(isTerminal: boolean): string {
  let text = '';
  const stderr = {write: (more: string) => (text += more), isTerminal, columns: 50, rows: 9};
  const line = new ProgressLine({stderr, env: {}} as unknown as World);
  line.take('sync#1: node2: 26 % of 13 GiB', 0.26);
  line.take('sync#1: node2: 3 GiB', null);
  line.take('web.conf: the same', undefined);
  line.take('done', 1);
  line.end();
  line.end();
  return text.replaceAll('\r\u001b[K', '<');
}

test('is drawn again on a terminal, and stays out of a file', () => {
  expect(said(true)).toBe(
    '<[#####...............] sync#1: nod... % of 13 GiB<sync#1: node2: 3 GiB<web.conf: the same\n' +
      '<[####################] done<',
  );
  expect(said(false)).toBe('web.conf: the same\n');
});
