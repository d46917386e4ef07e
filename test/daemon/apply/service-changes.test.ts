/** What `ha apply` says about a section that is added to a running service. */

import {expect, test} from 'vitest';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import {serviceChanges} from '../../../src/daemon/apply/service-changes.ts';
import {accept, twoLinks} from '../../config/support.ts';

const web = '[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/true\n';
const configWith = (more: string) => accept({'cluster.conf': twoLinks, 'web.conf': web + more});

test.each([
  ['[ip#1]\nipname = 192.0.2.7\nipdev = eth0\n', true],
  ['[ip#1]\nipname = 192.0.2.7\nipdev = eth0\ndisable = yes\n', false],
  ['[task#1]\ncommand = /bin/true\n', false],
])('a repair is announced only for what a check can miss (%#)', (section, isAnnounced) => {
  const ports = {
    config: () => configWith(''),
    running: () => new Map([[serviceName('web'), nodeName('node1')]]),
    frozen: () => new Set<never>(),
  };
  const changes = serviceChanges(ports, configWith(section), ['web.conf']);
  expect(changes.map(({change, text}) => [change, text.includes('repair')])).toEqual([
    ['needs-restart', isAnnounced],
  ]);
});
