/** Trials of the reading side of the operating system. None opens a watchdog or resets. */

import {once} from 'node:events';
import {existsSync} from 'node:fs';
import {mkdtemp, readdir, rm} from 'node:fs/promises';
import {createServer, type AddressInfo} from 'node:net';
import {networkInterfaces, tmpdir} from 'node:os';
import {join} from 'node:path';
import {readMounts} from '../../drivers/fs/read-mounts.ts';
import {readBootId} from '../../base/host/boot-id.ts';
import {loadSocketCalls} from '../../base/os/libc-socket.ts';
import {holdObstacle} from '../../base/host/packet-filter.ts';
import {readProcesses} from '../../base/host/process-table.ts';
import {readInterfaces} from '../../drivers/kit/network/read-interfaces.ts';
import {ownPort} from '../../base/common/connection.ts';
import {system} from '../../base/os/system.ts';
import {verdict, type Trial} from './trial.ts';
import {findTracking} from '../../base/host/cgroup-place.ts';

async function inFolder<Value>(work: (folder: string) => Promise<Value>): Promise<Value> {
  const folder = await mkdtemp(join(tmpdir(), 'ha-report-'));
  try {
    return await work(folder);
  } finally {
    await rm(folder, {recursive: true, force: true});
  }
}

/** `part` is the field of the operating system that the trial reads. */
export const systemTrials: readonly (Trial & {readonly part?: string})[] = [
  {
    name: 'lock',
    part: 'machine',
    expected: 'of two locks on a temporary directory, only the first is granted',
    attempt: () =>
      inFolder(async (folder) => {
        const locks = [await system.machine.lock(folder), await system.machine.lock(folder)];
        for (const lock of locks) lock?.release();
        const found = locks.map((lock) => (lock === null ? 'refused' : 'granted')).join(', then ');
        return verdict(locks[0] !== null && locks[1] === null, found);
      }),
  },
  {
    name: 'processes',
    part: 'processes',
    expected: 'a table with this process',
    async attempt() {
      const all = (await readProcesses('HA_SERVICE')) ?? [];
      return verdict(
        all.some(({pid}) => pid === process.pid),
        `${all.length} processes`,
      );
    },
  },
  {
    name: 'boot id',
    part: 'machine',
    expected: 'the same id twice',
    async attempt() {
      const [first, second] = await inFolder(
        async (state) =>
          [await readBootId({state, isOwner: true}), await readBootId({state})] as const,
      );
      if (!first.ok) return verdict(false, first.error.message);
      return verdict(second.ok && first.value === second.value, first.value);
    },
  },
  {
    name: 'interfaces',
    part: 'network',
    expected: 'each interface that Node knows, with its carrier',
    async attempt() {
      const all = await readInterfaces();
      if (typeof all === 'string') return verdict(false, all);
      const names = new Set(all.map(({name}) => name.split(':')[0]));
      const lacking = Object.keys(networkInterfaces()).filter(
        (one) => !names.has(one.split(':')[0]),
      );
      if (lacking.length > 0) return verdict(false, `not listed: ${lacking.join(' ')}`);
      const words = all.map(
        ({name, hasCarrier}) => `${name} (carrier: ${hasCarrier ?? 'unknown'})`,
      );
      return verdict(true, words.join(', '));
    },
  },
  {
    name: 'announcements',
    part: 'network',
    expected: 'a socket that can send on any interface',
    async attempt() {
      const sender = await system.network.packets?.openSender();
      if (sender === undefined) return ['not-tried', 'only the kernel announces addresses here'];
      if (typeof sender !== 'string') return verdict(true, 'the socket is open');
      return process.getuid?.() === 0 ? verdict(false, sender) : ['not-tried', 'it needs root'];
    },
  },
  {
    name: 'pings over IPv6',
    part: 'network',
    expected: 'a raw socket',
    async attempt() {
      const socket = await system.network.openIcmp6();
      if (socket === null || typeof socket === 'string') {
        return ['not-tried', `the program ping is used${socket === null ? '' : `: ${socket}`}`];
      }
      socket.close();
      return verdict(true, 'the socket is open');
    },
  },
  {
    name: 'connections',
    part: 'network',
    expected: 'a list of listeners with one that this process has opened on the loopback address',
    async attempt() {
      const {connections} = system.network;
      if (connections === null) return ['not-tried', 'ha wakes no clients here'];
      const server = createServer().listen(0, '127.0.0.1');
      await once(server, 'listening');
      const {port} = server.address() as AddressInfo;
      const ports: number[] = [];
      const fault = await connections
        .listeners((one) => ports.push(Number.parseInt(ownPort(one), 16)) > 0)
        .finally(() => server.close());
      return verdict(ports.includes(port), fault ?? `${ports.length} listeners`);
    },
  },
  {
    name: 'mounts',
    part: 'storage',
    expected: 'a table with the root file system',
    async attempt() {
      const all = await readMounts();
      if (typeof all === 'string') return verdict(false, all);
      const hasRoot = all.some(({mountPoint}) => mountPoint === '/');
      return verdict(hasRoot, `${all.length} mounts`);
    },
  },
  {
    name: 'holding clients back',
    part: 'network',
    expected: 'the packet filter would accept the rules',
    async attempt() {
      if (system.network.holds === null) return ['not-tried', 'ha holds no clients back here'];
      if (process.geteuid?.() !== 0) return ['not-tried', 'only root may ask the packet filter'];
      const obstacle = await holdObstacle();
      return obstacle === null ? verdict(true, 'it would') : ['not-installed', obstacle];
    },
  },
  {
    name: 'pools of the kernel',
    part: 'zfs',
    expected: 'a directory that can be listed',
    async attempt() {
      const {poolStates} = system.zfs;
      if (poolStates === null) return ['not-tried', 'only zpool lists them here'];
      if (!existsSync(poolStates)) return ['not-tried', 'ZFS is not loaded'];
      return verdict(true, `${(await readdir(poolStates)).length} entries`);
    },
  },
  {
    name: 'running as a user',
    part: 'runningAs',
    expected: 'nothing',
    attempt: async () => ['not-tried', 'it can only be tried by starting an application'],
  },
  {
    name: 'rescan of array disks',
    part: 'arrayDisks',
    expected: 'nothing',
    attempt: async () => ['not-tried', 'a rescan changes the disks of this host'],
  },
  {
    name: 'watchdog',
    part: 'watchdog',
    expected: 'nothing',
    attempt: async () => ['not-tried', 'opening it could reset this machine'],
  },
  {
    name: 'cgroups',
    part: 'cgroups',
    expected: 'a cgroup that this user may write to',
    async attempt() {
      const found = findTracking();
      return found.way === 'marks' ? ['not-tried', found.detail] : verdict(true, found.way);
    },
  },
  {
    name: 'events',
    part: 'events',
    expected: 'nothing',
    attempt: async () => ['not-tried', 'only a change of a link or a disk causes one'],
  },
  {
    name: 'access lists',
    part: 'listedWriters',
    expected: 'nothing',
    attempt: async () => ['not-tried', 'Node cannot make a file that has one'],
  },
  {
    name: 'resource agents',
    part: 'ocfRoot',
    expected: 'a directory that can be listed',
    async attempt() {
      const folder = `${system.ocfRoot}/resource.d`;
      if (!existsSync(folder)) return ['not-tried', `there is no ${folder}`];
      return verdict(true, `${(await readdir(folder)).length} providers`);
    },
  },
  {
    name: 'koffi',
    expected: 'it loads, and finds the socket calls of the C library',
    attempt: async () =>
      (await loadSocketCalls().catch(() => null)) === null
        ? ['not-installed', 'koffi does not load']
        : verdict(true, 'it loads'),
  },
];
