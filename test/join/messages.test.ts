/** What fits into the message with the files of the cluster. */

import {expect, test} from 'vitest';
import {inPortions, joinFilesMax, joinLineCharsMax} from '../../src/operator/join/messages.ts';
import {parseMessage, whyTooMuch} from '../../src/operator/join/messages.ts';

const file = (name: string, chars = 4) => ({name, mode: 0o600, base64: 'A'.repeat(chars)});
const many = (count: number) => Array.from({length: count}, (_, index) => file(`password${index}`));
const line = (files: ReturnType<typeof many>): string =>
  JSON.stringify({kind: 'files', protocol: 1, node: 'node1', version: '0.2.0', wallMs: 1, files});

test('as many files as the other node reads, and none is left out', () => {
  expect(whyTooMuch(many(joinFilesMax))).toBeNull();
  expect(parseMessage(line(many(joinFilesMax)))).toMatchObject({kind: 'files'});
  expect(whyTooMuch(many(joinFilesMax + 1))).toMatchSnapshot();
});

test('as many bytes as the other node reads', () => {
  const most = [file('services', joinLineCharsMax - 8_192)];
  expect(whyTooMuch(most)).toBeNull();
  expect(line(most).length).toBeLessThan(joinLineCharsMax);
  expect(whyTooMuch([file('cluster.conf'), ...most, file('nodes', 8_192)])).toMatchSnapshot();
});

test('the other files go in as many messages as they need', () => {
  const entries = many(5).map(({name}) => file(name, joinLineCharsMax / 3));
  expect(inPortions(entries).map((portion) => portion.length)).toEqual([2, 2, 1]);
});
