/** The `config.py` of the proxy of OpenSVC, read and never run. */

import {describe, expect, it} from 'vitest';
import {fromPython} from '../../src/drivers/array/config/proxy/from-python.ts';
import {readPython} from '../../src/drivers/array/config/proxy/python-data.ts';

const theirs = `# -*- coding: utf-8 -*-
cli = "/opt/3PAR/bin/cli"
ssl_key = '/srv/proxy/server.key'   # of this host
ssl_crt = "/srv/proxy/" "server.crt"
access_log = "/srv/proxy/access.log"; error_log = "/srv/proxy/error.log"
pwf = {
  "box1.example": "/srv/proxy/box1.pwf",
}
creds = {
  ("web.example", "3b2c-1", "box1.example"): [
    "showrcopy groups RCG.WEB",
    "showrcopy links"
  ],
  ("web.example", "3b2c-2", "box1.example"): ["showrcopy groups RCG.WEB", "showrcopy links",],
}
`;

describe('the file of the proxy of OpenSVC', () => {
  it('becomes ours, with the same rules', () => {
    expect(fromPython(theirs, 'config.py')).toMatchSnapshot({ok: true});
  });

  it.each([
    ['what would have to be run', `import os\n${theirs}`, 'config.py:1: expected NAME = value'],
    [
      'a value that is computed',
      theirs.replace('"/opt/3PAR/bin/cli"', 'find("cli")'),
      'config.py:2: expected a text, number, list or dictionary, found find',
    ],
    [
      'a bracket that is left open',
      theirs.replace(/\}\n$/, ''),
      'config.py:15: expected a text, number, list or dictionary, found the end',
    ],
    ['a name that means nothing', `${theirs}debug = True\n`, 'config.py: debug is unknown'],
    [
      'no rules',
      theirs.slice(0, theirs.indexOf('creds')),
      'config.py: creds is missing or is not a dictionary',
    ],
    [
      'a command that would be two',
      theirs.replace('showrcopy links"', 'showrcopy | links"'),
      'config.py: a name or a command in creds has invalid characters',
    ],
    [
      'a name with a mark of a comment',
      theirs.replaceAll('"web.example"', '"web #1"'),
      'config.py: ',
    ],
  ])('is refused with %s', (_title, text, start) => {
    const read = fromPython(text, 'config.py');
    expect(read.ok ? read.value : read.error[0]).toMatch(
      new RegExp(`^${start.replaceAll(/[.()|]/g, String.raw`\$&`)}`),
    );
  });

  it('counts the last of two values, as Python does', () => {
    const twice = theirs.replace('"3b2c-2"', '"3b2c-1"').replace('links",]', 'x"]');
    const read = fromPython(twice, 'config.py');
    expect(read.ok && read.value).toContain(
      'commands = showrcopy groups RCG.WEB\n  | showrcopy x\n',
    );
  });
});

describe('values in Python', () => {
  it('are texts, numbers, words, lists, tuples and tables', () => {
    const source = String.raw`a = ('x\ty\'', r"\n", """two
lines""", -1.5, None); b = ('one'); c = ('one',)
d = [True, {1: {}}] \
  # goes on
e = u'\u00e9\q'`;
    const read = readPython(source);
    expect(read.ok && Object.fromEntries(read.value)).toEqual({
      a: ["x\ty'", String.raw`\n`, 'two\nlines', -1.5, null],
      b: 'one',
      c: ['one'],
      d: [true, {pairs: [[1, {pairs: []}]]}],
      e: String.raw`é\q`,
    });
  });

  it.each([
    ['a = 1 2', 1, 'expected the end of the line, found 2'],
    ['a =\n1', 1, 'expected a text, number, list or dictionary, found the end of the line'],
    ["a = 'x", 1, "expected a text, number, list or dictionary, found '"],
    ['a = [\n1 2]', 2, 'expected a comma or ], found 2'],
    ['a = {1}', 1, 'expected a colon, found }'],
    [`a = ${'['.repeat(9)}`, 1, 'expected at most 8 nested brackets, found ['],
    ['a.b = 1', 1, 'expected NAME = value, found a'],
  ])('%j is refused', (source, line, message) => {
    expect(readPython(source)).toEqual({ok: false, error: {line, message}});
  });
});
