import {describe, expect, test} from 'vitest';
import {toText} from '../../src/operator/status/lines.ts';
import {isLogRecord, logLine, type LogRecord} from '../../src/operator/status/log-line.ts';

const record: LogRecord = {
  kind: 'log',
  // Without a zone: the time of this host, whatever that is.
  at: '2014-02-17T14:40:06.000',
  node: 'node1',
  service: 'p26.opensvc.com',
  rid: 'ip#0',
  level: 'info',
  text: 'checking 37.59.71.26 availability',
};
const conflict = "'start' action stopped: start aborted due to resource ip#0 conflict";

describe('a line of the log', () => {
  test.each([
    [{}, '14:40:06 INFO    P26.OPENSVC.COM.IP#0    checking 37.59.71.26 availability'],
    [
      {rid: 'sync#i0', text: 'skip sync: not in allowed period'},
      '14:40:06 INFO    P26.OPENSVC.COM.SYNC#I0 skip sync: not in allowed period',
    ],
    [
      {rid: null, level: 'error', text: conflict},
      `14:40:06 ERROR   P26.OPENSVC.COM         ${conflict}`,
    ],
    [{service: null, rid: null, text: 'up'}, '14:40:06 INFO    NODE1         up'],
    [{level: 'warn', text: 'a\u001b[2Jb'}, '14:40:06 WARNING P26.OPENSVC.COM.IP#0    a\\x1b[2Jb'],
  ] as const)('with %j stands in the columns of OpenSVC', (change, text) => {
    expect(toText([logLine({...record, ...change})], {colour: false})).toBe(`${text}\n`);
  });

  test('is known from anything else that comes over a socket', () => {
    expect(isLogRecord(record)).toBe(true);
    for (const other of [null, 'x', {}, {...record, level: 'toString'}, {...record, rid: 1}]) {
      expect(isLogRecord(other)).toBe(false);
    }
  });
});
