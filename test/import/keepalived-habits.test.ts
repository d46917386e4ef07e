/** What users of keepalived rely on means the same after the import, or the import says so. */

import {describe, expect, it} from 'vitest';
import {readKeepalived} from '../../src/tools/import/io/read-keepalived.ts';
import {naming} from '../naming.ts';
import {accepted, folderOf, imported, notesOf, textsOf} from './kit.ts';

const address = 'virtual_ipaddress {\n192.0.2.10/24\n}';
const instance = (inside: string, name = 'web'): string =>
  `vrrp_instance ${name} {\ninterface eth0\n${inside}\n}\n`;

async function read(text: string) {
  const around = {nodes: ['node1', 'node2']};
  const result = await imported(readKeepalived, {'keepalived.conf': text}, around);
  const cluster = accepted(result);
  const lost = notesOf(result, 'missing');
  return {cluster, service: cluster.services[0]!, lost, texts: textsOf(result)};
}

describe('notify scripts', () => {
  it('run in the same roles, and the general one is told the role', async () => {
    const lines = ['master', 'backup', 'fault'].map((role) => `notify_${role} "/bin/true ${role}"`);
    const {service} = await read(instance(`${address}\n${lines.join('\n')}`));
    expect(service.on).toMatchObject({
      passive: ['/bin/true', 'backup'],
      fault: ['/bin/true', 'fault'],
      shutdown: null,
    });
    const general = await read(instance(`${address}\npriority 120\nnotify /bin/true`));
    expect(general.service.on?.shutdown).toEqual(['/bin/true', 'INSTANCE', 'web', 'STOP', '120']);
  });

  it('count only once for each keyword', async () => {
    const twice = 'notify_master "/bin/true first"\nnotify_master "/bin/true second"';
    const {service, lost} = await read(instance(`${twice}\n${address}`));
    expect(service.triggers).toMatchObject([{command: ['/bin/true', 'first']}]);
    expect(lost).toEqual(naming('keepalived.conf:4: notify_master'));
  });

  it.each([
    ['root', '', '/bin/true'],
    ['nobody', '', 'runuser -u nobody -- /bin/true'],
    ['nobody', 'root', '/bin/true'],
    ['root', 'nobody nogroup', 'runuser -u nobody -g nogroup -- /bin/true'],
  ])('keep their user: script_user %s, and "%s"', async (usual, own, command) => {
    const globals = `global_defs {\nscript_user ${usual}\n}\n`;
    const {service, lost} = await read(globals + instance(`notify_fault /bin/true ${own}`));
    expect([service.on?.fault?.join(' '), lost]).toEqual([command, '']);
  });

  it('name an argument that keepalived takes for a user', async () => {
    const {lost} = await read(instance('notify_master /bin/true no-such-user'));
    expect(lost).toEqual(naming('keepalived.conf:3', 'no-such-user'));
  });

  it('need no address', async () => {
    const {service} = await read(instance('notify_master /bin/true'));
    expect(service.resources.map(({type}) => type)).toEqual(['fs.flag']);
    expect([service.orchestrate, service.track?.devices]).toEqual(['ha', ['eth0']]);
  });
});

