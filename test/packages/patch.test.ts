/**
 * `ha patch` upgrades the package and reboots two machines with a real systemd, while a client
 * outside of both writes all the time.
 */

import {execFileSync, spawn} from 'node:child_process';
import {mkdtemp, readFile, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {debianBase} from './base.ts';
import {buildPackages, fileOf, versionOf} from './build.ts';
import {startPair, until, type Machine, type Pair} from './machines.ts';
import {clusterConf} from './service.ts';

const address = '192.0.2.100';

/** It confirms a number when it has written it. A second one at the same time would say so. */
const store = `#!/usr/bin/perl
use IO::Socket::INET; use Fcntl ':flock';
open my $data, '>>', '/shared/data' or die;
flock $data, LOCK_EX | LOCK_NB or syswrite $data, "twice\\n";
my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 50, ReuseAddr => 1) or die;
while (1) {
  my $client = $server->accept or next;
  my $line = <$client> // next;
  syswrite $data, $line and print $client $line;
}
`;

const storeConf = `[DEFAULT]
nodes = node1 node2
class = address
[ip#1]
ipname = ${address}
ipdev = eth0
netmask = 25
[app#1]
type = simple
start = /usr/local/bin/store
`;

const writer = `let number = 0;
(function next() {
  const socket = require('node:net').connect(8080, '${address}');
  socket.setTimeout(1000, () => socket.destroy()).on('error', () => {});
  socket.on('data', (line) => process.stdout.write(line)).on('close', () => setTimeout(next, 50));
  socket.write(++number + '\\n');
})();`;

let folder: string;
let pair: Pair;

const write = (path: string, text: string): string => `cat >${path} <<'END'\n${text}END\n`;
const bootId = (machine: Machine) => machine.run('cat /proc/sys/kernel/random/boot_id');
const sharedLines = async (name: string): Promise<readonly string[]> =>
  (await readFile(join(pair.shared, name), 'utf8')).trim().split('\n');

async function healthy(machine: Machine): Promise<void> {
  await until('the cluster is healthy', async () => {
    const {text} = await machine.type('ha status');
    return text.startsWith('cluster ha: OK') && text.includes('STARTED');
  });
}

/**
 * Waits until the patch has got so far. It must not stop on the way. Ask a machine that does not
 * reboot meanwhile: a program that has entered it from outside would hold its shutdown up.
 */
async function untilPatched(machine: Machine, node: string): Promise<void> {
  await until(`${node} is patched`, async () => {
    const {text} = await machine.type('ha patch --json');
    const {state, done} = JSON.parse(text) as {state: string; done?: readonly string[]};
    expect(state, text).not.toBe('stopped');
    return done?.includes(node) === true;
  });
}

/** The client writes from before `work` until after it. Returns what was confirmed. */
async function whileWritten(work: () => Promise<void>): Promise<readonly string[]> {
  const argv = ['netns', 'exec', pair.net, process.execPath, '-e', writer];
  const client = spawn('ip', argv, {stdio: ['ignore', 'pipe', 'inherit']});
  let confirmed = '';
  client.stdout.setEncoding('utf8').on('data', (text: string) => (confirmed += text));
  const oneMore = async (): Promise<void> => {
    const {length} = confirmed;
    await until('a write is confirmed', async () => confirmed.length > length);
  };
  try {
    await oneMore();
    await work();
    await oneMore();
  } finally {
    client.kill();
  }
  return confirmed.trim().split('\n');
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-packages-'));
  await buildPackages(folder);
  pair = await startPair({base: await debianBase(), packages: folder});
  const {node1, node2, net} = pair;
  execFileSync('ip', ['-n', net, 'addr', 'add', '192.0.2.50/25', 'dev', 'br0']);
  for (const machine of [node1, node2]) {
    await machine.run(`apt-get install -y /packages/${fileOf('first')}`);
    await machine.run(`${write('/usr/local/bin/store', store)}chmod 755 /usr/local/bin/store`);
  }
  await node1.run('ha init --nodes node1,node2 && cp -p /etc/ha/secret.key /shared/');
  await node2.run('cp -p /shared/secret.key /etc/ha/');
  for (const machine of [node1, node2]) {
    await machine.run(write('/etc/ha/cluster.conf', clusterConf));
    await machine.run(`${write('/etc/ha/store.conf', storeConf)}systemctl start ha`);
  }
  await healthy(node1);
  await node1.run('ha switch store --to node1');
  await healthy(node2);
});

afterAll(async () => {
  await pair.remove();
  await rm(folder, {recursive: true, force: true});
});

test('both machines are upgraded and rebooted, and no confirmed write is lost', async () => {
  const {node1, node2} = pair;
  const before = [await bootId(node1), await bootId(node2)];
  const command = `apt-get install -y /packages/${fileOf('next')} && echo $HA_NODE >>/shared/ran`;
  const confirmed = await whileWritten(async () => {
    // Typed on the passive node, which is the first to reboot.
    const {code} = await node2.type(`ha patch --run '${command}' --reboot --no-wait`);
    expect(code).toBe(75);
    await untilPatched(node1, 'node2');
    await untilPatched(node2, 'node1');
  });
  expect(await sharedLines('ran')).toEqual(['node2', 'node1']);
  for (const machine of [node1, node2]) {
    expect(before).not.toContain(await bootId(machine));
    expect(await machine.run('ha version')).toContain(`daemon ${versionOf('next')}`);
    expect(await machine.run('journalctl -o cat -u ha')).toContain('Unpacking understudy');
    await healthy(machine);
  }
  const data = new Set(await sharedLines('data'));
  expect(data).not.toContain('twice');
  expect(confirmed.filter((number) => !data.has(number))).toEqual([]);
  // The service has moved once. The writes in between have failed, and no others.
  const gaps = confirmed.filter((one, at) => at > 0 && Number(one) - Number(confirmed[at - 1]) > 1);
  expect(gaps.length).toBeLessThanOrEqual(1);
  expect(await node2.run('ip -o addr show eth0')).toContain(address);
});

test('a command that reboots the machine itself stops the patch, and is not repeated', async () => {
  const {node2} = pair;
  // In a container the call returns with 0, a moment before the machine ends.
  const command = 'echo $HA_NODE >>/shared/again; reboot -f; sleep 600';
  const {code, text} = await node2.type(`ha patch --run '${command}'`);
  expect({code, text}).toEqual({code: 1, text: naming('node1', 'ha patch skip')});
  expect(await node2.run('ha patch --json || :')).toContain('"reason": "command"');
  expect(await node2.type('ha patch abort')).toMatchObject({code: 0});
  expect(await sharedLines('again')).toEqual(['node1']);
  await node2.run('ha undrain node1');
  await healthy(node2);
});
