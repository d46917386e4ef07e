/** The lines of `udevadm monitor`, asked of Debian's own (252) while a loop device gets a file. */

import {spawn} from 'node:child_process';
import {existsSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {expect, it, onTestFinished} from 'vitest';
import {hintOfUdev} from '../../src/base/os/linux/events.ts';
import {makeFolder} from '../drivers/scripts.ts';
import {canMount, inNamespace} from './in-namespace.ts';

const can = canMount && existsSync('/usr/bin/udevadm') && existsSync('/dev/loop-control');

it.skipIf(!can)('udevadm monitor prints each event of a disk in one line, at once', async () => {
  const folder = await makeFolder();
  onTestFinished(() => folder.remove());
  const words = ['monitor', '--kernel', '--subsystem-match=block/disk'];
  const monitor = spawn('udevadm', words, {stdio: ['ignore', 'pipe', 'ignore']});
  onTestFinished(() => void monitor.kill('SIGKILL'));
  const attach = 'truncate -s 1M disk; losetup -d $(losetup --find --show disk)';
  let changed = '';
  let attached: Promise<unknown> = Promise.resolve();
  for await (const line of createInterface({input: monitor.stdout})) {
    if (line.startsWith('KERNEL - ')) attached = inNamespace(folder.path, attach);
    if (/ change .*\/loop\d+ \(block\)$/.test(line)) changed = line;
    if (changed !== '') break;
  }
  await attached;
  const [, name = ''] = /(loop\d+) \(block\)$/.exec(changed) ?? [];
  expect(hintOfUdev(changed)).toBeNull();
  expect(hintOfUdev(changed.replace('change', 'remove'))?.words).toEqual(['remove', name]);
});
