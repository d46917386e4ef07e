/** The service of docs/replicated-disks.md, as it stands there, on HAST and on DRBD. */

import {expect, test} from 'vitest';
import {accept} from '../config/support.ts';
import {blocksOf, sectionOf} from './pages.ts';

test('the page has one service whose disks alone differ', () => {
  const section = sectionOf('docs/replicated-disks.md', 'Disks that you set up yourself');
  const [onHast = '', disks = ''] = blocksOf(section);
  const onDrbd = onHast.replace(/\[disk#0\][\s\S]*?(?=\[app#0\])/, disks).replace('em0', 'eth0');
  const cluster = '[cluster]\nname = test\nnodes = node1 node2\n[hb#1]\ntype = multicast\n';
  const typesOf = (text: string): readonly string[] => {
    const {services} = accept({'cluster.conf': `${cluster}iface = eth0\n`, 'web.conf': text});
    return services[0]!.resources.map(({type}) => type);
  };
  expect(typesOf(onHast)).toEqual(['ip', 'disk.hast', 'disk.zpool', 'app']);
  expect(typesOf(onDrbd)).toEqual(['ip', 'disk.drbd', 'disk.zpool', 'app']);
});
