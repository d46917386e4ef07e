/** Values that OpenSVC accepts, and that need a shell or another value here. */

import {execFileSync} from 'node:child_process';
import {describe, expect, it} from 'vitest';
import type {AppResource} from '../../../src/config/resources/app.ts';
import {accepted, readService} from './read.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = (lines: string): string => `${head}[app#1]\n${lines}\ncheck = /bin/true\n`;
const startOf = (line: string): readonly string[] =>
  (accepted(app(`start = ${line}`)).resources[0] as AppResource).start!;

describe('a command of an application', () => {
  it.each([
    ['echo {name} && echo "b  c"', 'web\nb  c\n'],
    ['false || echo b # a comment', 'b\n'],
    ['/bin/echo a | tr a b', 'b\n'],
    ['A=a/b; echo $A', 'a/b\n'],
  ])('runs in a shell, with a note: %s', (line, output) => {
    const [program, ...words] = startOf(line);
    expect(execFileSync(program!, words, {encoding: 'utf8', timeout: 10_000})).toBe(output);
    expect(readService(app(`start = ${line}`)).codes).toEqual(['4 HA_CONF_IN_SHELL']);
  });

  it('gets no shell for operators in quotes or behind a backslash', () => {
    expect(startOf(`/a "b && c" 'd; e' \\;`)).toEqual(['/a', 'b && c', 'd; e', ';']);
  });

  it.each([
    '/a&&/b',
    '/a|/b',
    '/a;/b',
    '/a > /b',
    '/a $B',
    '"/a && /b"',
    '/a && /b ; /c',
    '/a && /b ; echo done',
    '/a && /b\n  /c',
    '/a && /b "c',
    'data/bin/a && /b',
  ])('is refused if versions of OpenSVC disagree, or if a part may be lost: %s', (line) => {
    expect(readService(app(`start = ${line}`)).codes).toContain('4 HA_CONF_SHELL');
  });
});

it('reads a timeout that is too short as the shortest one, with a warning', () => {
  const {service, codes} = readService(app('start = /a\nstop_timeout = 5ms'));
  expect(service?.resources).toMatchObject([{stopMs: 100}]);
  expect(codes).toEqual(['5 HA_CONF_VALUE_REPLACED']);
  expect(readService(app('start = /a\nstop_timeout = 0')).service).toBeNull();
  expect(readService(app('start = /a\nstop_timeout = 2d')).service).toBeNull();
});

it.each(['true', 'false'])('reads restart = %s as no restart, with a warning', (word) => {
  const {service, codes} = readService(app(`start = /a\nrestart = ${word}`));
  expect(service?.resources).toMatchObject([{restart: 0}]);
  expect(codes).toEqual(['5 HA_CONF_VALUE_REPLACED']);
});

it('calls encapnodes unused only if no key depends on it', () => {
  const codesOf = (lines: string): readonly string[] =>
    readService(app(lines).replace('[app', 'encapnodes = c1\n[app')).codes;
  expect(codesOf('start = /a\nstart@encapnodes = /b')).toEqual([]);
  expect(codesOf('start = /a {nodename}')).toEqual([]);
  expect(codesOf('start = /a')).toEqual(['3 HA_CONF_NOT_USED']);
});

it('reads nodes that are separated by commas', () => {
  const text = app('start = /a').replace('node1 node2', 'node2,node1');
  expect(accepted(text).nodes).toEqual(['node2', 'node1']);
});
