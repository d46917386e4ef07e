/** The playbook of conf/ansible, run from a third machine over ssh as an administrator does. */

import {execFile} from 'node:child_process';
import {chmod, cp, mkdir, mkdtemp, readFile, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {projectRoot} from '../tidy/files.ts';
import {debianBase} from './base.ts';
import {buildPackages, fileOf, versionOf, type Release} from './build.ts';
import {startPair, until, type Machine, type Outcome, type Pair} from './machines.ts';
import {clusterConf, launcher, serviceConf} from './service.ts';

const call = promisify(execFile);
/** Longer than a run on a busy machine. */
const playMs = 800_000;
const hosts = {node1: '192.0.2.1', node2: '192.0.2.2'} as const;
let folder: string;
let pair: Pair;

async function letIn(machine: Machine, name: keyof typeof hosts): Promise<string> {
  const key = await readFile(join(folder, 'key.pub'), 'utf8');
  await machine.run(`mkdir -p -m 700 /root/.ssh
echo '${key.trim()}' >/root/.ssh/authorized_keys
systemctl start ssh`);
  return `${hosts[name]} ${await machine.run('cat /etc/ssh/ssh_host_ed25519_key.pub')}`;
}

/** Runs the playbook with that package. All that it can print is in the text. */
async function play(release: Release, more: readonly string[] = []): Promise<Outcome> {
  const words = ['-vv', '--diff', '-i', join(folder, 'hosts'), join(folder, 'understudy.yml')];
  // On a busy machine a node needs longer than the usual time.
  const values = [`understudy_package=${folder}/${fileOf(release)}`, 'understudy_patience=300'];
  const set = values.flatMap((value) => ['-e', value]);
  const argv = ['netns', 'exec', pair.net, 'ansible-playbook', ...set, ...words, ...more];
  // On a busy machine a login takes longer than the 10 s that are usual.
  const own = {ANSIBLE_PIPELINING: 'true', ANSIBLE_NOCOLOR: '1', ANSIBLE_TIMEOUT: '300'};
  const env = {...process.env, HOME: folder, ...own};
  return call('ip', argv, {env, timeout: playMs, maxBuffer: 1 << 26}).then(
    ({stdout}) => ({code: 0, text: stdout}),
    (error: {code?: unknown; stdout: string; stderr: string}) => ({
      code: Number(error.code),
      text: error.stdout + error.stderr,
    }),
  );
}

const write = (name: string, text: string): Promise<void> =>
  writeFile(join(folder, 'files', name), text);

async function well(machine: Machine): Promise<void> {
  await until(`${machine.name} is well`, async () =>
    (await machine.type('ha status --check')).text.startsWith('HA OK'),
  );
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-ansible-'));
  await buildPackages(folder);
  await cp(join(projectRoot, 'conf/ansible'), folder, {recursive: true});
  await mkdir(join(folder, 'files'));
  await write('cluster.conf', clusterConf);
  await write('web.conf', serviceConf.replace('/usr/local/bin/web', '/etc/ha/web'));
  await write('web', launcher);
  await chmod(join(folder, 'files/web'), 0o755);
  await call('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, 'key')]);
  pair = await startPair({base: await debianBase(), packages: folder});
  await call('ip', ['-n', pair.net, 'addr', 'add', '192.0.2.100/25', 'dev', 'br0']);
  const known = [await letIn(pair.node1, 'node1'), await letIn(pair.node2, 'node2')];
  await writeFile(join(folder, 'known'), known.join(''));
  const ssh = `-o UserKnownHostsFile=${join(folder, 'known')}`;
  const inventory = await readFile(join(folder, 'inventory.example'), 'utf8');
  await writeFile(
    join(folder, 'hosts'),
    `${inventory}
[understudy:vars]
ansible_ssh_private_key_file=${join(folder, 'key')}
ansible_ssh_common_args=${ssh}
`,
  );
});

afterAll(async () => {
  await pair.remove();
  await rm(folder, {recursive: true, force: true});
});

/** What a run may not print: the digits of the key, and the file as Ansible sends it. */
async function secretsOf(machine: Machine): Promise<readonly string[]> {
  const file = await machine.run('cat /etc/ha/secret.key');
  const [, digits = ''] = /^1 ([0-9a-f]{64})$/m.exec(file) ?? [];
  expect(digits).not.toBe('');
  return [digits, Buffer.from(file).toString('base64').slice(0, 100)];
}

test('the playbook makes a cluster of two machines, and does not print the key', async () => {
  const {code, text} = await play('first');
  expect(text).toContain('Write the configuration]');
  expect(text).toContain('PLAY RECAP');
  expect(code).toBe(0);
  const keys = await Promise.all(
    [pair.node1, pair.node2].map((one) =>
      one.run('cd /etc/ha; stat -c %a secret.key; cat secret.key'),
    ),
  );
  expect(keys[0]).toMatch(/^600\n#.*\n1 [0-9a-f]{64}\n$/);
  expect(keys[1]).toBe(keys[0]);
  for (const secret of await secretsOf(pair.node1)) expect(text).not.toContain(secret);
  await well(pair.node1);
});

test('a second run changes nothing', async () => {
  const {code, text} = await play('first');
  expect([code, text.match(/changed=\d+/g)]).toEqual([0, ['changed=0', 'changed=0']]);
});

test('a run without all nodes ends before it writes a file', async () => {
  const {code, text} = await play('first', ['--limit', 'node2']);
  expect(code).not.toBe(0);
  expect(text).toContain('Leave out --limit.');
  expect(text).not.toContain('Write the configuration]');
});

test('a change and a new version reach both nodes, and the service keeps running', async () => {
  const where = 'cat /run/web.pid 2>/dev/null || :';
  const before = [await pair.node1.run(where), await pair.node2.run(where)];
  await write(
    'web.conf',
    `${await readFile(join(folder, 'files/web.conf'), 'utf8')}timeout = 9s\n`,
  );
  expect(await play('next')).toMatchObject({code: 0});
  expect([await pair.node1.run(where), await pair.node2.run(where)]).toEqual(before);
  for (const machine of [pair.node1, pair.node2]) {
    expect(await machine.run('ha version')).toContain(`daemon ${versionOf('next')}`);
  }
});

test('files that ha check refuses are taken back from all nodes', async () => {
  await write('cluster.conf', `${clusterConf}[hb#3]\n`);
  const {code, text} = await play('next');
  expect(code).not.toBe(0);
  expect(text).toMatch(/error: \[hb#3\] .*\(HA_CONF_MISSING_KEY\)/);
  for (const machine of [pair.node1, pair.node2]) {
    expect(await machine.run('cat /etc/ha/cluster.conf')).toBe(clusterConf);
    await well(machine);
  }
  await write('cluster.conf', clusterConf);
});

test('the second node is not touched if the first one does not come back', async () => {
  const {code, text} = await play('broken');
  expect(code).not.toBe(0);
  expect(text).toEqual(naming('old version'));
  expect(await pair.node1.run('ha version')).toContain(`daemon ${versionOf('next')}`);
  expect(await pair.node2.run('dpkg-query -W -f "\\${Version}" understudy')).toBe(
    versionOf('next'),
  );
});

test('with another directory the key, the check and the daemons use that one', async () => {
  await pair.node1.run(`dpkg -i /packages/${fileOf('next')}`);
  for (const machine of [pair.node1, pair.node2]) {
    await machine.run('systemctl stop ha; rm -r /var/lib/ha /etc/ha/*');
  }
  await write('web.conf', serviceConf.replace('/usr/local/bin/web', '/srv/ha/web'));
  expect(await play('next', ['-e', 'understudy_directory=/srv/ha'])).toMatchObject({code: 0});
  for (const machine of [pair.node1, pair.node2]) {
    expect(await machine.run('find /etc/ha /srv/ha -name secret.key')).toBe('/srv/ha/secret.key\n');
    await well(machine);
  }
});
