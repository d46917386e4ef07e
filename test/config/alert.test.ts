import {expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {accept, parse, twoLinks} from './support.ts';

const conf = (text: string) => ({'cluster.conf': `${twoLinks}[alert#1]\n${text}`});

test('a section names one way, and has defaults for the rest', () => {
  expect(accept(conf('mail = ops@example.com, root\n')).alerts).toMatchObject([
    {
      name: 'alert#1',
      way: {kind: 'mail', to: ['ops@example.com', 'root'], from: null, smtp: null},
      severity: 'warning',
      services: null,
      nodes: null,
      afterMs: 20_000,
      remindMs: 4 * 3_600_000,
    },
  ]);
  expect(accept(conf('webhook_file = /etc/ha/hook\nform = slack\n')).alerts![0]!.way).toEqual({
    kind: 'webhook',
    webhook: {file: '/etc/ha/hook'},
    form: 'slack',
    template: null,
  });
});

test.each([
  ['severity = note\n', 'HA_CONF_MISSING_KEY'],
  ['mail = root\ncommand = /bin/true\n', 'HA_CONF_BAD_VALUE'],
  ['mail = <script>\n', 'HA_CONF_BAD_VALUE'],
  ['mail = root\nsmtp = mail.example.com\n', 'HA_CONF_BAD_VALUE'],
  ['mail = root\nnodes = node9\n', 'HA_CONF_UNKNOWN_NODE'],
  ['mail = root\nservices = wbe\n', 'HA_CONF_UNKNOWN_SERVICE'],
  ['webhook = ftp://example.com/\n', 'HA_CONF_BAD_VALUE'],
  ['webhook = https://events.pagerduty.com/\nform = pagerduty\n', 'HA_CONF_MISSING_KEY'],
  ['webhook = https://example.com/\nproxy = proxy:3128\n', 'HA_CONF_BAD_VALUE'],
  ['webhook = https://example.com/\nproxy = http://ha:x@proxy\n', 'HA_CONF_BAD_VALUE'],
  ['mail = root\nsmtp = smtp://ha@mail\nstarttls = unverified\n', 'HA_CONF_BAD_VALUE'],
  ['mail = root\nsmtp = smtps://mail\nstarttls = never\n', 'HA_CONF_BAD_VALUE'],
  ['mail = root\nproxy = http://proxy\n', 'HA_CONF_UNKNOWN_KEY'],
  ['command = alert.sh\n', 'HA_CONF_RELATIVE_PATH'],
])('%j is refused with %s', (text, code) => {
  expect(parse(conf(text)).findings.map((finding) => finding.code)).toContain(code);
});

test('a wrong sender is reported at its own line', () => {
  const {findings} = parse(conf('mail = root\nfrom = <ha>\n'));
  expect(findings).toMatchObject([{code: 'HA_CONF_BAD_VALUE', message: naming('"from"')}]);
});

test('no finding repeats a password', () => {
  const texts = ['mail = root\nsmtp = smtp://ha:geheim@mail\n', 'webhook = geheim://hook\n'];
  for (const text of texts) {
    const {findings} = parse(conf(text));
    expect(findings).not.toEqual([]);
    expect(JSON.stringify(findings)).not.toContain('geheim');
  }
});

test('nodes may differ in their alerts', () => {
  const {digest} = accept({'cluster.conf': twoLinks});
  expect(accept(conf('mail = root\n')).digest).toBe(digest);
});

test.each([
  ['mail = root\nsmtp = smtp://mail\nstarttls = never\n', {starttls: 'never'}],
  ['command = /bin/true\nuser = hacluster\n', {user: 'hacluster'}],
  [
    'webhook_file = /etc/ha/hook\nproxy = https://ha@proxy\nproxy_password_file = /etc/ha/pw\n',
    {proxy: 'https://ha@proxy', proxyPasswordFile: '/etc/ha/pw'},
  ],
])('%j says how to reach the receiver', (text, way) => {
  expect(accept(conf(text)).alerts).toMatchObject([{way}]);
});
