import {describe, expect, test} from 'vitest';
import {configCodes} from '../../src/config/findings/codes.ts';
import {timeline} from '../../src/config/times/timeline.ts';
import {checkGuard} from '../../src/operator/forecast/guard-check.ts';
import type {Machine} from '../../src/operator/forecast/guard-known.ts';
import {longestStops} from '../../src/operator/forecast/measured-stops.ts';
import {forecastService} from '../../src/operator/forecast/play.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, render, twoLinks, webService, withDisk} from '../config/support.ts';
import {naming} from '../naming.ts';

const set = (text: string, line: string): string => text.replace('[hb#1]', `${line}\n[hb#1]`);
const noReset = set(withDisk, 'guard_reset = no');
const oneMachine = withDisk.replaceAll('10.0.0.', '127.0.0.');
const etcd = `${twoLinks}[arbitrator#1]\ntype = etcd\nendpoints = http://192.0.2.1:2379\n`;
const head = '[DEFAULT]\nnodes = node1 node2\n';
const address = '[ip#1]\nipname = 10.0.0.9\nipdev = eth0\n';
const program = `${head}[app#1]\ntype = simple\nstart = /opt/web\n`;
const risk = '[accept]\nHA_CONF_CLASS_UNSAFE = Only the guard is of interest.\n';
const mount = `${head}class = exclusive\n[fs#1]\ntype = ext4\ndev = /dev/sdc\nmnt = /srv\n${risk}`;

interface Given extends Partial<Machine> {
  readonly stopMs?: number;
  readonly older?: string;
  readonly loose?: readonly string[];
}

function check(cluster: string, web: string, given: Given = {}): ReturnType<typeof checkGuard> {
  const {stopMs, older, loose = [], ...machine} = given;
  return checkGuard({
    config: accept({'cluster.conf': cluster, 'web.conf': web}),
    node: nodeName('node1'),
    machine: {noReset: null, noCgroups: null, ...machine},
    reported: {
      running: [],
      loose: new Map([['web', loose]]),
      unable: [],
      tooOld: older === undefined ? [] : [older],
    },
    weak: new Set(),
    stops: new Map(stopMs === undefined ? [] : [['web', stopMs]]),
  });
}

const noRoot = {noReset: 'the daemon does not run as root'};
const noCgroups = {noCgroups: '/sys/fs/cgroup is read-only'};
const noFreezer = {noFreezer: 'its cgroups have no freezer'};
const rows: readonly (readonly [string, string, string, Given, string | null, string])[] = [
  ['an ordinary machine', withDisk, webService, {}, 'resets', ''],
  ['a stop within its reserve', withDisk, webService, {stopMs: 4_000}, 'resets', ''],
  ['a slow stop', withDisk, webService, {stopMs: 25_000}, 'resets', 'SLOW_STOP'],
  ['a mount', withDisk, mount, {}, 'resets', 'RESETS'],
  [
    'a script whose processes are unknown',
    withDisk,
    webService,
    {loose: ['app#1']},
    'resets',
    'RESETS',
  ],
  ['a program, no reset', noReset, program, {}, 'ends', 'NO_RESET'],
  ['a script, no reset', noReset, webService, {}, 'measured', 'NO_RESET UNGUARDED'],
  [
    'a mount, no reset',
    noReset,
    mount,
    {stopMs: 5_000},
    'unguarded',
    'NO_RESET SLOW_STOP UNGUARDED',
  ],
  ['a mount, no root', withDisk, mount, noRoot, 'unguarded', 'NO_RESET UNGUARDED'],
  ['no cgroups', withDisk, webService, noCgroups, 'resets', 'NO_CGROUPS'],
  ['no freezer', withDisk, webService, noFreezer, 'resets', 'NO_FREEZER'],
  ['no freezer, and a mount', withDisk, mount, noFreezer, 'resets', 'RESETS'],
  ['one machine', oneMachine, webService, {}, 'trusted', 'ONE_MACHINE'],
  ['a node that is too old', withDisk, webService, {older: 'node2'}, 'resets', 'OLDER_NODE'],
  ['an address', twoLinks, `${head}class = address\n${address}`, noRoot, 'addresses', ''],
  ['no lease', twoLinks, webService, {...noRoot, ...noCgroups, stopMs: 9_000}, null, ''],
];

