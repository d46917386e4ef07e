/**
 * The drivers on real OpenZFS, on two machines: Debian's module on one, and the newer one of its
 * backports on the other. The data moves from the first to the second, and copies come back.
 */

import {beforeAll, describe, expect, test} from 'vitest';
import type {Name} from './harness/between.ts';
import {bootZfsPair, buildMs, commonDisk, createPool, type ZfsPair} from './harness/zfs-pair.ts';

let pair: ZfsPair;
beforeAll(async () => {
  pair = await bootZfsPair();
  return () => pair.close();
}, buildMs);

const [here, there] = ['node1', 'node2'] as const;

const sh = (name: Name, ...lines: readonly string[]) => pair[name].sh(lines.join(' && '));

type Order = Parameters<ZfsPair[Name]['drive']>[1];

/** One word for each step that went well, and the reason for the others. */
async function drive(name: Name, conf: string, order: Order, ...steps: readonly string[]) {
  const answers = await pair[name].drive(conf, order, ...steps);
  return answers
    .map(({kind, state, detail}) => {
      const word = kind ?? state ?? '';
      return ['done', 'up', 'down'].includes(word) ? word : `${word}: ${detail}`;
    })
    .join(', ');
}

const keyed = '-o encryption=on -o keyformat=raw -o keylocation=file:///run/key';
const client = 'iqn.2026-11.net.example:client';

/** A volume under iSCSI. `number` makes its identity. */
const lunConf = (volume: string, number: number): string => `[share#1]
type = iscsi
server = lio
dev = /dev/zvol/${volume}
iqn = iqn.2026-11.net.example:lun${number}
naa = 600144f0c49b910000004cbd1234000${number}
clients@node1 = ${client}.node2
clients@node2 = ${client}.node1
`;

/** Logs in from the machine `name`, and returns the device of the disk there. */
function login(name: Name, server: Name, number: number): Promise<string> {
  const target = `-t iqn.2026-11.net.example:lun${number} -g 1 -a 10.0.9.${server.at(-1)}`;
  const found = `grep -ls 4cbd1234000${number} /sys/block/sd*/device/wwid`;
  return sh(
    name,
    `iscsistart -i ${client}.${name} ${target} >&2`,
    `until ${found} >&2; do sleep 0.2; done`,
    `echo /dev/$(${found} | cut -d/ -f4)`,
  );
}

const put = (word: string, device: string): string =>
  `printf ${word} | dd of=${device} bs=4096 conv=sync,fsync status=none`;
const got = (device: string): string => `head -c 512 ${device} | tr -d '\\0'`;

const poolConf = '[disk#1]\ntype = zpool\nname = shared\nmultihost = yes\n';

describe('a pool', () => {
  const number = 1;
  const conf = `${poolConf}${lunConf('shared/safe/lun', number)}`;
  const up = ['start disk#1', 'start share#1', 'probe disk#1', 'probe share#1'];
  const down = ['stop share#1', 'stop disk#1', 'probe disk#1'];

  beforeAll(async () => {
    await sh(
      here,
      `${createPool} shared ${commonDisk}`,
      'zfs create -o mountpoint=/run/pool/plain shared/plain',
      `zfs create ${keyed} -o mountpoint=/run/pool/safe shared/safe`,
      'zfs create -s -V 4M shared/safe/lun && echo one >/run/pool/safe/file',
      'udevadm settle && zpool export shared',
    );
    await sh(there, `blockdev --rereadpt ${commonDisk} && udevadm settle`);
  });

  test('does not start if a mount fails, or a key is missing', async () => {
    await sh(here, 'rm -rf /run/pool && mkdir /run/pool && touch /run/pool/plain');
    const blocked = await drive(here, conf, {}, 'start disk#1', 'stop disk#1');
    await sh(here, 'rm /run/pool/plain && mv /run/key /run/away');
    const keyless = await drive(here, conf, {}, 'start disk#1', 'stop disk#1');
    await sh(here, 'mv /run/away /run/key');
    expect(blocked).toMatch(/^failed: .*shared\/plain.*, done$/);
    expect(keyless).toMatch(/^failed: shared\/safe .*keylocation.*, done$/);
  });

  test('moves with its keys and its volume, though a process holds it', async () => {
    expect(await drive(here, conf, {}, ...up)).toBe('done, done, up, up');
    await sh(there, put('block', await login(there, here, number)));
    await sh(here, 'cd /run/pool/safe', '(setsid sleep 600 >/dev/null 2>&1 &)');
    expect(await drive(here, conf, {}, ...down)).toBe('done, done, down');

    expect(await drive(there, conf, {epoch: 2}, ...up)).toBe('done, done, up, up');
    expect(await sh(there, 'cat /run/pool/safe/file')).toBe('one');
    expect(await sh(there, got('/dev/zvol/shared/safe/lun'))).toBe('block');
    await sh(there, 'zfs unmount shared/safe');
    expect(await drive(there, conf, {}, 'probe disk#1')).toMatch(/^unknown: shared\/safe /);
    expect(await drive(there, conf, {}, ...down)).toBe('done, done, down');
  });
});

