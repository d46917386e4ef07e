import {expect, test} from 'vitest';
import {parseCheckUrl} from '../../src/base/common/check-url.ts';
import {policyOf} from '../../src/config/service/repair-policy.ts';
import {withoutSecrets} from '../../src/operator/status/without-secrets.ts';
import {accept, parse, withDisk, type Texts} from './support.ts';

/** `lines` begin at line 6. */
function files(lines: string): Texts {
  const app = '[app#1]\nstart = /opt/web/up\nstop = /opt/web/down';
  return {
    'cluster.conf': withDisk,
    'web.conf': `[DEFAULT]\nnodes = node1 node2\n${app}\n${lines}\n`,
  };
}

test.each([
  ['tcp://[::1]:25', {scheme: 'tcp', host: '::1', port: 25}],
  ['HTTP://localhost', {scheme: 'http', host: 'localhost', port: 80, path: '/'}],
  ['https://me:pw@10.0.0.1/a?b=c', {port: 443, path: '/a?b=c', shown: 'https://10.0.0.1/a'}],
])('%s is understood', (text, value) => {
  expect(parseCheckUrl(text)).toMatchObject({value});
});

test.each<[string, number]>([
  ...[
    '127.0.0.1:80',
    'ftp://127.0.0.1/',
    'http://',
    'http://me:hunter2@/',
    'http://me:hunter2/x@127.0.0.1/',
    'http://hunter2@127.0.0.1/',
    'http://::1/',
    'http://[::g]/',
    'http://127.0.0.256/',
    'http://127.0.0.1:/',
    'http://127.0.0.1:65536/',
    'http://127.0.0.1/a b',
    'http://127.0.0.1/100%',
    'tcp://127.0.0.1',
    'tcp://127.0.0.1:25/path',
  ].map((url): [string, number] => [`check_url = ${url}`, 6]),
  ['check_expect = 220', 6],
  ['check_url = tcp://127.0.0.1:25\ncheck_send = hunter2\\q', 7],
  ['check_url = http://127.0.0.1/\ncheck_send = hunter2', 7],
  ['[ip#1]\nipname = 10.0.0.9\nipdev = eth0\ncheck_url = http://10.0.0.9/', 9],
  ['[track#1]\ncheck_url = http:/127.0.0.1/', 7],
  ['[track#1]\ncheck = /bin/true\ncheck_url = http://127.0.0.1/', 8],
])('%j is refused with its line, and without its secret', (lines, line) => {
  const {findings} = parse(files(lines));
  const errors = findings.filter(({severity}) => severity === 'error');
  expect(errors).toMatchObject([{code: 'HA_CONF_BAD_VALUE', file: 'web.conf', line}]);
  expect(JSON.stringify(findings)).not.toContain('hunter2');
});

test('a timeout of the URL is a failure, and the nodes need not agree on the URL', () => {
  const url = 'check_url = tcp://127.0.0.1:25\ncheck_send = NOOP\\r\\n';
  const config = accept(files(`${url}\n[track#1]\n${url}`));
  const [service] = config.services;
  const written = {checkUrl: 'tcp://127.0.0.1:25', checkSend: String.raw`NOOP\r\n`};
  expect(service).toMatchObject({resources: [written], trackChecks: [written]});
  expect(policyOf(service!, service!.resources[0]).timeoutFails).toBe(true);
  expect(config.digest).toBe(accept(files('')).digest);
});

test('a file is shown without the logins of its checks', () => {
  const text = 'check_url = http://me:hunter2@localhost/\ncheck_send = AUTH hunter2';
  expect(withoutSecrets(text)).not.toContain('hunter2');
});
