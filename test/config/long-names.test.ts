import {expect, test} from 'vitest';
import {parse, withDisk} from './support.ts';

const name = `first${'x'.repeat(1_500)}last`;

test.each([
  ['a section', `[${name}]\n[${name}]\n`, 'HA_CONF_DUPLICATE_SECTION'],
  ['a key', `[env]\n${name} = \`1\n`, 'HA_CONF_SYNTAX'],
])('a very long name of %s loses its middle in a message', (_what, text, code) => {
  const {findings} = parse({'cluster.conf': withDisk, 'web.conf': text});
  expect(findings.find((one) => one.code === code)?.message).toMatch(/firstx+\.\.\.x+last/);
  expect(findings.filter(({message}) => message.length >= 1_000)).toEqual([]);
});
