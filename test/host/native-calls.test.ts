import {globSync, readFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {missingCalls, nativeUses, timerCalls} from '../../src/base/os/linux/native-calls.ts';
import {nativeFindings} from '../../src/cli/config/native-findings.ts';
import {naming} from '../naming.ts';

const source = new URL('../../src/', import.meta.url).pathname;
const prototype = /(?:\.func\(|\bbind\w*[(,])\s*['`](?:[\w *]+[ *])?(\w+)[(']/g;

test('ha check looks for every function of the C library that the source calls', () => {
  const called = globSync(`${source}**/*.ts`)
    .map((path) => readFileSync(path, 'utf8'))
    .filter((text) => /koffi|loadLibc/.test(text))
    .flatMap((text) => [...text.matchAll(prototype)].map(([, name]) => name));
  const listed = [...timerCalls, ...nativeUses.flatMap(({names}) => names.split(' '))];
  expect(new Set(called)).toEqual(new Set(listed));
});

test('this machine lacks no function that has no fallback', async () => {
  expect((await missingCalls()).filter(({isHarmless}) => !isHarmless)).toEqual([]);
});

test('a missing function is a warning, or a note if it has a fallback', () => {
  const findings = nativeFindings([
    {names: ['timer_create'], effect: 'a', isHarmless: false},
    {names: [], effect: 'b', isHarmless: false},
    {names: ['pipe2', 'waitid'], effect: 'c', isHarmless: true},
  ]);
  expect(findings).toMatchObject([
    {code: 'HA_CONF_NATIVE_MISSING', severity: 'warning', message: naming('timer_create')},
    {code: 'HA_CONF_NATIVE_MISSING', severity: 'warning', message: naming('koffi')},
    {code: 'HA_CONF_NATIVE_FALLBACK', severity: 'note', message: naming('pipe2', 'waitid')},
  ]);
});
