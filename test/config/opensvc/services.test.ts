/**
 * Service files as administrators of OpenSVC write them, each with its expected reading in the
 * `.txt` beside it: a line for each resource in start order, or where and why the file is refused.
 */

import {readdirSync, readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {decodeText} from '../../../src/config/io/decode-text.ts';
import type {ResourceConfig} from '../../../src/config/types.ts';
import {readService, type Reading} from './read.ts';

const folder = new URL('../opensvc-services/', import.meta.url);
const names = readdirSync(folder).filter((name) => !name.endsWith('.txt'));
const textOf = (name: string): string => decodeText(readFileSync(new URL(name, folder)));
const wanted = (name: string): readonly string[] =>
  readFileSync(new URL(name.replace(/\.\w+$/, '.txt'), folder), 'utf8')
    .trim()
    .split('\n');

/** The value at a path such as `plug.name`, as the expected readings write it. */
function valueAt(resource: ResourceConfig, path: string): string {
  let value: unknown = resource;
  for (const key of path.split('.')) {
    value = (value as Readonly<Record<string, unknown>> | null | undefined)?.[key];
  }
  if (Array.isArray(value)) return value.join(',');
  return typeof value === 'object' || value === undefined
    ? '-'
    : `${value as string | number | boolean}`;
}

/** What was read, with the properties that the expected line names. */
function readingOf({service, findings}: Reading, lines: readonly string[]): readonly string[] {
  if (service === null) {
    const {line, code} = findings.find(({severity}) => severity === 'error')!;
    return [`refused ${line} ${code}`];
  }
  return service.resources.map((resource, index) => {
    const paths = [...(lines[index] ?? '').matchAll(/ ([\w.]+)=/g)].map(([, path]) => path!);
    const pairs = paths.map((path) => ` ${path}=${valueAt(resource, path)}`);
    return `${resource.rid} ${resource.type}${pairs.join('')}`;
  });
}

describe('a service file that people have', {timeout: 120_000}, () => {
  it.each(names)('is read as it is meant: %s', (name) => {
    const lines = wanted(name);
    expect(readingOf(readService(textOf(name)), lines)).toEqual(lines);
  });

  it('is accepted in all cases', () => {
    const refused = names.filter((name) => readService(textOf(name)).service === null);
    expect(refused).toEqual([]);
  });
});

/** Keys that only describe a service, or whose value is the default here. */
const describing = /^(?:app|comment|env|service_type|shared)$/;
const defaulted = /^(?:alias|dst|nodes|orchestrate|placement|recursive|topology|type)$/;
const idleLines = [
  'disable = false',
  'disable = False',
  'netns = container#0',
  'netns = none',
  'optional = false',
  'ipname@drpnodes = 198.51.100.43',
];

function isIdle(line: string): boolean {
  const [key = '', value = ''] = line.split(/\s*=\s*(.*)/s);
  return describing.test(key) || defaulted.test(key) || idleLines.includes(`${key} = ${value}`);
}

describe('a line of such a file', {timeout: 120_000}, () => {
  it.each(names)('is never ignored without a word: %s', (name) => {
    const text = textOf(name);
    const lines = text.split(/\r?\n/);
    const reading = (one: string): string =>
      ['node1', 'node2']
        .map((nodeName) => {
          const {service, findings} = readService(one, {nodeName});
          const said = findings.map(({code, message}) => `${code} ${message}`);
          return JSON.stringify([service, said], (key, value: unknown) => {
            if (key === 'place' || key === 'line') return undefined;
            return value instanceof Map ? [...value] : value;
          });
        })
        .join('\n');
    const whole = reading(text);
    if (readService(text).service === null) return;
    const isPlain = (line: string): boolean => /^[a-z_]\w*(?:@\w+)?\s*=\s*[^`\s]/.test(line);
    const silent = lines.filter((line, at) => {
      // A line that the next one continues can not go alone.
      if (!isPlain(line) || /^\s+\S/.test(lines[at + 1] ?? '')) return false;
      const without = lines.filter((_, index) => index !== at).join('\n');
      return !isIdle(line) && reading(without) === whole;
    });
    expect(silent).toEqual([]);
  });

  it.each(names)('that nobody knows is named: %s', (name) => {
    const lines = textOf(name).split(/\r?\n/);
    const sections = lines.flatMap((line, at) => (/^\[(?!env\]|hb#)/.test(line) ? [at] : []));
    for (const at of sections) {
      const {findings} = readService(lines.toSpliced(at + 1, 0, 'zz_nobody = 1').join('\n'));
      const said = findings.filter(({line}) => line === at + 2).map(({message}) => message);
      expect(said.join(' '), lines[at]).toContain('zz_nobody');
    }
  });
});
