/** `array-proxy.ini`: what `ha proxy` stands between, and who may send what. */

import {readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {copyCommand} from '../../src/drivers/array/rules/copy-commands.ts';
import {readProxyFile} from '../../src/drivers/array/config/proxy/proxy-file.ts';

const own = `[proxy]
certificate = /srv/proxy/server.crt
key = /srv/proxy/server.key
access_log = /srv/proxy/access.log
error_log = /srv/proxy/error.log
`;
const array = '[array#box1]\ntype = hp3par\nmethod = cli\npwf = /srv/proxy/box1.pwf\n';
const allow = `[allow#1]
service = web
uuid = 3b2c-1 3b2c-2
array = box1
commands = showrcopy groups  RCG.WEB
  | showrcopy links
`;

describe('array-proxy.ini', () => {
  it('has a rule for each node that a section names', () => {
    const {config, findings} = readProxyFile(own + array + allow);
    expect(findings).toEqual([]);
    const commands = ['showrcopy groups RCG.WEB', 'showrcopy links'];
    expect(config).toMatchObject({port: 443, address: null, user: null, perMinuteMax: 600});
    expect(config?.rules).toEqual([
      {service: 'web', uuid: '3b2c-1', array: 'box1', commands},
      {service: 'web', uuid: '3b2c-2', array: 'box1', commands},
    ]);
  });

  it.each([
    ['nothing', '', ['0 HA_CONF_MISSING_KEY']],
    ['a rule for an array that is not there', own + allow, ['9 HA_CONF_ARRAY_UNKNOWN']],
    [
      'a rule without commands',
      `${own}${array}[allow#1]\nservice = a\n`,
      ['10 HA_CONF_MISSING_KEY'],
    ],
    ['an empty command', own + array + allow.replace('links', 'links |'), ['14 HA_CONF_BAD_VALUE']],
    [
      'an array behind another proxy',
      `${own}[array#box1]\ntype = hp3par\nmethod = proxy\nmanager = x\nuuid = y\n`,
      ['6 HA_CONF_BAD_VALUE'],
    ],
  ])('with %s is refused', (_title, text, codes) => {
    const {config, findings} = readProxyFile(text);
    expect(config).toBeNull();
    const found = new Set(findings.map(({line, code}) => `${line} ${code}`));
    expect([...found]).toEqual(codes);
  });
});

it('stands in the manual with each command that is ever sent for a group', () => {
  const page = readFileSync(new URL('../../docs/reference/arrays.md', import.meta.url), 'utf8');
  const example = /```\n(\[proxy\][^`]+)```/.exec(page)?.[1] ?? '';
  const {config, findings} = readProxyFile(example);
  expect(findings).toEqual([]);
  const kinds = ['sync', 'stop', 'start', 'reverse', 'failover', 'promote', 'revert'] as const;
  const back = ['revert-both', 'recover', 'restore'] as const;
  const sent = [...kinds, ...back].map((kind) =>
    copyCommand(kind, 'local', 'MYRCG').words.join(' '),
  );
  const asked = ['showrcopy groups MYRCG', 'showrcopy links'];
  expect(config?.rules[0]?.commands).toEqual([...asked, ...sent]);
});

it('names a section that nobody knows: it allows nothing', () => {
  const {config, findings} = readProxyFile(`${own}[alow#1]\n`);
  expect(config?.rules).toEqual([]);
  expect(findings).toMatchObject([{line: 6, code: 'HA_CONF_UNKNOWN_SECTION'}]);
});
