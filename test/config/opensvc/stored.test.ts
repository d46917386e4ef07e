/** `secrets_environment` and `configs_environment`, as `ha check` reads them. */

import {execFileSync} from 'node:child_process';
import {describe, expect, it} from 'vitest';
import {findingLines} from '../../../src/cli/config/config-lines.ts';
import {loadConfig} from '../../../src/config/io/read-directory.ts';
import {storedForms} from '../../../src/config/language/generations.ts';
import {storedOf} from '../../../src/drivers/types.ts';
import {fitsPattern} from '../../../src/base/common/stored-values.ts';
import {toText} from '../../../src/operator/status/lines.ts';
import {makeFolder} from '../../drivers/scripts.ts';
import {twoLinks} from '../support.ts';
import {accepted, readService} from './read.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const container = '[container#1]\ntype = podman\nimage = a\n';
const app = '[app#1]\nstart = /bin/true\ncheck = /bin/true\n';
const variables = (text: string): readonly string[] =>
  accepted(`${head}${text}`)
    .resources.flatMap(storedOf)
    .map(({name, folder, key}) => `${name} ${folder}/${key}`);

it.each([
  ['A={name}/db', ['A /etc/ha/secrets/web/db']],
  ['A=web/tls/key.pem\n  web/B', ['A /etc/ha/secrets/web/tls/key.pem', 'B /etc/ha/secrets/web/B']],
  ['web/*', ['null /etc/ha/secrets/web/*']],
  ['a=web/db', ['A /etc/ha/secrets/web/db', 'a /etc/ha/secrets/web/db']],
  ['DOCKER_INFLUXDB_X=web/db', ['DOCKER_INFLUXDB_X /etc/ha/secrets/web/db']],
  ['', []],
  ['no', []],
])('secrets_environment = %s is read', (value, expected) => {
  expect(variables(`${container}secrets_environment = ${value}\n`)).toEqual(expected);
});

it.each(storedForms)('the form $form of the table of generations is read', ({form}) => {
  expect(variables(`${app}configs_environment = ${form}\n`)).toHaveLength(1);
});

it('takes the keys from [DEFAULT], unless the section has an empty one', () => {
  const text = `configs_environment = web/A\n${container}${app}configs_environment =\n`;
  expect(variables(text)).toEqual(['A /etc/ha/configs/web/A']);
});

it.each([
  'A=hunter2',
  'A=web/../../secret.key',
  'A=../secret.key',
  'A=/etc/passwd',
  'A=web/*',
  'web/a/b',
  'PATH=web/a',
  'LD_PRELOAD=web/a',
  'web/DOCKER_HOST',
  'CONTAINER_HOST=web/a',
])('secrets_environment = %s is refused', (value) => {
  const {codes, findings} = readService(`${head}${container}secrets_environment = ${value}\n`);
  expect(codes).toEqual(['6 HA_CONF_BAD_VALUE']);
  expect(JSON.stringify(findings)).not.toContain('hunter2');
});

describe('a reference to the store in "environment"', () => {
  it.each([
    ['A from ./sec/{name} key db', ['A /etc/ha/secrets/web/db']],
    ['a from ./cfg/web key tls/a.pem', ['a /etc/ha/configs/web/tls/a.pem']],
    [
      'A from {namespace}/sec/db key a B from sec/db key b',
      ['A /etc/ha/secrets/db/a', 'B /etc/ha/secrets/db/b'],
    ],
    ['A from test/sec/db key a', ['A /etc/ha/secrets/test-db/a']],
    ['DB_* from ./sec/db key user', ['DB_user /etc/ha/secrets/db/user']],
    ['* from ./sec/db key db_*', ['null /etc/ha/secrets/db/db_*']],
    [
      'A from ./sec/db key a source random\n  B from ./cfg/db key b',
      ['A /etc/ha/secrets/db/a', 'B /etc/ha/configs/db/b'],
    ],
  ])('is read: %s', (value, expected) => {
    for (const section of [container, app, `${app}type = simple\n`]) {
      expect(variables(`${section}environment = ${value}\n`)).toEqual(expected);
    }
  });

  it('leaves the other variables as they are, and tells that "source" has no effect', () => {
    const line =
      'environment = A=1 B from ./sec/db key b source https://u:hunter2@a/b C="from x"\n';
    const {service, codes, findings} = readService(`${head}${container}${line}${app}${line}`);
    expect(service?.resources).toMatchObject([
      {options: ['--network=none', '--env=A=1', '--env=C=from x']},
      {
        runAs: {
          environment: new Map([
            ['A', '1'],
            ['C', 'from x'],
          ]),
        },
      },
    ]);
    expect(codes).toEqual(['6 HA_CONF_NOT_USED', '10 HA_CONF_NOT_USED']);
    expect(JSON.stringify(findings)).not.toContain('hunter2');
  });

  it.each([
    'A from',
    'A from hunter2',
    'A from ./sec/db',
    'A from ./sec/db key',
    'A from ./sec/db key a source',
    'A from ./sec/db key *',
    'A from ./sec/db key ../../secret.key',
    'A from ./sec/.. key secret.key',
    'A from ./sec/db-* key a',
    'A from ./vol/db key a',
    'A=hunter2 from ./sec/db key a',
    'A from ./sec/db key a A=hunter2',
    'LD_PRELOAD from ./sec/db key a',
  ])('is refused: %s', (value) => {
    for (const section of [container, app]) {
      const {codes, findings} = readService(`${head}${section}environment = ${value}\n`);
      expect(codes).toEqual(['6 HA_CONF_BAD_VALUE']);
      expect(JSON.stringify(findings)).not.toContain('hunter2');
    }
  });
});

it('refuses the keys where they would have no effect', () => {
  const key = 'secrets_environment = web/A\n';
  expect(readService(`${head}[app#1]\n${key}`).codes).toEqual(['3 HA_CONF_NOT_SUPPORTED']);
  const lxc = `${head}[container#1]\ntype = lxc\nname = a\n${key}`;
  expect(readService(lxc).codes).toContain('6 HA_CONF_NOT_SUPPORTED');
});

it.each([
  ['A.B', 'A.B', true],
  ['AxB', 'A.B', false],
  ['APP_A_URL', 'A?P*_*URL', true],
  ['APP_A_URLS', 'A*URL', false],
  ['a'.repeat(200), `${'*a'.repeat(50)}*b`, false],
])('a pattern is compared with the whole key (%#)', (key, pattern, fits) => {
  expect(fitsPattern(key, pattern)).toBe(fits);
});

describe('ha check', () => {
  it('names each missing file with a command that fills it, also for LXC', async () => {
    const folder = await makeFolder();
    const inside = `[container#0]\ntype = lxc\nname = a\n${app}encap = yes\n`;
    const keys = 'secrets_environment = A=web/db B=web/db\nconfigs_environment = web/*\n';
    await folder.file('cluster.conf', twoLinks);
    await folder.file('web.conf', `${head}${inside}${keys}`);
    await folder.script('om', 'if [ "$2" = keys ]; then echo ONE; else printf %s "$*"; fi');
    const told = async () =>
      (await loadConfig({directory: folder.path, nodeName: 'node1'})).findings.filter(({code}) =>
        code.startsWith('HA_CONF_VALUE_'),
      );
    const missing = await told();
    const warning = {code: 'HA_CONF_VALUE_MISSING', severity: 'warning'};
    expect(missing).toMatchObject([warning, warning]);
    const shown = toText(findingLines(folder.path, missing), {colour: false});
    for (const command of shown.split('\n').filter((line) => line.includes('(umask'))) {
      const env = {PATH: `${folder.path}:/usr/bin:/bin`};
      execFileSync('/bin/sh', ['-c', command], {env, timeout: 10_000});
    }
    expect(await told()).toEqual([]);
    expect(await folder.read('secrets/web/db')).toBe('sec/web decode --key db');
    expect(await folder.read('configs/web/ONE')).toBe('cfg/web decode --key ONE');
    await folder.file('secrets/web/db', 'x', 0o644);
    expect(await told()).toMatchObject([{code: 'HA_CONF_VALUE_UNFIT', severity: 'warning'}]);
    await folder.remove();
  });
});
