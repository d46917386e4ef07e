/** The key `mode` of OpenSVC 1.x. */

import {describe, expect, it} from 'vitest';
import {parse, twoLinks} from '../support.ts';
import {accepted, readService} from './read.ts';

const head = (lines: string): string => `[default]\nnodes = node1 node2\n${lines}\n`;
const address = '[ip#1]\nipdev = br0\nipname = 192.0.2.7\n';

describe('mode = lxc', () => {
  it('starts the container of vm_name after the file systems, with a warning', () => {
    const mount = '[fs#1]\ntype = ext4\ndev = /dev/vg/mail\nmnt = /srv/mail\n';
    const {service, codes} = readService(`${head('mode = lxc\nvm_name = mail1')}${mount}`);
    expect(service?.resources).toMatchObject([
      {rid: 'fs#1', encap: false},
      {rid: 'container#0', type: 'container.lxc', name: 'mail1'},
    ]);
    expect(codes).toEqual(['3 HA_CONF_VALUE_REPLACED']);
  });

  it('gives the container the name of the service where vm_name does not apply', () => {
    const {resources} = accepted(head('mode = lxc\nvm_name@node2 = other'));
    expect(resources).toMatchObject([{name: 'web'}]);
  });

  it.each(['', 'tags = blue\n', 'tags@node1 = blue\n', 'tags@node2 = blue\n'])(
    'never puts an address on the host, and keeps its triggers: %j',
    (tags) => {
      const {service, codes} = readService(
        `${head('mode = lxc')}${address}post_start = /a\n${tags}`,
      );
      const ip = service?.resources.find(({rid}) => rid === 'ip#1');
      expect(ip).toMatchObject({neutral: true, triggers: [{command: ['/a']}]});
      expect(ip?.tags).toContain('noaction');
      expect(codes).toContain('4 HA_CONF_VALUE_REPLACED');
    },
  );

  it.each([
    ['an application', {'web.conf': `${head('mode = lxc')}[app#1]\nstart = /a\n`}],
    ['a launcher', {'web.conf': head('mode = lxc'), 'web.d/S10mail': ''}],
  ])('is refused with %s, which would run on the host', (_, texts) => {
    const {config, findings} = parse({'cluster.conf': twoLinks, ...texts});
    expect(config).toBeNull();
    expect(findings).toContainEqual(
      expect.objectContaining({line: 3, code: 'HA_CONF_RESOURCE_UNSUPPORTED'}),
    );
  });

  it('changes nothing in a file with a container, as in version 0.1', () => {
    const {resources} = accepted(`${head('mode = lxc')}${address}[container#1]\ntype = lxc\n`);
    expect(resources).toMatchObject([{rid: 'ip#1', tags: []}, {rid: 'container#1'}]);
  });
});

it('refuses the mode of a virtual machine, and says what to write instead', () => {
  const {service, findings} = readService(`${head('mode = kvm')}${address}`);
  expect(service).toBeNull();
  expect(findings.map(({hint}) => hint).join()).toContain('start = virsh start NAME');
});
