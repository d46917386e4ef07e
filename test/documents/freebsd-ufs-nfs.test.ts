/** The pair of the recipe for HAST and CARP, with UFS instead of a pool, and an NFS share. */

import {expect} from 'vitest';
import {pageBlocks} from '../recipes/kit/blocks.ts';
import {Client, type Traffic} from '../recipes/kit/client.ts';
import {freebsdTest, setUpRecipe} from '../recipes/kit/freebsd.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {untilReady} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';

const resources = `[fs#1]
type = ufs
dev = /dev/hast/disk1
mnt = /srv/files

[share#1]
path = /srv/files
opts = 10.50.0.0/24(rw,no_root_squash)

[rc#1]
service = nfsd
`;

const withUfs = (text: string): string =>
  text
    .replace(/^zpool create [^]*^zpool export .*/m, 'newfs -j /dev/hast/disk1')
    .replace(/^\[disk#2\][^]*?(?=^END$)/m, resources);

function ask(words: string): readonly string[] {
  const script = `exec 3<>/dev/tcp/10.50.0.100/2049; echo /srv/files/numbers${words} >&3
    read -r said <&3; [ "$said" = ok ]; cat <&3`;
  return ['timeout', '20', 'bash', '--norc', '-ec', script];
}

const traffic: Traffic = {write: (number) => ask(` ${number}`), read: ask('')};

const logOf = ({node}: Machine, file: string): string =>
  node.logs().find(({name}) => name === file)?.text ?? '';

/** What the kernel and mountd of a machine say about the folder. */
const exportsOf = (machine: Machine): Promise<string> =>
  machine.type('(mount; showmount -e) | grep /srv/files || true');

freebsdTest('UFS and its NFS share survive a switch and a crash', {}, async (machines, cluster) => {
  const manual = pageBlocks('docs/reference/types/share.nfs.md');
  await typeBlocks(machines, manual);
  const {active, standby} = await setUpRecipe(machines, withUfs);
  expect(await exportsOf(active)).toMatch(/\(ufs, NFS exported.*\n\/srv\/files +10\.50\.0\.0/);
  expect(await exportsOf(standby)).toBe('');

  const report = JSON.parse(await active.type('ha report --platform --json || true')) as {
    trials: {name: string; result: string}[];
  };
  const results = Object.fromEntries(report.trials.map(({name, result}) => [name, result]));
  for (const name of ['showmount', 'cache fs#1', 'cache share#1']) {
    expect(results[name], name).toBe('as-expected');
  }

  // A mountd with the default flags would never see our lines.
  await standby.type('sysrc mountd_flags="-r -S"; service mountd restart');
  expect(await standby.type('ha check 2>&1 || true')).toContain('HA_CONF_MOUNTD');
  await typeBlocks([standby], manual);
  expect(await standby.type('ha check 2>&1')).not.toContain('HA_CONF_MOUNTD');
  await untilReady(machines, 'cache');

  const client = await Client.plug(cluster, traffic);
  await client.start();
  await client.served();

  // Somebody has left a shell in the folder.
  await active.type('cd /srv/files; setsid sleep 900 >/dev/null 2>&1 </dev/null &');
  await active.type('ha switch cache');
  expect((await untilReady(machines, 'cache')).name).toBe(standby.name);
  await client.served();
  expect(await exportsOf(active)).toBe('');
  expect(logOf(standby, 'ufs.log')).toContain('CLEAN; SKIPPING CHECKS');
  expect(logOf(active, 'ufs.log')).not.toContain('files checked');

  await standby.powerOff();
  await client.served();
  expect(logOf(active, 'ufs.log')).toContain('files checked');
  await standby.powerOn();
  expect((await untilReady(machines, 'cache')).name).toBe(active.name);
  expect(await exportsOf(standby)).toBe('');

  expect(await client.lost()).toEqual([]);
  expect(machines.map((one) => logOf(one, 'nfs-errors.log'))).toEqual(['', '']);
});
