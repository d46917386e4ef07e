/** What people type by mistake is read as meant, or refused with its line. */

import {expect, test} from 'vitest';
import {parseKeyPath} from '../../src/config/edit/key-path.ts';
import {newFindings} from '../../src/config/findings/new-findings.ts';
import {judgeAccepted} from '../../src/config/io/judge-accepted.ts';
import {accept, filesOf, parse, withDisk, type Texts} from './support.ts';

const app = '[app#1]\ntype = simple\nstart = /bin/sleep 1000\n';
const disk = '[fs#1]\ntype = ext4\ndev = /dev/sdb\nmnt = /srv\n';
const files = (text: string): Texts => ({'cluster.conf': withDisk, 'web.conf': text});
const errorsOf = (texts: Texts): readonly string[] =>
  parse(texts).findings.flatMap(({severity, code, line}) =>
    severity === 'error' ? `${line} ${code}` : [],
  );

const refused = [
  [`[DEFAULT]\ncomment = The shop\n class = data\n${app}`, '3 HA_CONF_IGNORED_LINE'],
  [`${app}\tcheck_url=http://127.0.0.1/\n`, '4 HA_CONF_IGNORED_LINE'],
  [`${app}  stop_timout = 5s\n`, '4 HA_CONF_IGNORED_LINE'],
  [`${app} user@node2 = shop\n`, '4 HA_CONF_IGNORED_LINE'],
  [`${app}comment = x\n [task#1]\n`, '5 HA_CONF_IGNORED_LINE'],
  [app + disk.replace('#', ''), '4 HA_CONF_IGNORED_LINE'],
  [app + disk.replace('fs#', 'FS '), '4 HA_CONF_IGNORED_LINE'],
  [`[DEFAULT]\nclass = address\n${app}${disk}`, '2 HA_CONF_CLASS_UNSAFE'],
] as const;

test.each(refused)('%j is refused', (text, error) => {
  expect(errorsOf(files(text))).toEqual([error]);
  expect(parse(files(text)).config).toBeNull();
});

test.each(refused)('%j still runs if a daemon of 0.6 has accepted it', async (text) => {
  const {texts, directory} = filesOf(files(text));
  const {config} = await judgeAccepted({texts, directory, nodeName: 'node1', lost: []});
  expect(config?.services.map(({name}) => name)).toEqual(['web']);
});

test.each([
  `${app}  --port 80\n`,
  `${app}environment = A=1\n  user=shop\n`,
  `${app}  level=3\n`,
  `[DEFAULT]\nclass = none\n${app}${disk}[accept]\nHA_CONF_CLASS_UNSAFE = It is scratch.\n`,
])('%j is no slip', (text) => {
  expect(errorsOf(files(text))).toEqual([]);
});

const address = (lines: string): string => `[ip#1]\n${lines}\nipdev = eth0\n`;

test.each([
  [address('ipname = 192.0.2.7/24'), address('ipname = 192.0.2.7\nnetmask = 24')],
  [address('ipname = 2001:db8::7/64'), address('ipname = 2001:db8::7\nnetmask = 64')],
  [
    address('ipname = 192.0.2.7/24\nnetmask = 255.255.255.0'),
    address('ipname = 192.0.2.7\nnetmask = 24'),
  ],
  [address('ipname = 192.0.2.7').replace('ip#', 'IP#'), address('ipname = 192.0.2.7')],
  [`${app}start_timeout = 1 m 30 s\n`, `${app}start_timeout = 90s\n`],
])('%j is read like %j', (typed, clean) => {
  expect(accept(files(typed)).services).toEqual(accept(files(clean)).services);
});

test.each([
  ['ipname = 192.0.2.7/33', '2 HA_CONF_BAD_VALUE'],
  ['ipname = 192.0.2.7/', '2 HA_CONF_BAD_VALUE'],
  ['ipname = 192.0.2.7/24\nnetmask = 16', '3 HA_CONF_BAD_VALUE'],
])('the address %j is refused', (lines, error) => {
  expect(errorsOf(files(address(lines)))).toEqual([error]);
});

test('a command finds a section whose family is typed in capitals', () => {
  expect(parseKeyPath('IP#1.ipname', ['ip#1'])).toMatchObject({value: {section: 'ip#1'}});
});

test('a warning for one service does not hide the same warning for another', () => {
  const weak = `[DEFAULT]\nclass = exclusive\n${disk}`;
  const after = {...files(weak), 'db.conf': weak.replace('sdb', 'sdc').replace('srv', 'db')};
  expect(newFindings(parse(files(weak)), parse(after))).toContainEqual(
    expect.objectContaining({file: 'db.conf', code: 'HA_CONF_CLASS_UNSAFE'}),
  );
});
