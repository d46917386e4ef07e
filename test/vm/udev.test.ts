/**
 * The shipped unit and the shipped udev rule under a real systemd: what its sandbox forbids is seen
 * nowhere else.
 */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {projectRoot} from '../cluster/harness/node.ts';
import {makeSecret} from '../cluster/kit/pair.ts';
import {naming} from '../naming.ts';
import {DrivenMachine} from './harness/driven.ts';
import {prepareImage} from './harness/image.ts';

const orders = fileURLToPath(new URL('guest/drive.ts', import.meta.url));
const files: Readonly<Record<string, string>> = {
  '/etc/hostname': 'node1',
  '/etc/ha/secret.key': makeSecret(),
  '/etc/ha/cluster.conf': `[cluster]
name = test
nodes = node1 node2
[hb#1]
type = disk
device = /dev/vda`,
  '/etc/ha/web.conf': `[DEFAULT]
nodes = node1 node2
[fs#1]
type = ext4
dev = /dev/vdd
mnt = /srv`,
  // What the programs of its rules say.
  '/etc/systemd/system/systemd-udevd.service.d/log.conf': `[Service]
Environment=SYSTEMD_LOG_LEVEL=debug SYSTEMD_LOG_TARGET=console
StandardError=append:/run/udev.log`,
  '/etc/systemd/system/orders.service': `[Unit]
DefaultDependencies=no
Requires=systemd-udevd.service
After=systemd-udevd.service
[Service]
Environment=PATH=/usr/local/bin:/usr/sbin:/usr/bin
ExecStart=${process.execPath} ${orders}
StandardInput=tty-force
StandardOutput=tty
TTYPath=/dev/console`,
};

let folder: string;
let machine: DrivenMachine;

beforeAll(async () => {
  const image = await prepareImage();
  folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const setup = [
    ...Object.entries(files).map(
      ([path, text]) => `mkdir -p "$(dirname ${path})" && cat >${path} <<'END'\n${text}\nEND`,
    ),
    'chmod 600 /etc/ha/*',
    // As docs/operations.md has it.
    `ln -s ${projectRoot} /usr/lib/understudy`,
    'ln -s /usr/lib/understudy/bin/ha /usr/local/bin/ha',
    'cp /usr/lib/understudy/conf/systemd/ha.service /etc/systemd/system',
    'exec /lib/systemd/systemd --unit=orders.service --log-target=null',
  ];
  machine = await DrivenMachine.boot(image, {name: 'node1', folder, disks: 4, setup});
});
afterAll(async () => {
  await machine.kill();
  await rm(folder, {recursive: true, force: true});
});

/** Takes the disk away, and gives what the hook said of it. */
async function lose(disk: string): Promise<string> {
  await machine.sh(`echo 1 >"$(readlink -f /sys/block/${disk}/device/..)/remove"`);
  await machine.sh('udevadm settle');
  return machine.sh(`grep -a "hook udev remove ${disk}'" /run/udev.log`);
}

test('a disk that is gone reaches the daemon by the installed rule', async () => {
  const [, next = ''] = /^then: (.*)$/m.exec(await machine.sh('ha hook install')) ?? [];
  await machine.sh(next);

  const alone = await lose('vdb');
  expect(alone).toContain('no daemon listens');
  expect(alone).toEqual(naming('exit code 3'));

  // Nothing of the rest of a host is to be started for it.
  await machine.sh('systemctl --job-mode=ignore-dependencies start ha');
  // The hook waits for one second, and on this machine the first probe keeps the daemon busy.
  await machine.sh('until ha status --json | grep -q STOPPED; do sleep 1; done');
  expect(await lose('vdc')).toContain("'checking web'");
  await machine.sh('systemctl stop ha');
});
