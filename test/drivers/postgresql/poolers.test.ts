/** The keys for PgBouncer, and the rules by which a pooler is resumed. */

import {expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {
  nextStep,
  pauseMsMax,
  recoveryCommands,
  selectDatabases,
  stalledDatabases,
  successorMs,
  vacancyMsMax,
  whereaboutsOf,
  type Connections,
  type Duty,
} from '../../../src/drivers/app/postgresql/poolers/rules.ts';
import {accept, parse, withDisk} from '../../config/support.ts';

const head = `[DEFAULT]\nnodes = node1 node2\n[app#1]\ntype = postgresql
password_file = /etc/ha/pw\ndata = /var/lib/pgsql/data`;
const files = (lines: string) => ({'cluster.conf': withDisk, 'db.conf': `${head}\n${lines}\n`});
const password = 'pooler_password_file = /etc/ha/pooler';

test('poolers are read with their defaults, and are absent unless they are listed', () => {
  const read = (lines: string) => accept(files(lines)).services[0]!.resources[0]!;
  expect(read(`poolers = app1, 10.0.0.2:7000 [fd00::1]:6433 app1\n${password}`)).toMatchObject({
    poolers: {
      all: [
        {host: 'app1', port: 6432},
        {host: '10.0.0.2', port: 7000},
        {host: 'fd00::1', port: 6433},
      ],
      user: 'ha',
      databases: [],
      timeoutMs: 5_000,
    },
  });
  expect(Object.keys(read(password)).filter((name) => name.startsWith('pooler'))).toEqual([]);
});

test.each([
  'poolers = app1',
  `poolers = app1:0\n${password}`,
  `poolers = app1:70000\n${password}`,
  `poolers = fd00::1\n${password}`,
  `poolers = postgresql://ha:hunter2@app1/pgbouncer\n${password}`,
])('%j is refused at its line, without a password in the message', (lines) => {
  const errors = parse(files(lines)).findings.filter(({severity}) => severity === 'error');
  expect(errors).toMatchObject([{code: 'HA_CONF_BAD_VALUE', line: 7}]);
  expect(JSON.stringify(errors)).not.toContain('hunter2');
});

test('only the databases that lead to the service are selected on a shared pooler', () => {
  const rows = [
    {name: 'app', host: '10.0.0.100', port: '5432'},
    {name: 'named', host: 'DB.example.com', port: '5432'},
    {name: 'other-port', host: '10.0.0.100', port: '5433'},
    {name: 'other-host', host: '10.0.0.101', port: '5432'},
    {name: 'pgbouncer', host: null, port: '5432'},
  ];
  const select = (...names: string[]) =>
    selectDatabases(rows, {names, hosts: ['10.0.0.100', 'db.example.com'], port: 5432}).map(
      ({name}) => name,
    );
  expect(select()).toEqual(['app', 'named']);
  expect(select('other-host', 'pgbouncer', 'missing')).toEqual(['other-host']);
});

test('clients count as held only if they wait although no server connection is in use', () => {
  const pool = (database: string, maxwait: string, active: string) => ({
    database,
    maxwait,
    sv_active: active,
    sv_login: '0',
  });
  const pools = [pool('held', '9', '0'), pool('full', '9', '20'), pool('new', '0', '0')];
  expect(stalledDatabases([...pools, pool('full', '9', '0')])).toEqual(['held']);
});

test('a service is moving only while no node is its primary', () => {
  const [here, there] = [nodeName('node1'), nodeName('node2')];
  const vacant = {primary: null, promoting: null, demoting: null, living: [], out: []};
  const changes = [{primary: here}, {primary: there, demoting: here}, {promoting: here}];
  expect(
    [...changes, {demoting: there}, {}].map((one) => whereaboutsOf({...vacant, ...one}, here)),
  ).toEqual(['here', 'elsewhere', 'moving', 'moving', 'nowhere']);
  expect(whereaboutsOf(undefined, here)).toBe('nowhere');
});

test.each<[Partial<Duty>, string]>([
  [{}, 'resume'],
  [{isHeld: true}, 'wait'],
  [{isHeld: true, ageMs: pauseMsMax}, 'resume'],
  [{whereabouts: 'moving', ageMs: pauseMsMax - 1, unchangedMs: pauseMsMax - 1}, 'wait'],
  [{whereabouts: 'moving', ageMs: pauseMsMax}, 'resume'],
  [{whereabouts: 'elsewhere', unchangedMs: successorMs - 1}, 'watch'],
  [{whereabouts: 'elsewhere', unchangedMs: successorMs}, 'resume'],
  [{whereabouts: 'nowhere', unchangedMs: vacancyMsMax - 1}, 'wait'],
  [{whereabouts: 'nowhere', unchangedMs: vacancyMsMax}, 'resume'],
])('a duty with %j leads to %s', (change, step) => {
  const duty = {isHeld: false, ageMs: 0, whereabouts: 'here', unchangedMs: 0} as const;
  expect(nextStep({...duty, ...change})).toBe(step);
});

test.each<[string, Partial<Connections>, string[]]>([
  ['a paused database', {isPaused: true}, ['RESUME']],
  ['a query that waits for the old primary', {stale: ['active'], liveCount: 1}, ['KILL', 'RESUME']],
  ['such a query in a paused database', {stale: ['active'], isPaused: true}, ['KILL', 'RESUME']],
  ['a login that hangs', {stale: ['new']}, ['KILL', 'RESUME']],
  ['a login next to working connections', {stale: ['new'], liveCount: 2}, []],
  ['unused connections to the old primary', {stale: ['idle', 'used']}, ['RECONNECT']],
  ['a database that may wait for server_login_retry', {}, ['KILL', 'RESUME']],
  ['an unused database long after the promotion', {isRecent: false}, []],
  ['a database that has reconnected by itself', {liveCount: 3}, []],
])('after a promotion, %s gets the right commands', (_title, change, commands) => {
  const found = {isPaused: false, stale: [], liveCount: 0, isRecent: true};
  expect(recoveryCommands({...found, ...change})).toEqual(commands);
});
