import {expect, test} from 'vitest';
import type {PostgresqlResource} from '../../../src/drivers/app/postgresql/type.ts';
import {accept, parse, withDisk} from '../../config/support.ts';

const head =
  '[DEFAULT]\nnodes = node1 node2\n[app#1]\ntype = postgresql\npassword_file = /etc/ha/pw';
const files = (lines: string) => ({'cluster.conf': withDisk, 'db.conf': `${head}\n${lines}\n`});

test.each([
  ['/var/lib/postgresql/17/shop/', '/usr/lib/postgresql/17/bin', '/etc/postgresql/17/shop'],
  ['/var/lib/pgsql/16/data', '/usr/pgsql-16/bin', '/var/lib/pgsql/16/data'],
  ['/var/lib/pgsql/data', '/usr/bin', '/var/lib/pgsql/data'],
])('the package is known by its data in %s', (data, programs, folder) => {
  const layout = {programs, configFile: `${folder}/postgresql.conf`};
  expect(accept(files(`data = ${data}`)).services[0]!.resources).toMatchObject([
    {...layout, part: 'instance', startMs: 3_600_000},
    {...layout, part: 'primary'},
  ]);
});

test.each([
  'data = /srv/db/data',
  'data = /data\nprograms = /usr/bin',
  'data = /srv/$x/data\nprograms = /usr/bin',
  'replication_user = postgres\ndata = /var/lib/pgsql/data',
  'replication_user = a;b\ndata = /var/lib/pgsql/data',
  'slot_limit = 10%\ndata = /var/lib/pgsql/data',
  ...['Barman', "a'b", 'a,b', 'x'.repeat(64), 'ha_node2', 'ha__archive'].map(
    (name) => `physical_slots = fine ${name}\ndata = /var/lib/pgsql/data`,
  ),
  'address = 192.0.2.1\ndata = /var/lib/pgsql/data',
])('%j is refused at its line', (lines) => {
  const errors = parse(files(lines)).findings.filter(({severity}) => severity === 'error');
  expect(errors).toMatchObject([{code: 'HA_CONF_BAD_VALUE', line: 6}]);
});

test.each([
  ['node1 node2', '', undefined],
  ['node1 node2', 'await_other_site = no', true],
  ['node1', '', undefined],
  ['node1', 'await_other_site = no', true],
])('with the main site %s and %j, commits stay on their site: %s', (main, line, stays) => {
  const texts = {
    'cluster.conf': '[cluster]\nnodes = node1 node2 far\n[hb#1]\ntype = multicast\n',
    'db.conf': `${head}\ndata = /var/lib/pgsql/data\n${line}\n`.replace(
      'node1 node2',
      `${main}\ndrpnodes = far`,
    ),
  };
  const [instance] = accept(texts).services[0]!.resources as readonly PostgresqlResource[];
  expect(instance!.staysOnSite).toBe(stays);
  const unfenced = parse(texts).findings.find(({code}) => code === 'HA_CONF_FENCE_STANDBY');
  expect(unfenced?.message.includes('far') ?? false).toBe(stays === undefined);
});

test('strict mode and physical slots are absent unless they are set', () => {
  const read = (lines: string) =>
    accept(files(`data = /var/lib/pgsql/data\n${lines}`)).services[0]!.resources[0]!;
  expect(read('synchronous_strict = yes\nphysical_slots = barman  ha_own barman')).toMatchObject({
    synchronousStrict: true,
    physicalSlots: ['barman', 'ha_own'],
  });
  expect(read('synchronous_strict = no')).not.toHaveProperty('synchronousStrict');
  expect(read('')).not.toHaveProperty('physicalSlots');
});

test.each(['node1', 'node1\ndrpnodes = node2'])(
  'strict mode is refused with nodes = %j',
  (nodes) => {
    const texts = files(
      'data = /var/lib/pgsql/data\nsynchronous_strict = yes\nawait_other_site = no',
    );
    const {findings} = parse({...texts, 'db.conf': texts['db.conf'].replace('node1 node2', nodes)});
    expect(findings.filter(({severity}) => severity === 'error')).toMatchObject([
      {code: 'HA_CONF_BAD_VALUE', message: expect.stringContaining('synchronous_strict')},
    ]);
  },
);

test('with a heartbeat disk no warning says that commits wait for a silent standby', () => {
  const {findings} = parse(files('data = /var/lib/pgsql/data'));
  expect(findings.map(({code}) => code)).not.toContain('HA_CONF_FENCE_STANDBY');
});
