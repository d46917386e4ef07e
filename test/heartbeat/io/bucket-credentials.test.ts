/** The formats of a bucket's credentials, as programs write them and as people save them. */

import {expect, test} from 'vitest';
import {readCredentials} from '../../../src/heartbeat/io/bucket/credential-formats.ts';

const [id, secret] = ['AKIAEXAMPLE', 'a-long-secret/of+the-store'];
const account = {accessKeyId: id, secretAccessKey: secret, expiresMs: Infinity};
const profile = (name: string, key = id): string =>
  `[${name}]\naws_access_key_id = ${key}\naws_secret_access_key = ${secret}\n`;
const json = (more: object = {}): object => ({AccessKeyId: id, SecretAccessKey: secret, ...more});
const exported = (value: string): string =>
  `export AWS_ACCESS_KEY_ID=${id}\nexport AWS_SECRET_ACCESS_KEY=${value}\n`;

const files = {
  'aws': profile('default'),
  'two profiles': `${profile('work', 'OTHER')}aws_session_token = t\n${profile('default')}`,
  'aws with quotes and comments': `[a]\naccess_key = "${id}" # new\nsecret_key = ${secret} ; key\n`,
  's3cmd': `# access_key = old\naccess_key = ${id}\naccess_token = \nsecret_key = ${secret}\n`,
  'aws with colons': profile('default').replaceAll(' =', ':'),
  'a comment in Latin-1': `# cl\uFFFD\n${profile('default').replace(secret, `${secret} # \uFFFD`)}`,
  'rclone':
    '[drive]\ntype = drive\ntoken = {"access_token":"x"}\n[qs]\ntype = qingstor\n' +
    `access_key_id = x\n[s3]\ntype = s3\naccess_key_id = ${id}\nsecret_access_key = ${secret}`,
  'a shell script': `export AWS_SECRET_ACCESS_KEY="${secret}"\nexport AWS_ACCESS_KEY_ID='${id}'`,
  'two commands': `export AWS_ACCESS_KEY_ID=${id}; export AWS_SECRET_ACCESS_KEY=${secret};`,
  'one command': `export AWS_ACCESS_KEY_ID=${id} AWS_SECRET_ACCESS_KEY=${secret} # for ha`,
  'an environment file': `AWS_ACCESS_KEY_ID=${id}\nAWS_SECRET_ACCESS_KEY=${secret}\nAWS_REGION=a`,
  'two assignments': `AWS_ACCESS_KEY_ID=${id};AWS_SECRET_ACCESS_KEY=${secret}`,
  'a token in a URL': `${profile('a')}endpoint = https://store.example/?token=x`,
  'credential_process': JSON.stringify(json({SessionToken: null})).replace('/', '\\/'),
  'JSON with an escape': JSON.stringify(json()).replace('+', '\\u002B'),
  'aws iam create-access-key': JSON.stringify({AccessKey: json({UserName: 'ha'})}, null, 4),
  'MinIO': JSON.stringify({url: 'http://a', accessKey: id, secretKey: secret}, null, 2),
  'radosgw-admin': JSON.stringify({keys: [{access_key: id, secret_key: secret}], token: 'x'}),
  'the CSV of AWS': `Access key ID,Secret access key\n${id},${secret}\n`,
  'KEY:SECRET': `${id}:${secret}\n`,
  'KEY:SECRET in quotes': `"${id}:${secret}"\n`,
  'two lines': `${id}\n${secret}\n`,
};

