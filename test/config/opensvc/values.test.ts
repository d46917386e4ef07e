/** Values that OpenSVC accepts, and that need a shell or another value here. */

import {execFileSync} from 'node:child_process';
import {describe, expect, it} from 'vitest';
import {withOwnFlag} from '../../../src/config/service/copies-only.ts';
import {silent} from '../../../src/config/findings/findings.ts';
import {readIni} from '../../../src/config/read/ini.ts';
import type {AppResource} from '../../../src/drivers/app/forking/type.ts';
import {sortSections} from '../../../src/config/service/service-sections.ts';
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

describe('a value that a command refers to', () => {
  const read = (start: string, value: string) =>
    readService(`${app(`start = ${start}`)}[env]\na = {env.b}\nb = ${value}\n`);

  it.each([
    ['{env.a} && /c', '/a ; /b'],
    ['{env.a} && /c', '/a\n  /b'],
    ['{env.b}', '/a && /b\n  /c'],
  ])('is refused if a shell would get less than was written: %s, %s', (start, value) => {
    const {service, codes} = read(start, value);
    expect(codes).toContain('8 HA_CONF_SHELL');
    expect(service).toBeNull();
  });

  it.each([
    ['{env.a}', '/a ; /b', ['8 HA_CONF_COMMENT']],
    ["/bin/sh -c '{env.a}'", '/a\n  /b', ['8 HA_CONF_COMMENT']],
    ['/a {env.a}', '-b\n  -c', []],
    ['/a {env.b[0]} && /c', 'b\n  c', ['4 HA_CONF_IN_SHELL']],
  ])('is read, with a warning if something is lost: %s, %s', (start, value, codes) => {
    expect(read(start, value)).toMatchObject({service: {name: expect.any(String)}, codes});
  });
});

describe('a service with only tasks', () => {
  const tasks = `${head}[task#1]\ncommand = echo a; echo b\n`;

  it('gets a flag, starts by itself, and says that one node runs the tasks', () => {
    const {service, codes} = readService(tasks);
    expect(service).toMatchObject({orchestrate: 'ha', serviceClass: 'exclusive'});
    expect(service?.resources).toMatchObject([
      {rid: 'fs#i0'},
      {command: ['/bin/sh', '-c', 'echo a; echo b']},
    ]);
    expect(codes).toEqual(['3 HA_CONF_ONLY_TASKS', '4 HA_CONF_IN_SHELL']);
  });

  it('gets no warning with a flag of its own', () => {
    expect(readService(`${tasks}[fs#1]\ntype = flag\n`).codes).toEqual(['4 HA_CONF_IN_SHELL']);
  });

  it('waits for an order if it also copies data', () => {
    const copy = '[sync#1]\nsrc = /srv/a/\ndst = /srv/a\ntarget = nodes\n';
    expect(accepted(tasks + copy).orchestrate).toBe('no');
  });

  it('gets no flag beside launchers, as in version 0.1', () => {
    const sorted = sortSections(readIni('web.conf', tasks, silent), silent);
    expect(withOwnFlag(sorted, true, silent).resources).toHaveLength(1);
  });
});

it('gives the pause image only to a container that has nothing to run', () => {
  const text = `${head}[container#0]\ntype = podman\n`;
  expect(accepted(text).resources).toMatchObject([{image: 'ghcr.io/opensvc/pause'}]);
  expect(readService(text).codes).toEqual(['3 HA_CONF_VALUE_REPLACED']);
  expect(readService(`${text}imgae = nginx\n`).codes).toContain('3 HA_CONF_MISSING_KEY');
  const inherited = text.replace('[cont', 'image = nginx\n[cont');
  expect(accepted(inherited).resources).toMatchObject([{image: 'nginx'}]);
});

it('warns of scsireserv in [disk#1pr] only if the disk is not reserved', () => {
  const text = `${head}[disk#1pr]\nscsireserv = true\n[disk#1]\ntype = vg\nname = a\n`;
  expect(readService(text).codes).toContain('4 HA_CONF_UNKNOWN_KEY');
  expect(accepted(text).resources).toMatchObject([{rid: 'disk#1'}]);
  const {service, codes} = readService(`${text}scsireserv = true\n`);
  expect(service?.resources).toMatchObject([{rid: 'disk#1pr'}, {rid: 'disk#1'}]);
  expect(codes).toEqual([]);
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

describe('stonith', () => {
  const withKeys = (lines: string): string => app('start = /a').replace('[app', `${lines}\n[app`);

  it('asks for proof that the node is off, also in a service without data', () => {
    const service = accepted(withKeys('stonith = true'));
    expect(service.serviceClass).toBe('data');
    expect(service.digest).toBe(accepted(withKeys('class = data')).digest);
  });

  it.each(['stonith = false', 'stonith ='])('changes nothing as in version 0.1: %s', (line) => {
    expect(accepted(withKeys(line)).digest).toBe(accepted(withKeys('')).digest);
  });

  it('is refused beside a weaker class', () => {
    const {service, codes} = readService(withKeys('stonith = true\nclass = address'));
    expect(service).toBeNull();
    expect(codes).toEqual(['3 HA_CONF_BAD_VALUE']);
  });
});

it('accepts placement = none only in a service that never starts by itself', () => {
  const text = app('start = /a').replace('[app', 'placement = none\n[app');
  const refused = readService(text);
  expect(refused.service).toBeNull();
  expect(refused.findings[0]?.hint).toContain('add orchestrate = no');
  const {service, codes} = readService(text.replace('[app', 'orchestrate = no\n[app'));
  expect(service).toMatchObject({orchestrate: 'no'});
  expect(codes).toEqual(['3 HA_CONF_NOT_USED']);
});

it('does not evaluate the references in "install", which has no effect', () => {
  const volume = '[volume#1]\ninstall = /a from ./cfg/web key a user {container#1.uid.101}\n';
  const {service, codes} = readService(`${app('start = /a')}${volume}`);
  expect(service).not.toBeNull();
  expect(codes).toContain('7 HA_CONF_NOT_USED');
});
