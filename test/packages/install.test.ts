/**
 * Two machines are set up with the commands of docs/install.md. Then the package is upgraded,
 * refused, put back and removed, while a service runs and a client asks it all the time.
 */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {blocksOf, page} from '../docs/pages.ts';
import {naming} from '../naming.ts';
import {debianBase} from './base.ts';
import {buildPackages, fileOf, versionOf, type Release} from './build.ts';
import {startPair, until, type Machine, type Outcome, type Pair} from './machines.ts';
import {clusterConf, launcher, serviceConf} from './service.ts';

const manual = blocksOf(page('docs/install.md').text);
let folder: string;
let pair: Pair;

/** The block of the manual that contains these words. */
function block(words: string): string {
  const found = manual.find((text) => text.includes(words));
  if (found === undefined) throw new Error(`expected a block with "${words}" in the manual`);
  return found;
}

const install = (machine: Machine, release: Release): Promise<Outcome> =>
  machine.type(`cd /packages && apt-get install -y --allow-downgrades ./${fileOf(release)}`);
const version = (machine: Machine): Promise<string> => machine.run('ha version');
const both = (release: Release): string =>
  `ha ${versionOf(release)}\ndaemon ${versionOf(release)}\n`;
const write = (path: string, text: string): string => `cat >${path} <<'END'\n${text}END\n`;

async function status(machine: Machine): Promise<string> {
  return (await machine.type('ha status')).text;
}

async function healthy(machine: Machine): Promise<void> {
  await until('the cluster is healthy', async () => {
    const text = await status(machine);
    return text.startsWith('cluster ha: OK') && text.includes('STARTED');
  });
}

/** Root of the second machine may log in on the first one, for `ha join --ssh`. */
async function letIn({node1, node2}: Pair): Promise<void> {
  const key = await node2.run(`mkdir -p -m 700 /root/.ssh
printf 'StrictHostKeyChecking accept-new\\nLogLevel ERROR\\n' >/root/.ssh/config
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519 && cat /root/.ssh/id_ed25519.pub`);
  await node1.run(`mkdir -p -m 700 /root/.ssh\n${write('/root/.ssh/authorized_keys', key)}
systemctl start ssh`);
}

/** Runs `work` while a client on the other node asks the service again and again. */
async function whileAsked(client: Machine, work: () => Promise<void>): Promise<void> {
  await client.run(`rm -f /run/asking /run/asked /run/lost; : >/run/asking
setsid bash -c 'while [ -e /run/asking ]; do
  (exec 3<>/dev/tcp/192.0.2.1/8080; read -r line <&3; [ "$line" = web ]) 2>/dev/null &&
    echo >>/run/asked || echo >>/run/lost
  sleep 0.1
done' >/dev/null 2>&1 &`);
  await until(
    'the client has an answer',
    async () => (await client.type('cat /run/asked')).code === 0,
  );
  await work();
  await client.run('rm /run/asking');
  expect(await client.type('cat /run/lost')).toMatchObject({code: 1});
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-packages-'));
  await buildPackages(folder);
  pair = await startPair({base: await debianBase(), packages: folder});
});

afterAll(async () => {
  await pair.remove();
  await rm(folder, {recursive: true, force: true});
});

test('the commands of the manual make a cluster of two fresh machines', async () => {
  const {node1, node2} = pair;
  for (const machine of [node1, node2]) {
    expect(await install(machine, 'first')).toMatchObject({code: 0});
    const {text} = await machine.type('systemctl is-enabled ha; systemctl is-active ha');
    expect(text).toBe('enabled\ninactive\n');
    await machine.run(`${write('/usr/local/bin/web', launcher)}chmod 755 /usr/local/bin/web`);
    await machine.run(write('/etc/ha/web.conf', serviceConf));
  }
  await letIn(pair);
  const edit = write('/etc/ha/cluster.conf', clusterConf);
  const first = block('ha init --nodes').replace(/^vi .*$/m, () => edit);
  await node1.run(`set -e\n${first.replace(/^ha invite$/m, '')}`);
  await node2.run('ha join node1 --ssh');
  for (const machine of [node2, node1]) await machine.run('systemctl start ha');
  await healthy(node1);
  expect(await node1.run(block('ha hb'))).toContain('hb#2');
  await node1.type('ha switch web --to node1');
  await healthy(node1);
});

