/** The logs of `ha proxy`, on a real file system and on a device that is always full. */

import {
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, expect, test} from 'vitest';
import {LogFile} from '../../../src/drivers/array/io/log-file.ts';

const base = mkdtempSync(join(tmpdir(), 'ha-log-'));
const folder = (): string => mkdtempSync(join(base, 'log-'));

afterAll(() => rmSync(base, {recursive: true}));

const linesOf = (path: string): readonly Readonly<Record<string, unknown>>[] =>
  readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const {time: _time, ...rest} = JSON.parse(line) as Record<string, unknown>;
      return rest;
    });

test('a log makes room at its largest size', async () => {
  const path = join(folder(), 'log');
  const complaints: string[] = [];
  const log = new LogFile(path, (text) => complaints.push(text), {bytesMax: 100});
  for (const text of ['a', 'b', 'c'].map((one) => one.repeat(80))) {
    log.write({text});
    await expect.poll(() => [`${path}.1`, path].map(readIfThere)).toEqual([[{text}], []]);
  }
  log.write({text: 'd'});
  await log.close();
  expect(linesOf(path)).toEqual([{text: 'd'}]);
  expect(complaints).toEqual([]);
});

test('a log goes on once its disk is no longer full, and says what is missing', async () => {
  const path = join(folder(), 'log');
  symlinkSync('/dev/full', path);
  const complaints: string[] = [];
  const log = new LogFile(path, (text) => complaints.push(text));
  const lost = ['a', 'b'];
  for (const text of lost) {
    log.write({text});
    await expect.poll(() => complaints).toEqual([expect.stringContaining('ENOSPC')]);
  }
  unlinkSync(path);
  await expect
    .poll(() => {
      log.write({text: 'c'});
      return readIfThere(path)?.[0];
    })
    .toEqual({text: 'c', droppedLines: expect.any(Number) as number});
  await log.close();
  expect(complaints).toHaveLength(1);
});

test('a log that was moved away is written anew once it is told', async () => {
  const path = join(folder(), 'log');
  const log = new LogFile(path, () => undefined);
  log.write({text: 'a'});
  renameSync(path, `${path}.old`);
  log.reopen();
  log.write({text: 'b'});
  await log.close();
  expect(linesOf(path)).toEqual([{text: 'b'}]);
  await expect.poll(() => linesOf(`${path}.old`)).toEqual([{text: 'a'}]);
});

const readIfThere = (path: string): readonly unknown[] | null =>
  existsSync(path) ? linesOf(path) : null;
