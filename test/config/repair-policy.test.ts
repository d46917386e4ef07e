import {describe, expect, test} from 'vitest';
import {policyOf, type RepairPolicy} from '../../src/config/service/repair-policy.ts';
import {hungFindings} from '../../src/operator/forecast/hung.ts';
import {accept, parse, withDisk, type Texts} from './support.ts';

const app = '[app#1]\nstart = /opt/web/up\nstop = /opt/web/down\n';

/** The keys of [DEFAULT] begin at line 3. Those of [app#1] begin four lines after them. */
function files(defaults: string, own: string, more = ''): Texts {
  const text = `[DEFAULT]\nnodes = node1 node2\n${defaults}\n${app}${own}\n${more}\n`;
  return {'cluster.conf': withDisk, 'web.conf': text};
}

function policy(texts: Texts, rid = 'app#1'): RepairPolicy {
  const [service] = accept(texts).services;
  return policyOf(
    service!,
    service!.resources.find((one) => one.rid === rid),
  );
}

describe('the policy of a resource', () => {
  test('is one restart and then a move, and the restart is forgotten', () => {
    expect(policy(files('', ''))).toEqual({
      intervalMs: 10_000,
      failures: 1,
      timeoutFails: true,
      timeouts: 3,
      restarts: 1,
      delayMs: 0,
      actions: ['switch'],
      idleBy: null,
      forgetMs: 300_000,
      follows: false,
      yields: false,
    });
  });

  test.each<[string, string, Partial<RepairPolicy>]>([
    ['check_interval = 1m\ncheck_failures = 3', '', {intervalMs: 60_000, failures: 3}],
    ['check_interval = 1m', 'check_interval = 0', {intervalMs: 0}],
    ['monitor = 0', 'check_interval = 2s', {intervalMs: 2_000}],
    ['timeout_fails = yes\nrestart_after = yes', '', {timeouts: 1, follows: true}],
    ['timeout_fails = yes', 'timeout_fails = no', {timeoutFails: false}],
    ['on_fail = move', '', {restarts: 0, actions: ['switch']}],
    ['on_fail = move', 'restart = 2', {restarts: 2, actions: ['switch']}],
    ['on_fail = move', 'optional = yes', {restarts: 0, actions: ['none']}],
    ['on_fail = ignore', '', {restarts: 0, actions: ['none']}],
    ['on_fail = ignore', 'monitor = yes', {restarts: 1, actions: ['switch']}],
    ['monitor_action = none', 'on_fail = move', {restarts: 0, actions: ['switch']}],
    ['monitor_action = switch crash', 'on_fail = move', {actions: ['switch', 'crash']}],
    ['monitor_action = none\nrestarts = 4', '', {restarts: 4, actions: ['none']}],
    ['', 'optional = yes\non_fail = restart', {restarts: 1, actions: ['none']}],
    ['retry_delay_max = 1m', '', {forgetMs: 60_000}],
    ['start_retries = never', '', {forgetMs: 0}],
    ['failure_memory = 0', '', {forgetMs: 0}],
    ['failure_memory = 30s', '', {forgetMs: 30_000}],
    ['failure_memory = 30s', 'failure_timeout = 0', {forgetMs: 0}],
  ])('follows from %j in [DEFAULT] and %j in its section', (defaults, own, expected) => {
    expect(policy(files(defaults, own))).toMatchObject(expected);
  });

  test.each<[string, Partial<RepairPolicy>]>([
    ['', {timeoutFails: true}],
    ['tags = nostatus', {intervalMs: 0}],
    ['promotable = yes', {restarts: 2, forgetMs: 60_000}],
  ])('of an agent follows from %j', (own, expected) => {
    const texts = files('', '', `[ocf#1]\ntype = ocf:heartbeat:Dummy\n${own}`);
    expect(policy(texts, 'ocf#1')).toMatchObject(expected);
  });

  test('moves nothing if only another resource has monitor = yes', () => {
    const other = '[app#2]\nstart = /opt/other\nstop = /opt/other -k\nmonitor = yes';
    expect(policy(files('', '', other))).toMatchObject({restarts: 1, actions: ['none']});
    expect(policy(files('', 'on_fail = move', other)).actions).toEqual(['switch']);
  });

  test('is no part of the checksum', () => {
    const own = 'check_interval = 1m\non_fail = move\nrestart_after = yes';
    expect(accept(files('timeout_fails = yes', own)).digest).toBe(accept(files('', '')).digest);
  });
});

test.each<[string, string, number]>([
  ['', 'check_timeout = 20s\ncheck_interval = 10s', 8],
  ['check_timeout = 20s', 'check_interval = 10s', 7],
  ['check_interval = 10s', 'check_timeout = 20s', 7],
  ['check_interval = 10s\ncheck_timeout = 20s', '', 3],
  ['', 'check_interval = 5ms', 7],
  ['', 'check_failures = 0', 7],
  ['', 'on_fail = fence', 7],
  ['', 'on_fail = move\nrestart = 2', 7],
  ['', 'on_fail = move\noptional = yes', 7],
  ['', 'on_fail = ignore\nmonitor = yes', 7],
  ['', 'check_interval = 1m\ntags = nostatus\n[fs#1]\ntype = flag', 7],
  ['on_fail = move\nmonitor_action = none', '', 3],
])('%j in [DEFAULT] with %j in a section is refused at line %i', (defaults, own, line) => {
  const errors = parse(files(defaults, own)).findings.filter(({severity}) => severity === 'error');
  expect(errors).toMatchObject([{file: 'web.conf', line}]);
});

const other = '[app#2]\nstart = /opt/other\nstop = /opt/other -k\ncheck = /opt/other -q';

test.each<[string, string, string, number]>([
  ['', 'start_requires = app#1', '', 7],
  ['', 'start_requires = app#2', `${other}\nstart_requires = app#1`, 7],
  ['', 'start_requires = app#2(up,warn)', `${other}\nstart_requires = app#1(up,warn)`, 7],
  ['parents = web', '', '', 3],
  ['parents = db\nchildren = db', '', '', 4],
  ['soft_parents = db\nchildren = db', '', '', 4],
  ['hard_affinity = db\nchildren = db', '', '', 4],
])('the circle %j %j is refused at a line', (defaults, own, more, line) => {
  const db = '[DEFAULT]\nnodes = node1 node2\n[fs#1]\ntype = flag\n';
  const {findings} = parse({...files(defaults, own, more), 'db.conf': db});
  const errors = findings.filter(({severity}) => severity === 'error');
  expect(errors).toMatchObject([{file: 'web.conf', line}]);
});

test('one note for a service names the checks that only connect', () => {
  const notes = (defaults: string) =>
    hungFindings(accept(files(defaults, 'check_url = tcp://127.0.0.1:80', other)));
  expect(notes('')).toMatchObject([{file: 'web.conf', severity: 'note'}]);
  expect([notes('timeout_fails = yes'), notes('timeout_fails = no')]).toEqual([[], []]);
});