describe('the check of the guard', () => {
  test.each(rows)('with %s', (...[, cluster, web, given, way, codes]) => {
    const {guarded, findings} = check(cluster, web, given);
    expect(guarded[0]?.way ?? null).toBe(way);
    const found = findings.map(({code}) => code.replace('HA_CONF_GUARD_', ''));
    expect(found.toSorted().join(' ')).toBe(codes);
  });

  test('has words for each of its codes', () => {
    const findings = rows.flatMap(([, cluster, web, given]) => check(cluster, web, given).findings);
    const codes = Object.keys(configCodes).filter((code) => code.startsWith('HA_CONF_GUARD_'));
    expect(new Set(findings.map(({code}) => code))).toEqual(new Set(codes));
    expect(render(findings)).toMatchSnapshot();
  });

  test.each([
    ['lease = 64s', withDisk],
    ['ttl = 64s', etcd],
  ])('suggests %s, with which the stop fits', (line, cluster) => {
    const [{hint} = {hint: ''}] = check(cluster, webService, {stopMs: 25_000}).findings;
    const [written = ''] = /(?:lease|ttl) = .+?(?= in \[)/.exec(hint) ?? [];
    const longer = check(`${cluster}${written}\n`, webService, {stopMs: 25_000});
    expect(longer).toEqual(check(`${cluster}${line}\n`, webService, {stopMs: 25_000}));
    expect(longer.findings).toEqual([]);
  });

  test('names the timeout of the stop if that is what limits the reserve', () => {
    const web = webService.replace('[DEFAULT]', '[DEFAULT]\nstop_timeout = 1s');
    const [{hint} = {hint: ''}] = check(withDisk, web, {stopMs: 1_500}).findings;
    expect(hint).toEqual(naming('stop_timeout = 2s'));
  });
});

describe('the measured stops', () => {
  const {services} = accept({'cluster.conf': withDisk, 'web.conf': webService});
  const plan = (kind: string, durationMs: number) => [
    {kind: 'plan', service: 'web', data: {plan: 'web#1', kind}},
    {kind: 'plan-end', service: 'web', data: {plan: 'web#1', kind: 'done', durationMs}},
  ];

  test('are not confused with starts that have the same id', () => {
    const records = [...plan('stop', 700), ...plan('start', 9_000), ...plan('stop', 300)];
    expect(longestStops(services, records).get('web')).toBe(700);
  });

  test('are forgotten after five further stops', () => {
    const quick = (count: number) => Array.from({length: count}, () => plan('stop', 10)).flat();
    expect(longestStops(services, [...plan('stop', 900), ...quick(4)]).get('web')).toBe(900);
    expect(longestStops(services, [...plan('stop', 900), ...quick(5)]).get('web')).toBe(10);
  });
});

test.each([
  ['a script', withDisk, webService, 'disk lease', 'moves moves'],
  ['a mount', withDisk, mount, 'disk lease', 'moves moves'],
  ['a mount without a reset', noReset, mount, 'none', 'down down'],
  ['a mount with an idle watchdog', `${noReset}[watchdog]\n`, mount, 'none', 'down down'],
  ['a script on one machine', oneMachine, webService, 'disk lease', 'split split'],
  [
    'an address',
    twoLinks,
    `${head}class = address\n${address}`,
    'carrier on our links',
    'moves absent',
  ],
  [
    'an address and a script',
    twoLinks,
    `${webService}${address}`.replace(head, `${head}class = address\n`),
    'carrier on our links',
    'split absent',
  ],
])('the forecast for %s counts on the guard as far as it reaches', (...row) => {
  const [, cluster, web, source, outcomes] = row;
  const config = accept({'cluster.conf': cluster, 'web.conf': web});
  expect(timeline(config).services[0]!.source).toBe(source);
  const {faults} = forecastService(config, config.services[0]!, new Set());
  const found = faults.filter(({fault}) => fault === 'daemon-crash' || fault === 'isolation');
  expect(found.map(({outcome}) => outcome).join(' ')).toBe(outcomes);
});
