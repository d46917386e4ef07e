import {existsSync} from 'node:fs';
import {expect, it} from 'vitest';
import {must} from '../cluster/harness/command.ts';
import {hiding, lackedPrograms, packagesOf} from './kit/bare.ts';
import {blocksIn} from './kit/blocks.ts';

const canRun = process.getuid?.() === 0 && existsSync('/usr/bin/ipmitool');
const blocks = blocksIn(
  '```sh both\napt install postgresql\n```\n```sh node1\napt install ipmitool\n```\n',
);
const look = 'for one in sed psql ipmitool gcc; do ! command -v $one >/dev/null || echo $one; done';

it.skipIf(!canRun).each([
  ['node1', ['sed', 'psql', 'ipmitool']],
  ['node2', ['sed', 'psql']],
])('a bare %s has the base system and what its page installs', async (machine, programs) => {
  const hide = hiding(await lackedPrograms(packagesOf(blocks, machine)));
  const input = ['mount -t tmpfs none /run', ...hide, 'PATH=/usr/sbin:/usr/bin', look].join('\n');
  const found = await must(['unshare', '--mount', 'sh', '-e'], {input});
  expect(found.trim().split('\n')).toEqual(programs);
});
