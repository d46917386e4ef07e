/** The package for RHEL and SUSE, installed by rpm into a system without systemd running. */

import {execFile} from 'node:child_process';
import {mkdtemp, rm, writeFile} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {debianBase} from './base.ts';
import {buildKind} from './build.ts';
import {startPair, until} from './machines.ts';
import {laterVersion, version} from './version.ts';

const call = promisify(execFile);
const next = laterVersion(1);
let folder: string;

/** Runs lines of a shell beside a fresh system in `$root`. What they write is in memory. */
async function besideRoot(lines: string): Promise<string> {
  const script = join(folder, 'script');
  const base = await debianBase();
  await writeFile(
    script,
    `set -e
exec 2>&1
cd ${folder}
mkdir -p t root
mount -t tmpfs tmpfs t
mkdir t/upper t/work
root=${folder}/root
mount -t overlay overlay -o lowerdir=${base},upperdir=t/upper,workdir=t/work $root
mount -t proc proc $root/proc
# The name of this node in the configuration.
export HA_NODE=node1
install() { rpm --root $root --nodeps -U ${folder}/$1; }
${lines}`,
  );
  const argv = ['--mount', '--propagation', 'private', 'sh', script];
  const answer = call('unshare', argv, {maxBuffer: 1 << 24});
  const {stdout} = await answer.catch((error: {stdout?: string}) => {
    throw new Error(`the script failed:\n${error.stdout ?? ''}`);
  });
  return stdout;
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-rpm-'));
  await debianBase();
  await buildKind(folder, {kind: 'rpm', version});
  await buildKind(folder, {kind: 'rpm', version: next});
});

afterAll(() => rm(folder, {recursive: true, force: true}));

test('rpm installs it, upgrades it, and removes what it has installed', async () => {
  const text = await besideRoot(`install understudy-${version}.x86_64.rpm
chroot $root ha --version
chroot $root ha init --nodes node1,node2 >/dev/null
echo '[hb#2]' >>$root/etc/ha/cluster.conf
install understudy-${next}.x86_64.rpm || echo refused
chroot $root ha --version
printf 'type = multicast\\niface = lo\\n' >>$root/etc/ha/cluster.conf
install understudy-${next}.x86_64.rpm
chroot $root ha --version
rpm --root $root -e understudy
ls $root/etc/ha $root/usr/lib | grep -E 'understudy|cluster'`);
  expect(text).toContain('the new version refuses this configuration. Nothing was replaced.');
  expect(text.match(/^(?:ha .*|refused)$/gm)).toEqual([
    `ha ${version}`,
    'refused',
    `ha ${version}`,
    `ha ${next}`,
  ]);
  expect(text.trim().split('\n').at(-1)).toBe('cluster.conf');
});

test('the unit is enabled where all others are disabled, unless the site forbids it', async () => {
  const round = `install understudy-${version}.x86_64.rpm
systemctl --root $root is-enabled ha || :
rpm --root $root -e understudy`;
  const text = await besideRoot(`mkdir -p $root/etc/systemd/system-preset
echo 'disable *' >$root/usr/lib/systemd/system-preset/99-default-disable.preset
${round}
echo 'disable ha.service' >$root/etc/systemd/system-preset/10-site.preset
${round}`);
  expect(text.match(/^(?:en|dis)abled$/gm)).toEqual(['enabled', 'disabled']);
});

test('an upgrade that fails in the middle leaves the old version in charge', async () => {
  const pair = await startPair({base: await debianBase(), packages: folder});
  const {node1} = pair;
  const install = (wanted: string): string =>
    `rpm --nodeps --ignoresize -U /packages/understudy-${wanted}.x86_64.rpm`;
  const running = async (wanted: string): Promise<void> =>
    until(`the daemon is ${wanted}`, async () => {
      const {text} = await node1.type('ha version; systemctl is-active ha');
      return text === `ha ${wanted}\ndaemon ${wanted}\nactive\n`;
    });
  try {
    await node1.run(`${install(version)}
ha init --nodes node1,node2 && systemctl start ha`);
    await running(version);
    await node1.run(`free=$(df --output=avail -k / | tail -1)
head -c $((free - 40000))K /dev/zero >/root/fill`);
    expect((await node1.type(install(next))).code).not.toBe(0);
    await running(version);
    await node1.run('rm /root/fill');
    await node1.type(`${install(next)} &
until [ -e /run/understudy.paused ]; do sleep 0.1; done
kill -KILL $!`);
    await running(version);
    await node1.run(install(next));
    await running(next);
    expect(await node1.run('ls -d /usr/lib/understudy*')).toBe('/usr/lib/understudy\n');
  } finally {
    await pair.remove();
  }
});

test('rpmlint finds no error', async () => {
  const config = join(folder, 'rpmlint.toml');
  // Whoever publishes the file signs it.
  await writeFile(config, 'Filters = ["no-signature"]\n');
  const file = join(folder, `understudy-${version}.x86_64.rpm`);
  // The others take minutes for Node, which is shipped as its makers built it.
  const checks = 'ConfigFilesCheck,DocCheck,FHSCheck,FilesCheck,PostCheck,TagsCheck';
  const answer = call('rpmlint', ['--config', config, '--checks', checks, file]);
  const {stdout} = await answer.catch((error: {stdout: string}) => error);
  expect(stdout).toContain('1 packages and 0 specfiles checked');
  expect(stdout.split('\n').filter((line) => line.includes(' E: '))).toEqual([]);
});
