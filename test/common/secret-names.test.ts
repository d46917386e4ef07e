import {expect, test} from 'vitest';
import {hideInOutput, hideSecretWords} from '../../src/base/common/secret-names.ts';

test.each([
  ['smtp_password=ab,cdefgh to=ops', 'smtp_password=*** to=ops'],
  ['user=web;password=a;b;port=25', 'user=web;password=***;port=25'],
  ['password="a b",port=25', 'password=***,port=25'],
  ['list=a,b;c', 'list=a,b;c'],
])('%s is shown as %s', (text, shown) => {
  expect(hideSecretWords(text, '***')).toBe(shown);
});

test('a text that was masked stays as it is', () => {
  const once = hideSecretWords('DB_PASSWORD=a API_TOKEN=b', '(left out)');
  expect(hideSecretWords(once, '(left out)')).toBe(once);
});

test.each([
  'postgres://app:SECRET@db/x',
  'redis://:SECRET@db',
  'url=jdbc:postgresql://db/x?user=app&password=SECRET&ssl=true',
  'dsn="host=db password=SECRET"',
  '+ PGPASSWORD=SECRET psql',
  'client --token SECRET get',
  '> Authorization: Bearer SECRET',
  '  db_password: SECRET',
  'java -password SECRET -jar x',
  'run --exec "server --token SECRET -v"',
  'redis-server --masterauth SECRET',
  'mysql -u root -pSECRET db',
  'sshpass -p SECRET ssh -p 22 host',
  'ipmitool -U admin -P SECRET power off',
  'redis-cli -p 6379 -a SECRET ping',
  'curl -s -u app:SECRET http://db/',
  "curl --user 'app:SECRET' http://db/",
  "curl -H 'X-Api-Key: SECRET' http://db/",
  "curl -H 'Cookie: SECRET' http://db/",
  'http://db/?auth=SECRET&a=b',
])('a line of output loses only its secret: %s', (line) => {
  expect(hideInOutput(line)).toBe(line.replace('SECRET', '***'));
});

test.each([
  [String.raw`x --password 'it'\''s a' -v`, 'x --password *** -v'],
  [String.raw`x --password "a\" b" -v`, 'x --password *** -v'],
  ["alter role a password 'b''c d' login", 'alter role a password *** login'],
  ['git clone https://app:abcdefgh...', 'git clone https://app:***'],
])('a secret is masked to its end: %s', (line, shown) => {
  expect([hideInOutput(line), hideInOutput(shown)]).toEqual([shown, shown]);
});

test('a password in JSON, and one with an @ in a URL, are masked whole', () => {
  expect(hideInOutput('{"password": "a b", "port": 1}')).toBe('{"password": ***, "port": 1}');
  expect(hideInOutput('amqp://app:p@ss@mq/x')).toBe('amqp://app:***@mq/x');
});

test.each([
  "mount: can't find UUID=0a1b-2c3d",
  'systemctl --no-ask-password start -- web.service',
  'keylocation=prompt',
  'mysql -p db',
  'ssh -p 22 host mkdir -p /var/lib/mysql',
  'curl http://db:8080/a...',
  'wrong password: access denied',
])('a line of output keeps what explains a fault: %s', (line) => {
  expect(hideInOutput(line)).toBe(line);
});
