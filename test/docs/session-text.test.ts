/** The text in which `npm run play` shows a command. */

import {expect, test} from 'vitest';
import {paragraph, typedText} from '../cluster/harness/session-text.ts';

const command = {host: 'node1', line: 'ha start', screen: '', code: 0, intention: undefined};
const erase = '\r\u001b[K';

test('a progress line leaves nothing behind, and the lines above it remain', () => {
  const screen = `${erase}[#...] 1 s${erase}mount\r\n${erase}[##..] 2 s${erase}STARTED\r\n${erase}`;
  expect(typedText({...command, screen})).toBe('node1# ha start\nmount\nSTARTED\n');
});

test('only a command that fails on purpose is marked as intended', () => {
  const marks = (code: number, intention?: string): readonly string[] =>
    typedText({...command, code, intention}).match(/WHY|intended|\d{3}/g) ?? [];
  expect([marks(106, 'WHY'), marks(106), marks(0, 'WHY')]).toEqual([
    ['WHY', '106', 'intended'],
    ['106'],
    ['WHY'],
  ]);
});

test('a long comment is wrapped below its prefix, and loses no word', () => {
  const text = 'word '.repeat(30).trim();
  const lines = paragraph(text, '---- ').split('\n');
  expect(lines.map((line) => line.length)).toEqual([99, 59]);
  expect(lines.map((line) => line.slice(5)).join(' ')).toBe(text);
});
