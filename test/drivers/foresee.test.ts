/** What `--dry-run` prints where the configuration alone does not tell the exact words. */

import {execFileSync} from 'node:child_process';
import {describe, expect, it} from 'vitest';
import {createRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {canEmulate} from './emulated-host.ts';
import {contextFor, makeFolder} from './scripts.ts';
import {acceptsWeakClass} from '../accepted-risk.ts';

const {driverFor} = createRegistry({node: nodeName('node1')});

async function foreseen(section: string, action: 'start' | 'stop'): Promise<readonly string[]> {
  const text = `[DEFAULT]\nnodes = node1 node2\nclass = none\n${section}${acceptsWeakClass}`;
  const [service] = accept({'cluster.conf': twoLinks, 'web.conf': text}).services;
  const [resource] = service!.resources;
  const context = contextFor(resource!);
  return driverFor(resource!).foresee!(resource!, action, context);
}

describe('a dry run names', () => {
  it('the epoch that a pool of ZFS gets', async () => {
    const lines = await foreseen('[zpool#1]\nname = tank\n', 'start');
    expect(lines).toContain('zfs set ha:epoch=web:7 tank');
  });

  it('the key that a disk is reserved with', async () => {
    const section = '[disk#1]\ntype = scsireserv\ndevs = /dev/sdx\n';
    const lines = await foreseen(section, 'start');
    expect(lines).toHaveLength(2);
    for (const line of lines) expect(line).toMatch(/0x[\da-f]{16}\b.* \/dev\/sdx$/);
  });

  it.skipIf(!canEmulate)('the loop devices that are over a file', async () => {
    const folder = await makeFolder();
    const image = await folder.file('image', 'x'.repeat(4_096));
    const device = execFileSync('losetup', ['--find', '--show', image], {encoding: 'utf8'}).trim();
    try {
      const section = `[loop#1]\nfile = ${image}\n`;
      expect(await foreseen(section, 'stop')).toEqual([`losetup -d ${device}`]);
    } finally {
      execFileSync('losetup', ['-d', device]);
      await folder.remove();
    }
  });

  it('the network that an address falls into, and says where there is none', async () => {
    const section = (device: string): string => `[ip#1]\nipname = 127.0.0.77\nipdev = ${device}\n`;
    const lines = await foreseen(section('lo'), 'start');
    expect(lines).toContain('ip addr add 127.0.0.77/8 brd + dev lo');
    expect(await foreseen(section('nothere0'), 'start')).toMatchSnapshot();
  });
});
