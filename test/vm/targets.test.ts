/**
 * Disks that the kernel of Linux serves, with a client of the kernel as well: what the emulator of
 * test/emulators/targets/lio.ts rests on.
 */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {disksOfLio} from '../../src/drivers/copy/commands/adopt-disks.ts';
import type {Answer} from '../cluster/kit/drive.ts';
import {DrivenMachine} from './harness/driven.ts';
import {prepareImage} from './harness/image.ts';

let folder: string;
let machine: DrivenMachine;

const setup = [
  'ip link set lo up',
  'modprobe -a configfs target_core_mod iscsi_tcp sd_mod',
  'mount -t configfs configfs /sys/kernel/config',
  // As the library of targetcli wants it, and as its service sets it at boot.
  'mkdir -p /etc/rtslib-fb-target',
  'echo /etc/rtslib-fb-target >/sys/kernel/config/target/dbroot',
  'truncate -s 8M /run/lun1',
  'printf correct-horse-battery >/run/chap && chmod 600 /run/chap',
];

const client = 'iqn.2026-11.net.example:client';
const conf = `[share#1]
type = iscsi
server = lio
dev = /dev/vda
iqn = iqn.2026-11.net.example:lun0
lun = 3
naa = 600144f0c49b910000004cbd12340abc
vendor = SUN
product = COMSTAR
clients = ${client}
chap_file = /run/chap
[share#2]
type = iscsi
server = lio
dev = /run/lun1
iqn = iqn.2026-11.net.example:lun1
clients = ALL
`;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const options = {name: 'node1', folder, disks: 1, setup};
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

const login = (iqn: string, ...proof: readonly string[]): Promise<string> =>
  machine.sh(
    [`iscsistart -i ${client} -t ${iqn} -g 1 -a 127.0.0.1 -p 3260`, ...proof, '2>&1 || true'].join(
      ' ',
    ),
  );

test('a disk and a file are served under their identity, to who proves it', async () => {
  const up = ['start share#1', 'probe share#1', 'start share#1', 'start share#2', 'probe share#2'];
  const all = await machine.drive(conf, {}, 'probe share#1', ...up);
  expect(words(all)).toEqual(['down', 'done', 'up', 'done', 'done', 'up']);

  const dump = 'import json, rtslib_fb; print(json.dumps(rtslib_fb.RTSRoot().dump()))';
  const saved = disksOfLio(await machine.sh(`/usr/bin/python3 -c '${dump}'`));
  expect(saved).toContainEqual(
    expect.objectContaining({
      dev: '/run/lun1',
      iqn: 'iqn.2026-11.net.example:lun1',
      lun: '1',
      clients: 'ALL',
      naa: expect.stringMatching(/^6001405[\da-f]{16}0{9}$/),
    }),
  );

  const disks = (): Promise<string> => machine.sh('cat /sys/block/sd*/device/wwid 2>&1 || true');
  await login('iqn.2026-11.net.example:lun0');
  expect(await disks()).not.toContain('naa.');
  await login('iqn.2026-11.net.example:lun0', '-u web -w correct-horse-battery');
  expect(await disks()).toBe('naa.600144f0c49b910000004cbd12340abc');

  const down = ['stop share#1', 'probe share#1', 'stop share#2', 'probe share#2'];
  expect(words(await machine.drive(conf, {}, ...down))).toEqual(['done', 'down', 'done', 'down']);
  const left = 'ls /sys/kernel/config/target/iscsi /sys/kernel/config/target/core';
  expect(await machine.sh(`${left} | grep -E "^iqn|_[0-9]" || true`)).toBe('');
});
