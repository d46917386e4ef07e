/** A directory exported and mounted by the kernel's own NFS, through our drivers. */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, expect, test} from 'vitest';
import type {Answer} from '../cluster/kit/drive.ts';
import {DrivenMachine} from './harness/driven.ts';
import {prepareImage} from './harness/image.ts';

let folder: string;
let machine: DrivenMachine;

/** Version 4 alone, so that no rpcbind is needed; a file system in memory can be exported. */
const setup = [
  'modprobe -a nfsd nfs nfsv4',
  'mount -t nfsd nfsd /proc/fs/nfsd',
  'mkdir -p /run/data /run/mnt /var/lib/nfs/v4recovery',
  'mount -t tmpfs data /run/data',
  'rpc.nfsd -N 3 -V 4 2',
  'rpc.mountd -N 2 -N 3',
];

const conf = `[share#1]
path = /run/data
opts = 127.0.0.1(rw,fsid=0,insecure,no_root_squash,no_subtree_check)
[fs#1]
type = nfs4
dev = 127.0.0.1:/
mnt = /run/mnt
mnt_opt = soft,timeo=10,retrans=1
stat_timeout = 2s
`;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const options = {name: 'node1', folder, disks: 0, setup};
  machine = await DrivenMachine.boot(await prepareImage(), options);
});
afterAll(async () => {
  await machine.kill();
  await rm(folder, {recursive: true, force: true});
});

const words = (answers: readonly Answer[]): readonly string[] =>
  answers.map(({kind, state, detail}) => {
    const word = kind ?? state ?? '';
    return ['done', 'up', 'down'].includes(word) ? word : `${word}: ${detail}`;
  });

const plan = `${process.execPath} ${fileURLToPath(new URL('guest/plan.ts', import.meta.url))}`;
/** The pause keeps the address up without its export, for long enough that the client tries. */
const served = [
  '[ip#1]',
  'ipname = 10.77.0.100',
  'ipdev = near',
  '[share#1]',
  'path = /run/data',
  'opts = 10.77.0.9(rw,sync,fsid=0,no_root_squash,no_subtree_check)',
  'post_stop = /bin/sleep 3',
];
const cable = [
  'modprobe -a veth nf_tables',
  'echo 10.77.0.9 client >>/etc/hosts',
  'ip netns add client',
  'ip link add near type veth peer name far netns client',
  'ip addr add 10.77.0.1/24 dev near',
  'ip link set near up',
  'ip -n client addr add 10.77.0.9/24 dev far',
  'ip -n client link set far up',
  'ip -n client link set lo up',
];
const writer =
  '(until [ -e /run/end ]; do echo x >>/run/mnt/numbers && echo good; sleep 0.1; done; ' +
  'touch /run/ended) >/run/client.log 2>&1 </dev/null &';

test('a client with a hard mount gets no error while its service stops and starts', async () => {
  const oneMoreWrite = 'n=$(wc -l </run/client.log); until [ $(wc -l </run/client.log) -gt $n ]';
  await machine.sh(cable.join(' && '));
  await machine.sh(`printf '%s\\n' '${served.join("' '")}' >/run/served.conf`);
  await machine.sh(`${plan} /run/served.conf start`);
  const mount = 'mount -t nfs4 -o hard,timeo=20 10.77.0.100:/ /run/mnt';
  await machine.sh(`nsenter --net=/run/netns/client ${mount} && touch /run/client.log`);
  await machine.sh(writer);
  await machine.sh(`${oneMoreWrite}; do sleep 0.2; done`);

  await machine.sh(`${plan} /run/served.conf stop start`);
  await machine.sh(`${oneMoreWrite}; do sleep 0.2; done`);
  await machine.sh('touch /run/end; until [ -e /run/ended ]; do sleep 0.2; done');
  const [said, stored] = [
    await machine.sh('cat /run/client.log'),
    await machine.sh('cat /run/data/numbers'),
  ];
  await machine.sh(`umount /run/mnt && ${plan} /run/served.conf stop`);
  expect(said.split('\n')).toEqual(stored.split('\n').map(() => 'good'));
});

test('an export is mounted, is unknown while its server is away, and goes', async () => {
  const up = ['start share#1', 'probe share#1', 'start fs#1', 'probe fs#1'];
  const there = await machine.drive(conf, {}, 'probe share#1', 'probe fs#1', ...up);
  expect(words(there)).toEqual(['down', 'down', 'done', 'up', 'done', 'up']);
  await machine.sh('echo kept >/run/mnt/file && grep -q kept /run/data/file');

  await machine.sh('rpc.nfsd 0');
  const [away] = await machine.drive(conf, {}, 'probe fs#1');
  expect(away?.state).toBe('unknown');
  await machine.sh('rpc.nfsd -N 3 -V 4 2');

  const down = ['stop fs#1', 'probe fs#1', 'stop share#1', 'probe share#1'];
  expect(words(await machine.drive(conf, {}, ...down))).toEqual(['done', 'down', 'done', 'down']);
});
