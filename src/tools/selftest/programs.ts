/** Trials of the drivers' programs that need no configuration. Each uses the driver's parser. */

import type {IscsiShare} from '../../drivers/share/iscsi/type.ts';
import {membersCommand, parseMembers} from '../../drivers/disk/md/text.ts';
import {parseReport, reportCommand} from '../../drivers/disk/volume-group.ts';
import {parseHastList} from '../../drivers/disk/hast/hastctl-text.ts';
import {parseCarpLines} from '../../base/host/carp/ifconfig-text.ts';
import {servers} from '../../drivers/share/iscsi/servers.ts';
import {statusCommand} from '../../drivers/disk/zpool/look-pool.ts';
import {parsePoolDisks, poolDisksCommand} from '../../drivers/disk/zpool/pool-disks.ts';
import {parseStatus, saysAbsent} from '../../drivers/disk/zpool/pool-text.ts';
import type {SystemName} from '../../base/os/port.ts';
import {systemOf} from '../../base/os/system.ts';
import {treeCommand, treeReader} from '../../drivers/copy/zfs/rules/read-tree.ts';
import {ask, output, verdict, type Trial, type Verdict} from './trial.ts';

const namesMax = 8;
const pools = ['zpool', 'list', '-H', '-o', 'name'];

/** Tries the first names that a command lists. */
async function eachOf(
  list: readonly string[],
  isRead: (name: string) => Promise<boolean>,
): Promise<Verdict> {
  const lines = (await output(list)).split('\n').map((line) => line.trim());
  const names = lines.filter((line) => /^\w\S*$/.test(line)).slice(0, namesMax);
  if (names.length === 0) return ['not-tried', `${list[0]} lists nothing`];
  for (const name of names) {
    if (!(await isRead(name))) return verdict(false, `the answer about ${name} is not understood`);
  }
  return verdict(true, names.join(' '));
}

async function isTreeRead(dataset: string, modern = true): Promise<boolean> {
  const question = {dataset, recursive: false, modern};
  const {code, stdout} = await ask(treeCommand(question));
  if (code === 2 && modern) return isTreeRead(dataset, false);
  const reader = treeReader(question);
  reader.take(stdout);
  return reader.end().ok;
}

const zfs: readonly Trial[] = [
  {
    name: 'zpool',
    expected: 'the state of each pool, and the paths of its disks',
    attempt: () =>
      eachOf(
        pools,
        async (name) =>
          parseStatus(await output(statusCommand(name)), name) !== null &&
          parsePoolDisks(await output(poolDisksCommand(name))).length > 0,
      ),
  },
  {
    name: 'zpool, absent pool',
    expected: 'an exit code other than 0, and "no such pool"',
    async attempt() {
      const {code, stdout, stderr} = await ask(statusCommand('ha-has-no-pool-of-this-name'));
      return verdict(code !== 0 && saysAbsent(`${stdout}\n${stderr}`), `exit code ${code}`);
    },
  },
  {
    name: 'zfs',
    expected: 'a row for each dataset and snapshot, with its guid and time',
    attempt: () => eachOf(pools, (name) => isTreeRead(name)),
  },
];

const hast: Trial = {
  name: 'hastctl',
  expected: 'a block for each resource, with its role and dirty bytes',
  async attempt() {
    const {code, stdout} = await ask(['hastctl', 'list']);
    if (code === 71 || code === 72) return ['not-tried', 'hastd does not run'];
    const all = [...parseHastList(stdout).values()];
    const isRead = all.every(({role, dirtyBytes}) => role !== null && dirtyBytes !== null);
    const found = all.map(({name, role}) => `${name} ${role ?? 'without a role'}`).join(', ');
    return verdict(all.length > 0 && isRead, found || 'no resource');
  },
};

const carp: Trial = {
  name: 'ifconfig, CARP',
  expected: 'lines such as "carp: MASTER vhid 1 advbase 1 advskew 0"',
  async attempt() {
    const text = await output(['ifconfig', '-a']);
    const count = text.match(/^\s+carp:/gm)?.length ?? 0;
    if (count === 0) return ['not-tried', 'no interface has a CARP group'];
    const read = parseCarpLines(text).filter(({state}) => state !== null).length;
    return verdict(read === count, `${read} of ${count} groups are understood`);
  },
};

const nfs: Trial = {
  name: 'showmount',
  expected: 'the exports of mountd, each on a file system that mount calls "NFS exported"',
  async attempt() {
    const mountd = (await systemOf('freebsd')).storage.mountd!;
    const {code, stdout, stderr} = await ask(mountd.listCommand);
    if (code === 1 && stderr.includes('RPC: ')) return ['not-tried', 'mountd does not run'];
    const list = code === 0 ? mountd.parseExportList(stdout) : null;
    if (list === null) return verdict(false, 'the list is not understood');
    const mounts = await output(['mount']);
    if (mountd.isExportedByKernel(mounts, '/') === null)
      return verdict(false, 'mount does not list /');
    const odd = [...list.keys()].find((path) => mountd.isExportedByKernel(mounts, path) !== true);
    return verdict(odd === undefined, odd === undefined ? `${list.size} exports` : `not ${odd}`);
  },
};

const lvm: Trial = {
  name: 'vgs',
  expected: 'JSON with the tags of each volume group, and the number of its volumes',
  attempt: () =>
    eachOf(
      ['vgs', '--noheadings', '-o', 'vg_name'],
      async (name) => parseReport(await output(reportCommand(name)), name) !== null,
    ),
};

const md: Trial = {
  name: 'mdadm',
  expected: 'an ARRAY line with a UUID, and then its devices',
  async attempt() {
    const text = await output(membersCommand);
    if (text.trim() === '') return ['not-tried', 'no disk belongs to an array'];
    const members = parseMembers(text, /UUID=(\S+)/.exec(text)?.[1] ?? '');
    return verdict(members.length > 0, members.join(' ') || 'no devices');
  },
};

/** A share that no server has. A look reads no other field. */
const noShare = {iqn: 'iqn.2026-01.org.understudy:none', device: '', identity: {naa: '0'}};

const target = (server: 'ctld' | 'comstar', name: string): Trial => ({
  name,
  expected: 'the list of iSCSI targets and their disks',
  async attempt() {
    const look = async (argv: readonly string[], nothing?: RegExp): Promise<string> => {
      const {code, stdout, stderr} = await ask(argv);
      if (code === 0) return stdout;
      if (nothing?.test(`${stderr}${stdout}`) === true) return '';
      throw new Error(`${argv[0]} ended with ${code}`);
    };
    await servers[server].look({root: '', ask: look}, noShare as IscsiShare);
    return verdict(true, 'the list is understood');
  },
});

export const programTrials: Readonly<Record<SystemName, readonly Trial[]>> = {
  linux: [...zfs, lvm, md],
  freebsd: [...zfs, hast, carp, nfs, target('ctld', 'ctladm')],
  illumos: [...zfs, target('comstar', 'itadm, stmfadm')],
};
