/** What of a configuration says how clients reach a service. */

import {describe, expect, it} from 'vitest';
import type {TrackConfig} from '../../src/config/options/track.ts';
import {naming} from '../naming.ts';
import {accept, parse, twoLinks} from './support.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = '[app#1]\nscript = /bin/true\nstart = yes\n';
const ip = (device: string, more = ''): string =>
  `[ip#${device}]\nipname = 10.0.0.${device.length}\nipdev = ${device}\nnetmask = 24\n${more}`;

function trackOf(service: string, cluster = ''): TrackConfig | undefined {
  const [one] = accept({
    'cluster.conf': twoLinks.replace('[cluster]\n', `[cluster]\n${cluster}`),
    'web.conf': service,
  }).services;
  return one!.track;
}

describe('the clients of a service', () => {
  it('are looked after wherever it has an address, for two dead times', () => {
    expect(trackOf(head + ip('eth1') + app)).toEqual({
      devices: ['eth1'],
      usesPing: true,
      delayMs: 10_000,
    });
    expect(trackOf(head + ip('eth1') + app, 'dead = 20s\n')?.delayMs).toBe(40_000);
  });

  it('are unknown to a service without an address', () => {
    expect(trackOf(head + app)).toBeUndefined();
  });

  it('are known by the ping targets alone with track = ping, which needs some', () => {
    const files = {'cluster.conf': twoLinks, 'web.conf': `${head}track = ping\n${app}`};
    const {services} = accept({
      ...files,
      'cluster.conf': `${twoLinks}[ping]\ntargets = 10.0.0.7\n`,
    });
    expect(services[0]!.track).toEqual({devices: [], usesPing: true, delayMs: 10_000});
    expect(parse(files).findings).toContainEqual(
      expect.objectContaining({code: 'HA_CONF_PING_TARGETS', file: 'web.conf', line: 3}),
    );
  });

  it.each([
    ['is optional', ip('eth1', 'optional = yes\n')],
    ['may be on an interface without carrier', ip('eth1', 'check_carrier = no\n')],
    ['is disabled', ip('eth1', 'disable = yes\n')],
  ])('do not depend on an address that %s', (_title, section) => {
    expect(trackOf(head + section + app)).toBeUndefined();
  });

  it('need the interface of an agent of addresses, where it is named', () => {
    const agent = '[ocf#1]\ntype = ocf:heartbeat:IPaddr2\nip = 10.0.0.9\nnic = eth2:1\n';
    expect(trackOf(head + agent + app)?.devices).toEqual(['eth2']);
  });

  it('come by the interfaces that are written, each node by its own', () => {
    const written = `${head}track_interface = eth7\ntrack_interface@node1 = bond0 eth3\n`;
    expect(trackOf(written + ip('eth1') + app)?.devices).toEqual(['bond0', 'eth3']);
  });

  it('are left alone with track = no, and the gateway with track = interface', () => {
    const service = head + ip('eth1') + app;
    expect(trackOf(service, 'track = no\n')).toBeUndefined();
    expect(trackOf(service, 'track = interface\n')?.usesPing).toBe(false);
    expect(trackOf(`${head}track = yes\n${ip('eth1')}${app}`, 'track = no\n')).toBeDefined();
  });

  it('of a service of OpenHA are known by what is written alone', () => {
    const override = '[service#web]\ntrack_interface = eth1\ntrack_delay = 30s\n';
    const [service] = accept({
      'cluster.conf': twoLinks + override,
      'services': 'web /etc/init.d/web node1 node2 /bin/true\n',
    }).services;
    expect(service!.track).toEqual({devices: ['eth1'], usesPing: true, delayMs: 30_000});
  });

  it('are not found behind what is no interface', () => {
    const {findings} = parse({
      'cluster.conf': twoLinks,
      'web.conf': `${head}track_interface = eth0,eth1\n${app}`,
    });
    expect(findings).toContainEqual(
      expect.objectContaining({
        code: 'HA_CONF_BAD_VALUE',
        file: 'web.conf',
        line: 3,
        message: naming('"track_interface"', '"eth0,eth1"'),
      }),
    );
  });

  it('may be looked after otherwise on each node: the nodes agree all the same', () => {
    const digest = (cluster: string): string =>
      accept({
        'cluster.conf': twoLinks.replace('[cluster]\n', `[cluster]\n${cluster}`),
        'web.conf': head + ip('eth1') + app,
      }).digest;
    expect(digest('track = no\n')).toBe(digest('track_delay = 1m\n'));
  });
});

describe('the checks and the commands for the roles of a node', () => {
  const serviceOf = (text: string) =>
    accept({'cluster.conf': twoLinks, 'web.conf': text}).services[0]!;
  const track = '[track#1]\ncheck = pidof a\ncheck@node2 = pidof b\nfailures = 2\nrequired = yes\n';

  it('are read for this node, and are in no checksum', () => {
    const service = serviceOf(`${head}on_passive = /bin/true replica\n${app}${track}`);
    expect(service.trackChecks).toMatchObject([
      {id: 'track#1', check: ['pidof', 'a'], failures: 2, successes: 1, required: true},
    ]);
    const command = ['/bin/true', 'replica'];
    expect(service.on).toMatchObject({passive: command, fault: null});
    expect(service.triggers).toMatchObject([{action: 'stop', moment: 'post', command}]);
    expect(service.digest).toBe(serviceOf(head + app).digest);
  });

  it('refuse a section without a command', () => {
    const {findings} = parse({'cluster.conf': twoLinks, 'web.conf': `${head}${app}[track#1]\n`});
    expect(findings.map(({code}) => code)).toContain('HA_CONF_MISSING_KEY');
  });
});
