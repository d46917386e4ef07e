/** What `ha apply` says about the sections of a running service. */

import {expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {serviceChanges} from '../../../src/daemon/apply/service-changes.ts';
import {naming} from '../../naming.ts';
import {accept, twoLinks} from '../../config/support.ts';

const app = '[app#1]\nstart = /opt/web start\nstop = /opt/web stop\n';
const ip = (last: number): string => `[ip#1]\nipname = 192.0.2.${last}\nipdev = eth0\n`;
const fs = '[fs#1]\ntype = ext4\ndev = /dev/sdq\nmnt = /srv/q\n';
const head = '[DEFAULT]\nnodes = node1 node2\nmonitor = 5s\n';
const configOf = (web: string, batch = '') =>
  accept({'cluster.conf': twoLinks, 'web.conf': head + web, 'batch.conf': head + ip(9) + batch});

const onNode1 =
  (...running: readonly string[]) =>
  (service: string) =>
    running.includes(service) ? nodeName('node1') : undefined;

const portsOf = (before: string) => ({
  config: () => configOf(before),
  nodeOf: onNode1('web'),
  frozen: () => new Set<never>(),
});

function said(before: string, web: string, batch?: string): string {
  const changes = serviceChanges(portsOf(before), configOf(web, batch), ['web.conf']);
  const own = changes.find(({service}) => service === 'web')!;
  expect(own.change).toBe('needs-restart');
  return own.text;
}

test.each([
  [ip(7), true],
  [`${ip(7)}disable = yes\n`, false],
  ['[task#1]\ncommand = /bin/true\n', false],
])('a start is announced only for what a check can miss (%#)', (section, isAnnounced) => {
  expect(said(app, app + section).includes('be started on node1')).toBe(isAnnounced);
});

test.each(['check_failures = 3', 'on_fail = move', 'check_url = tcp://127.0.0.1:80'])(
  'no restart is asked for %s',
  (line) => {
    const changes = serviceChanges(portsOf(app), configOf(`${app}${line}\n`), ['web.conf']);
    expect(changes).toMatchObject([{service: 'web', change: 'changed'}]);
  },
);

test('after a swap of storage, both services must stop before either starts', () => {
  const other = fs.replace('sdq', 'sdr').replace('/srv/q', '/srv/r');
  const ports = {
    ...portsOf(''),
    config: () => configOf(fs + app, other),
    nodeOf: onNode1('web', 'batch'),
  };
  const changes = serviceChanges(ports, configOf(other + app, fs), ['web.conf', 'batch.conf']);
  const steps = ['ha stop batch', 'ha stop web', 'ha start batch', 'ha start web'];
  expect(changes.map(({text}) => text.match(/ha \w+ \w+/g))).toEqual([steps, steps]);
});

test('it says what keeps running, and what ends it', () => {
  const [restart, stop] = ['ha restart web --rid ip#1', 'ha stop web --rid app#1'];
  expect(said(app + ip(1), app + ip(2))).toEqual(naming('ip#1', 'started', 'node1', restart));
  expect(said(app + ip(1), ip(1))).toEqual(naming('app#1: removed', 'running', stop));
  expect(said(ip(1) + app, `${ip(1) + app}disable = yes\n`)).toEqual(
    naming('app#1: disabled', stop),
  );
});

test('it says which service waits for one that is removed while it runs', () => {
  const after = accept({'cluster.conf': twoLinks, 'batch.conf': head + ip(9) + app});
  const changes = serviceChanges(portsOf(app + ip(1)), after, ['web.conf']);
  expect(changes[0]).toMatchObject({change: 'removed', text: naming('batch', 'ha stop web')});
});

test('it says what is stopped for another service, and what that must wait for', () => {
  expect(said(app + ip(1), ip(1), app)).toEqual(naming('batch', 'stopped', 'node1'));
  expect(said(app + fs, app, fs)).toEqual(naming('fs#1', 'running', 'batch cannot'));
});
