/** `ha report`: one text that says all and gives away nothing. */

import {randomBytes} from 'node:crypto';
import {mkdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {withoutSecrets} from '../../src/operator/status/without-secrets.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import {twoLinks} from '../config/support.ts';
import {naming} from '../naming.ts';
import {healthy} from '../status/views.ts';
import {Place, serve} from './cli.ts';

const fence = '[fence#node1]\nagent = fence_ipmilan\nusername = ha\npassword = pa55word\n';

function configured(more = fence): Place {
  const place = new Place();
  mkdirSync(join(place.directory, 'conf'));
  writeFileSync(join(place.directory, 'conf/cluster.conf'), `${twoLinks}${more}`, {mode: 0o600});
  writeFileSync(join(place.directory, 'conf/secret.key'), `1 ${'5a'.repeat(32)}\n`, {mode: 0o600});
  return place;
}

describe('ha report', () => {
  test('has what each command says, and the files without secrets', async () => {
    const place = configured();
    await serve(place, healthy());
    const {exit, stdout, stderr} = await place.ha(['report']);
    expect([exit, stderr]).toEqual([0, '']);
    for (const part of ['ha status', 'ha explain web', 'ha check --all', 'conf/cluster.conf']) {
      expect(stdout).toContain(part);
    }
    expect(stdout).toContain('username = ha\npassword = (left out)');
    expect(stdout).not.toMatch(/pa55word|5a5a/);
  });

  test('masks variables and webhooks wherever they appear, whatever their names are', async () => {
    const place = configured('');
    const service = `[env]
db = SECRETreference
data = /srv/shop
[app#1]
type = simple
start = /bin/sleep 1000
environment = DSN=https://SECRETdsn@errors.example/1 "MOTTO=SECRET words" MODE=production
  AWS_SECRET_ACCESS_KEY=/wJalrSECRET DB_PW=abc LICENCE={env.db}
environment@node2 = DSN=SECRETscoped
[task#1]
# command = /usr/bin/curl https://hooks.example/SECRETold
command = /usr/bin/curl https://hooks.example/T0/B0/SECREThook
`;
    writeFileSync(join(place.directory, 'conf/web.conf'), service, {mode: 0o600});
    writeFileSync(
      join(place.directory, 'conf/secret.key'),
      `1 ${randomBytes(32).toString('hex')}\n`,
    );
    await serve(place, healthy());
    const report = (await place.ha(['report'])).stdout;
    expect(report).toContain('data = /srv/shop');
    const print = async (...more: string[]) =>
      (await place.ha(['config', 'print', ...more])).stdout;
    for (const output of [report, await print(), await print('--json')]) {
      expect(output).toEqual(
        naming('production', `https://hooks.example/${output === report ? '(left out)' : '***'}`),
      );
      expect(output).not.toMatch(/SECRET[a-z ]|JalrSECRET|=abc/);
    }
  });

  test('asks for the view once, however many services there are', async () => {
    const asked = async (count: number): Promise<readonly string[]> => {
      const place = configured();
      const view = healthy();
      const [web] = view.services;
      const services = Array.from({length: count}, (_, index) => ({
        ...web!,
        name: serviceName(`web${index}`),
      }));
      const {requests} = await serve(place, {...view, services});
      const {stdout} = await place.ha(['report']);
      expect(stdout).toContain(`ha explain web${count - 1}`);
      return requests.map(({op, node}) => `${op} ${node ?? 'here'}`);
    };
    const few = await asked(2);
    expect(await asked(20)).toEqual(few);
    expect(few.filter((line) => line === 'view here')).toEqual(['view here']);
  });

  test('works where no daemon answers, and says so', async () => {
    const {exit, stdout} = await configured().ha(['report']);
    expect(exit).toBe(0);
    expect(stdout).toContain('(exit code 3)');
  });
});

describe('a file without secrets', () => {
  test.each([
    ['passwd=x', 'passwd = (left out)'],
    ['password: x y z', 'password = (left out)'],
    ['password@node1 = x', 'password@node1 = (left out)'],
    ['api_token = x\n  and more of it\nport = 1', 'api_token = (left out)\n(left out)\nport = 1'],
    ['[a]\n  agent = x\n  password = y', '[a]\n  agent = x\n  password = (left out)'],
    ['  password = x\n  port = 1\n    2', '  password = (left out)\n  port = 1\n    2'],
    ['password = x\n  y=1\n  z', 'password = (left out)\n(left out)\n(left out)'],
    ['#password = x\nport = 1', '#password = (left out)\nport = 1'],
    ['password = /9Kq+x', 'password = (left out)'],
    ['environment = TOKEN=/x TOKEN_FILE=/x', 'environment = TOKEN=(left out) TOKEN_FILE=/x'],
    ['apikey = x', 'apikey = (left out)'],
    ['access_key@node1 = x', 'access_key@node1 = (left out)'],
    ['environment = A=1 PGPASSWORD=x B=2', 'environment = A=1 PGPASSWORD=(left out) B=2'],
    ['start = /bin/x --token="a b" --port=1', 'start = /bin/x --token=(left out) --port=1'],
    [`params = "'token=a b' x=1"`, `params = "'token=(left out)' x=1"`],
    ['hostkey = ssh-ed25519 AAAA', 'hostkey = ssh-ed25519 AAAA'],
    ['password_file = /etc/ha/x', 'password_file = /etc/ha/x'],
    ['endpoints = https://ha:x@192.0.2.1:2379', 'endpoints = https://ha:(left out)@192.0.2.1:2379'],
    ['passwd = two words\r\n  and more\r\n', 'passwd = (left out)\n(left out)\n'],
    ['# password of whom?', '# password of whom?'],
    ['name = \u001b[2J', String.raw`name = \x1b[2J`],
  ])('%j is %j', (text, expected) => {
    expect(withoutSecrets(text)).toBe(expected);
  });
});