const copyConf = (src: string, dst = src): string => `[sync#1]
type = zfs
src = ${src}
dst = ${dst}
target = nodes
[fs#1]
type = zfs
dev = ${src}
mnt = /run/${src}
`;

/** Each transfer from `name` meanwhile ends after one megabyte. */
async function onBrokenLine(name: Name, work: () => Promise<string>): Promise<string> {
  await sh(name, 'touch /run/broken');
  return work().finally(() => sh(name, 'rm /run/broken'));
}

describe('a copy', () => {
  const number = 3;
  const data = `tank/web${number}`;
  const conf = `${copyConf(data)}${lunConf(`${data}/lun`, number)}`;
  const copy = `copy sync#1 ${there}`;
  const [file, volume] = [`/run/${data}/file`, `/dev/zvol/${data}/lun`];
  const up = ['start sync#1src', 'start fs#1', 'start share#1'];
  const down = ['stop share#1', 'stop fs#1', 'stop sync#1src'];

  test('is made, and an increment goes on where its line broke', async () => {
    await sh(
      here,
      `zfs create -o mountpoint=/run/${data} ${data} && zfs create -s -V 4M ${data}/lun`,
      `echo one >${file} && udevadm settle && ${put('block', volume)}`,
    );
    expect(await drive(here, conf, {}, ...up, copy)).toBe('done, done, done, done');
    const state = `zfs get -H -o value readonly,mounted,mountpoint ${data}`;
    expect(await sh(there, state)).toBe('on\nno\nnone');

    await sh(here, `head -c 2M /dev/urandom >${file}.big && echo two >>${file}`);
    expect(await onBrokenLine(here, () => drive(here, conf, {}, copy))).toMatch(/interrupted/);
    const token = `zfs get -H -o value receive_resume_token ${data}`;
    expect(await sh(there, token)).toMatch(/^1-/);
    expect(await drive(here, conf, {}, copy)).toBe('done');
    expect(await sh(there, token)).toBe('-');
    expect(await sh(there, 'zpool history -i tank')).toContain(`resume receive ${data}/`);
  });

  test('is tested on a clone, with its volume, while copies go on', async () => {
    expect(await drive(there, conf, {}, 'begin sync#1')).toBe('done');
    const sum = 'cat file file.big | cksum';
    const original = await sh(here, `cd /run/${data}`, sum);
    expect(await sh(there, 'cd /run/ha/trial/web/sync.1', sum, 'echo test >file')).toBe(original);
    const disk = await login(here, there, number);
    expect(await sh(here, got(disk), put('test', disk))).toBe('block');
    expect(await drive(here, conf, {}, copy)).toBe('done');
    expect(await drive(there, conf, {}, 'end sync#1')).toBe('done');
    expect(await sh(there, 'zfs list -H -o name')).not.toContain('trial');
  });

  test('becomes the original at a switch, with the last writes', async () => {
    await sh(here, `echo three >>${file}`);
    expect(await drive(here, conf, {}, ...down)).toBe('done, done, done');
    expect(await drive(there, conf, {epoch: 2}, ...up)).toBe('done, done, done');
    const all = await sh(there, `echo four >>${file}`, `cat ${file}`, got(volume));
    expect(all).toBe('one\ntwo\nthree\nfour\nblock');
    expect(await drive(there, conf, {epoch: 2}, `copy sync#1 ${here}`)).toBe('done');
  });

  test('of encrypted data needs no key, but its start does', async () => {
    const safe = `tank/safe${number}`;
    const own = copyConf(safe);
    await sh(here, `zfs create ${keyed} -o mountpoint=/run/${safe} ${safe}`);
    expect(await drive(here, own, {}, 'start sync#1src', copy)).toBe('done, done');
    await sh(here, `echo secret >/run/${safe}/file`);
    expect(await drive(here, own, {}, 'stop fs#1', 'stop sync#1src')).toBe('done, done');
    expect(await sh(there, `zfs get -H -o value keystatus ${safe}`)).toBe('unavailable');
    await sh(there, 'mv /run/key /run/away');
    const keyless = await drive(there, own, {epoch: 2}, 'start sync#1src');
    await sh(there, 'mv /run/away /run/key');
    expect(keyless).toMatch(/^failed: .*keylocation/);
    expect(await drive(there, own, {epoch: 2}, 'start sync#1src', 'start fs#1')).toBe('done, done');
    expect(await sh(there, `cat /run/${safe}/file`)).toBe('secret');
  });

  test('below an encrypted parent is encrypted, and its increments go on', async () => {
    const below = copyConf('tank/plain', 'tank/vault/copy');
    await sh(there, `zfs create ${keyed} tank/vault`);
    await sh(here, 'zfs create -o mountpoint=/run/plain tank/plain && echo one >/run/plain/file');
    expect(await drive(here, below, {}, copy)).toBe('done');
    expect(await sh(there, 'zfs get -H -o value encryptionroot tank/vault/copy')).toBe(
      'tank/vault',
    );
    await sh(here, 'echo two >>/run/plain/file');
    expect(await drive(here, below, {}, copy)).toBe('done');
    const mount = 'mkdir /run/look && mount -t zfs -o ro,zfsutil tank/vault/copy /run/look';
    expect(await sh(there, mount, 'cat /run/look/file')).toBe('one\ntwo');
  });
});
