import {expect, test} from 'vitest';
import {daemonView} from '../../../src/daemon/requests/daemon-view.ts';
import {configOf, defaultShape} from '../../../src/tools/sim/shape.ts';
import {healthy, takeoverWaiting} from '../../status/views.ts';

test('the alarms of another node are shown only while it is heard', () => {
  const alarm = {code: 'IMPAIRED', severity: 'warning', text: '', remedies: [], ageMs: 0} as const;
  const shell = {
    identity: {version: '0.3.0', pid: 1, startedAt: '', configDirectory: '/etc/ha'},
    config: configOf(defaultShape),
    wallMs: 0,
    loopLag: {p99Ms: 1, maxMs: 2},
    drops: {},
    mediaPids: {},
    resources: {},
    tasks: [],
    copies: [],
    faultCount: 0,
    differences: {},
    news: {alarms: [{...alarm, node: 'node2'}], work: []},
  };
  expect(daemonView(healthy(), shell).alarms).toEqual(shell.news.alarms);
  expect(daemonView(takeoverWaiting(), shell).alarms).toEqual([]);
});