test('an upgrade of both nodes, one by one, is not noticed by a client', async () => {
  const {node1, node2} = pair;
  const before = await node1.run('cat /run/web.pid');
  const systemdsComplaint = 'Failed to start transient';
  await whileAsked(node2, async () => {
    for (const machine of [node1, node2]) {
      const {code, text} = await install(machine, 'next');
      expect(code).toBe(0);
      expect(text).not.toContain(systemdsComplaint);
      expect(await version(machine)).toBe(both('next'));
      await healthy(machine);
      // The safety net was set before the stop, after it, and before the start. Then it was ended.
      const net = await machine.run('journalctl -o cat -u understudy-upgrade.service');
      expect(net.match(/^Started /gm)).toHaveLength(3);
      expect(await machine.run('systemctl list-units -q --all "understudy-upgrade*"')).toBe('');
    }
  });
  expect(await node1.run('cat /run/web.pid')).toBe(before);
});

test('a configuration that the new version refuses stops the upgrade at once', async () => {
  const {node1} = pair;
  await node1.run('cp /etc/ha/cluster.conf /root/; echo "[hb#3]" >>/etc/ha/cluster.conf');
  const {code, text} = await install(node1, 'first');
  expect(code).not.toBe(0);
  expect(text).toContain('the new version refuses this configuration. Nothing was replaced.');
  expect(await version(node1)).toBe(both('next'));
  await node1.run('cp /root/cluster.conf /etc/ha/cluster.conf');
});

test('where the new daemon does not start, the old one is put back', async () => {
  const {node1, node2} = pair;
  await whileAsked(node2, async () => {
    const {code, text} = await install(node1, 'broken');
    expect(code).not.toBe(0);
    expect(text).toEqual(naming('old version'));
    expect(await version(node1)).toBe(both('next'));
    // The same attempt again, and then a version that works.
    expect((await node1.type('dpkg --configure -a')).code).not.toBe(0);
    expect(await version(node1)).toBe(both('next'));
    expect(await install(node1, 'first')).toMatchObject({code: 0});
    expect(await version(node1)).toBe(both('first'));
  });
  expect(await node1.run('ls -d /usr/lib/understudy*')).toBe('/usr/lib/understudy\n');
});

test('a full disk in the middle of an upgrade leaves the old version running', async () => {
  const {node1, node2} = pair;
  await whileAsked(node2, async () => {
    await node1.run(`free=$(df --output=avail -k / | tail -1)
head -c $((free - 40000))K /dev/zero >/root/fill`);
    const {code, text} = await install(node1, 'next');
    expect(code).not.toBe(0);
    expect(text).toContain('No space left on device');
    await node1.run('rm /root/fill');
    expect(await version(node1)).toBe(both('first'));
  });
});

test('the package is removed only where no service runs, and a purge spares web.conf', async () => {
  const {node1, node2} = pair;
  const refused = await node1.type('apt-get remove -y understudy');
  expect(refused.code).not.toBe(0);
  expect(refused.text).toEqual(naming('ha drain', 'ha stop SVC'));
  expect(await version(node1)).toBe(both('first'));
  await node1.run(block('apt remove').replace('apt remove', 'apt-get remove -y'));
  expect(await node1.run('ls /etc/ha')).toContain('cluster.conf\n');
  await node1.run('apt-get purge -y understudy');
  expect(await node1.run('ls -A /etc/ha')).toBe('web.conf\n');
  await node1.run('rm -r /etc/ha');
  const left =
    'find / -xdev -iname "*understudy*" -o -xdev -path "/*/ha" -o -xdev -name ha.service';
  expect(await node1.run(left)).toBe('');
  expect(await status(node2)).toMatch(/web +STARTED|web .*STARTED/);
});