const encodings: readonly ((text: string) => string)[] = [
  (text) => text,
  (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`,
  (text) => text.replaceAll('\n', '\r'),
  (text) => text.replaceAll(' ', '\u00A0'),
  (text) => Buffer.from(text.replaceAll('\uFFFD', ''), 'utf16le').toString(),
  (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').toString(),
  (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16().toString(),
];

test.each(Object.entries(files))('credentials are read from %s, in any encoding', (_, text) => {
  for (const encode of encodings)
    expect(readCredentials(encode(text))).toEqual({ok: true, value: account});
});

test.each([
  [profile('default').replace(secret, `a,b "c'd;token=e#f=`), `a,b "c'd;token=e#f=`],
  [exported(String.raw`'a $b'\''c'`), "a $b'c"],
  [exported(String.raw`"a\$b\"c\d"`), String.raw`a$b"c\d`],
  [exported('a,b==').replaceAll('export ', ''), 'a,b=='],
  [`Access key ID,Secret access key\n${id},"a,""b"`, 'a,"b'],
  [`${id}:a,b=`, 'a,b='],
])('the secret in %j is read whole', (text, secretAccessKey) => {
  expect(readCredentials(text)).toEqual({ok: true, value: {...account, secretAccessKey}});
});

const [token, end] = ['a/b=', '2030-01-01T00:00:00+00:00'];
test.each([
  JSON.stringify(json({SessionToken: token, Expiration: end})),
  JSON.stringify({Credentials: json({SessionToken: token, Expiration: end})}),
  JSON.stringify({roleCredentials: json({sessionToken: token, expiration: Date.parse(end)})}),
  `${exported(secret)}export AWS_SESSION_TOKEN=${token}\nexport AWS_CREDENTIAL_EXPIRATION=${end}`,
])('a token and its expiration are read from %j', (text) => {
  const value = {...account, sessionToken: token, expiresMs: Date.UTC(2030, 0)};
  expect(readCredentials(text)).toEqual({ok: true, value});
});

test.each(
  Object.entries({
    'PowerShell': `$Env:AWS_ACCESS_KEY_ID="${id}"\n$Env:AWS_SECRET_ACCESS_KEY="${secret}"`,
    'systemd': `[Service]\nEnvironment="AWS_ACCESS_KEY_ID=${id}" "AWS_SECRET_ACCESS_KEY=${secret}"`,
    'a list': `access_key_id=${id},secret_access_key=${secret},region=a`,
    'YAML': `s3:\n  access_key: ${id}\n  secret_key: '${secret}'\n  token: null\n`,
    'JSON with a last comma': JSON.stringify(json(), null, 2).replace('\n}', ',\n}'),
    'a spreadsheet': `User name;Access key ID;Secret access key\n"a;b";"${id}";${secret}\n;;\n`,
    'typographic quotes': profile('default').replace(secret, `\u201C${secret}\u201D`),
    'a zero-width space': `${id}:${secret}\u200B`,
  }),
)('%s is not in the manual, and is refused instead of being misread', (_, text) => {
  expect(readCredentials(text).ok).toBe(false);
});

const refused = {
  'nothing': '',
  'one word': secret,
  'no secret': `access_key = ${id}`,
  'two keys': `access_key=${id}\nsecret_key=${secret}\naccess_key=OTHER`,
  'two profiles': profile('a') + profile('b', 'OTHER'),
  'two objects': JSON.stringify([json(), json({AccessKeyId: 'OTHER'})]),
  'two rows': `Access key ID,Secret access key\n${id},${secret}\nOTHER,${secret}`,
  'a comma without quotes': `Access key ID,Secret access key\n${id},a,${secret}`,
  'three parts': `bucket:${id}:${secret}`,
  'an open quote': exported(`"${secret}`),
  'a space without quotes': exported(`${secret} more`),
  'a semicolon without quotes': exported(`${secret};more`),
  'a command': exported(`"$(cat ${secret})"`),
  'a variable': exported('a$OTHER'),
  'a line break in the token': JSON.stringify(json({SessionToken: `a\n${secret}`})),
  'another encoding': Buffer.from(`${id}:ä${secret}ä1`, 'latin1').toString(),
};

test('what is ambiguous is refused with its line and a remedy, but without a value', () => {
  const messages = Object.entries(refused).map(([name, text]) => {
    const read = readCredentials(text);
    expect(read.ok, name).toBe(false);
    return `${name}: ${read.ok ? '' : read.error}`;
  });
  for (const value of [id, secret, 'OTHER']) expect(messages.join()).not.toContain(value);
  expect(messages.join('\n')).toMatchSnapshot();
});