describe('a check', () => {
  const script = (inside: string): string => `vrrp_script up {\n${inside}\n}\n`;
  const tracking = (words = '', more = ''): string =>
    instance(`${address}\n${more}\ntrack_script {\nup ${words}\n}`);
  const weighed = script('script /bin/true\nweight -10');

  it.each([
    ['', false],
    ['weight 0', true],
    ['weight 5', false],
  ])('with a weight is required only if "%s" takes that away', async (words, required) => {
    const {service} = await read(weighed + tracking(words));
    expect(service.trackChecks).toMatchObject([{required}]);
  });

  it('is turned round by reverse', async () => {
    const text = script('script /bin/true\nfall 3') + tracking('weight 0 reverse');
    expect((await read(text)).service.trackChecks).toMatchObject([
      {check: ['/bin/sh', '-c', '! /bin/true'], failures: 1, successes: 3},
    ]);
  });

  it.each([
    ['in a group', `vrrp_sync_group all {\ngroup { web }\n}\n${weighed}${tracking()}`],
    ['at priority 255', weighed + tracking('', 'priority 255')],
    ['after its instance', tracking() + weighed],
  ])('does not begin to count where keepalived ignored it: %s', async (_title, text) => {
    const {service, lost, texts} = await read(text);
    expect(service.trackChecks).toBeUndefined();
    expect(lost + Object.values(texts).join('')).toMatch(/up: not imported|# \[track#1\]/);
  });

  it.each([
    ['systemctl stop keepalived', true],
    ['pidof a || killall keepalived', true],
    ['/etc/init.d/keepalived stop', true],
    ['kill $(cat /run/keepalived.pid)', true],
    ['# systemctl stop keepalived', false],
    ['echo "stop keepalived" >>/var/log/keepalived.log', false],
    ['test -e /etc/keepalived/stop', false],
  ])('is named with its line if it stops keepalived: %s', async (line, stops) => {
    const path = `${folderOf({'probe.sh': `#!/bin/sh\n${line}\n`})}/probe.sh`;
    const {lost} = await read(script(`script ${path}`) + tracking());
    expect(lost).toEqual(stops ? naming(`${path} (line 2)`, '"exit 1"') : '');
  });

  it('of a real server is named too, also in a script that it calls', async () => {
    const inner = `${folderOf({'end.sh': 'pkill keepalived\n'})}/end.sh`;
    const outer = `${folderOf({down: `#!/bin/sh\n${inner}\n`})}/down`;
    const real = `real_server 10.0.0.1 80 {\nnotify_down ${outer}\n}`;
    const server = `virtual_server 192.0.2.10 80 {\n${real}\n}`;
    expect((await read(instance(address) + server)).lost).toContain(`${inner} (line 1)`);
  });

  it('runs in the shell if its file does not name one', async () => {
    const path = `${folderOf({probe: 'pidof a\n'})}/probe`;
    const {service} = await read(script(`script ${path}`) + tracking());
    expect(service.trackChecks).toMatchObject([{check: ['/bin/sh', path]}]);
  });

  it.each([
    ['process a\nquorum 2', ['/bin/sh', '-c', 'n=$(pgrep -c -x a); test $n -ge 2']],
    ['process /bin/a b.c', ['pgrep', '-f', '^/bin/a b\\.c$']],
    ['process a b\nparam_match initial', ['pgrep', '-f', '^a b( |$)']],
  ])('of a process keeps what it asks for: %s', async (inside, check) => {
    const text = `vrrp_track_process p {\n${inside}\n}\n${instance('track_process { p }')}`;
    expect((await read(text)).service.trackChecks).toMatchObject([{check}]);
  });
});

it.each([
  ['priority 150', {delayMs: 0}],
  ['priority 150\npreempt_delay 30', {delayMs: 30_000}],
  ['priority 150\nnopreempt', undefined],
  ['state MASTER\npriority 150\nnopreempt\npreempt_delay 30', {delayMs: 0}],
  ['@node1 priority 100\n@node2 priority 100', undefined],
  ['@node1 priority 100\n@node2 priority 150\n@node1 nopreempt', {delayMs: 0}],
  ['@node1 priority 100\n@node2 priority 150\n@node2 nopreempt', undefined],
])('fails back where keepalived did: %j', async (lines, failback) => {
  expect((await read(instance(`${lines}\n${address}`))).service.failback).toEqual(failback);
});

it('announces the addresses as often as keepalived did', async () => {
  const {texts} = await read(`global_defs { vrrp_garp_master_refresh 5 }\n${instance(address)}`);
  expect(texts['cluster.conf']).toContain('announce_interval = 5s\n');
});

it('names a failover that becomes slower, and an address that is no longer preferred', async () => {
  const six = 'virtual_ipaddress {\n2001:db8::1/64 preferred_lft forever\n}';
  const text = instance(`advert_int 0.5\n${address}`) + instance(`advert_int 10\n${six}`, 'slow');
  const result = await imported(
    readKeepalived,
    {'keepalived.conf': text},
    {nodes: ['node1', 'node2']},
  );
  expect(notesOf(result, 'changed')).toEqual(naming('40s', '2s', '2001:db8::1'));
});
