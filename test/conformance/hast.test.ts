/**
 * What we rely on of hastd of FreeBSD, which no package of Debian has: how it reads hast.conf. By
 * its source, sbin/hastd/token.l (words) and parse.y (grammar and meaning) of FreeBSD 9 and later.
 */

import {describe, expect, it} from 'vitest';
import {resourceOn} from '../../src/drivers/disk/hast/config/on-node.ts';
import {parseHastConf} from '../../src/drivers/disk/hast/config/parse.ts';

const end = 'on n1 { local /dev/a remote none }';

describe('hastd', () => {
  it.each<[string, string]>([
    [
      'passes over a character that fits nowhere',
      `resource a { on n1 { local "/dev/a"; remote none } }`,
    ],
    ['takes the ends of lines of Windows', `resource a {\r\n${end}\r\n}\r\n`],
    ['lets the last of two equal keys count', 'timeout 4 timeout 5'],
    [
      'takes a node twice, outside of resources and in them',
      `on n1 { } on n1 { } resource a { ${end} ${end} }`,
    ],
    ['listens on several addresses', 'listen 10.0.0.1 listen tcp6://[::1]:8457'],
    ['takes an empty file', ''],
  ])('%s', (_, text) => {
    expect(parseHastConf(text)).toMatchObject({ok: true});
  });

  it.each<[string, string]>([
    ['a resource twice', `resource a { ${end} } resource a { ${end} }`],
    ['a time-out of 0', 'timeout 0'],
    ['a word of its grammar as a name', 'resource on { }'],
    ['a number as a name', 'resource 7 { }'],
    ['capitals', 'Resource a { }'],
    ['a key in the wrong place', 'remote 10.0.0.1'],
    ['a comment without an end of line, which it reads as words', 'timeout 5\n# ends here'],
  ])('refuses %s', (_, text) => {
    expect(parseHastConf(text)).toMatchObject({ok: false});
  });

  it('joins all sections that name this host, the last one first', () => {
    const read = parseHastConf(
      'resource a { on n1.site { local /dev/a remote 10.0.0.1 } on n1 { remote 10.0.0.2 } }',
    );
    const found = read.ok ? resourceOn(read.conf, 'a', ['n1.site', 'n1']) : null;
    expect(found).toMatchObject({local: '/dev/a', remote: '10.0.0.2'});
  });
});
