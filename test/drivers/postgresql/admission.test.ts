import {expect, test} from 'vitest';
import {
  missingReplicationRules,
  rulesIn,
} from '../../../src/drivers/app/postgresql/config/admission.ts';
import {unmatchedRule} from '../../../src/drivers/app/postgresql/config/admission.ts';

const rules = (text: string) =>
  rulesIn('pg_hba.conf', text.replaceAll('; ', '\n'))!.map((one, at) => ({...one, line: at + 1}));
const insiders = {role: 'copy', hosts: ['node1', 'node2', '10.0.0.1', '10.0.0.2']};
const app = 'host app app 10.1.0.0/24 md5';
const ban = 'host all all 10.1.0.0/16 reject';

test.each([
  ['a forgotten line', `host a a all md5; ${app}`, 'host a a all md5', 2],
  ['another method', app, app.replace('md5', 'ldap'), 1],
  ['a smaller network', app, app.replace('/24', '/25'), 1],
  ['only TLS', app, app.replace('host', 'hostssl'), 1],
  ['another order', `${app}; ${ban}`, `${ban}; ${app}`, 1],
  ['a ban of its own', app, `host app app 10.1.0.9/32 reject; ${app}`, 1],
  ['a forgotten ban', `${ban}; host all all all md5`, 'host all all all md5', 1],
  ['"all" for replication', 'host replication backup all md5', 'host all all all md5', 1],
  ['a wider line', app, 'host all all 0.0.0.0/0 md5', undefined],
  ['another spelling', app, 'host x,"app" app 10.1.0.0 255.255.255.0 md5 # yes', undefined],
  ['readers', app, `host app report 10.2.0.0/24 md5; ${app}`, undefined],
  ['a line for the other node', 'host all all 10.0.0.2/32 md5', 'host all all 10.0.0.1/32 md5'],
  ['the same by name', 'host all all node2.example md5', 'host all all node1.example md5'],
  ['the role of the copies', 'host all copy 10.8.0.0/24 md5', 'host all copy 10.9.0.0/24 md5'],
  ['a line that nobody reaches', `${ban}; ${app}`, ban, undefined],
])('a standby with %s', (_, primary, standby, line?: number) => {
  expect(unmatchedRule(rules(primary), rules(standby), insiders)?.line).toBe(line);
});

test.each([
  ['host all all 10.0.0.0/24 md5', ['10.0.0.1'], ['replication']],
  ['host all,replication copy 10.0.0.2/32 md5', ['10.0.0.1'], ['postgres', 'replication']],
  ['host all,replication copy 10.0.0.2/32 md5', [], []],
  ['host all,replication all 127.0.0.1/32 md5', [], ['postgres', 'replication']],
  ['hostssl postgres,replication +copies samenet md5', ['10.0.0.1'], []],
])('with "%s", a copy from %j lacks %j', (text, from, lacks) => {
  expect(
    missingReplicationRules(rules(text), 'copy', from).map((one) => one.split(' ')[1]),
  ).toEqual(lacks);
});
