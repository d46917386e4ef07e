/**
 * The drivers on real OpenZFS, on two machines: Debian's module on one, and the newer one of its
 * backports on the other. Everything is done in both directions, so each version has each part.
 */

import {beforeAll, describe, expect, onTestFinished, test} from 'vitest';
import {accountFaults, type Ask} from '../../src/drivers/copy/commands/account-faults.ts';
import {copyUser, receiverScript} from '../../src/drivers/copy/commands/copy-account.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {Name} from './harness/between.ts';
import {buildMs} from './harness/openzfs.ts';
import {bootZfsPair, commonDisk, createPool, type ZfsPair} from './harness/zfs-pair.ts';

let pair: ZfsPair;
beforeAll(async () => {
  pair = await bootZfsPair();
  return () => pair.close();
}, buildMs);

const ways = [
  ['node1', 'node2'],
  ['node2', 'node1'],
] as const;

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

const keyFile = '/run/key';
const keyed = `-o encryption=on -o keyformat=raw -o keylocation=file://${keyFile}`;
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

/**
 * Logs in from the machine `name`, and runs lines on the device `$disk`. Then the device is
 * removed: `zpool import` reads all disks, and waits two minutes for one that has no target.
 */
function onLun(
  name: Name,
  server: Name,
  number: number,
  ...lines: readonly string[]
): Promise<string> {
  const target = `-t iqn.2026-11.net.example:lun${number} -g 1 -a 10.0.9.${server.at(-1)}`;
  const found = `grep -ls 4cbd1234000${number} /sys/block/sd*/device/wwid`;
  return sh(
    name,
    `iscsistart -i ${client}.${name} ${target} >&2`,
    `until ${found} >&2; do sleep 0.2; done`,
    `disk=/dev/$(${found} | cut -d/ -f4)`,
    ...lines,
    'echo 1 >/sys/block/$(basename $disk)/device/delete',
  );
}

const put = (word: string, device: string): string =>
  `printf ${word} | dd of=${device} bs=4096 conv=sync,fsync status=none`;
const got = (device: string): string => `head -c 512 ${device} | tr -d '\\0'`;

const poolConf = '[disk#1]\ntype = zpool\nname = shared\nmultihost = yes\n';

describe.each(ways)('a pool of %s and %s', (here, there) => {
  const number = Number(here.at(-1));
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
    await onLun(there, here, number, put('block', '$disk'));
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
  try {
    return await work();
  } finally {
    await sh(name, 'rm /run/broken');
  }
}

/**
 * Makes the account of `ha dr setup-user`, and returns what `ha dr check-user` would find. Its key
 * gets a shell here: `ha dr serve` would take many seconds for each command.
 */
async function setUpAccount(name: Name, dataset: string): Promise<readonly string[]> {
  const lines = receiverScript(
    [{node: nodeName('sender'), datasets: [dataset], keys: []}],
    'linux',
  );
  await sh(name, `echo ${btoa(lines.join('\n'))} | base64 -d | sh`);
  const ask: Ask = async (words) => ({kind: 'exited', ...(await pair[name].exec(words))});
  return accountFaults([dataset], {ask, user: copyUser, platform: 'linux'});
}

describe.each(ways)('a copy from %s to %s', (here, there) => {
  const number = Number(here.at(-1)) + 2;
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
    expect(await onLun(here, there, number, got('$disk'), put('test', '$disk'))).toBe('block');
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

  test('returns without the last writes only by force, which also ends the split', async () => {
    await sh(there, `echo lost >>${file}`);
    expect(await drive(there, conf, {}, 'stop share#1', 'stop fs#1')).toBe('done, done');
    expect(await drive(here, conf, {epoch: 3}, 'start sync#1src')).toMatch(/^failed: .*--force/);
    const forced = {epoch: 3, forced: true};
    expect(await drive(here, conf, forced, ...up)).toBe('done, done, done');
    expect(await sh(here, `cat ${file}`)).toBe('one\ntwo\nthree\nfour');
    expect(await drive(here, conf, {epoch: 3}, copy)).toMatch(/^failed: .*zfs rollback/);
    expect(await drive(here, conf, forced, copy)).toBe('done');
    expect(await sh(there, `zfs get -H -o value readonly,written ${data}`)).toBe('on\n0');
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
    expect(await drive(there, own, {epoch: 2}, `copy sync#1 ${here}`)).toBe('done');
  });

  test('below an encrypted parent is encrypted, also without root, and comes back', async () => {
    const [plain, below] = [`tank/plain${number}`, `tank/vault${number}/copy`];
    const [out, back] = [copyConf(plain, below), copyConf(below, plain)];
    await sh(there, `zfs create ${keyed} tank/vault${number}`);
    expect(await setUpAccount(there, below)).toEqual([]);
    onTestFinished(async () => void (await sh(here, 'rm -f /root/.ssh/config')));
    await sh(
      here,
      `echo User ${copyUser} >/root/.ssh/config`,
      `zfs create -o compression=on -o mountpoint=/run/${plain} ${plain} && cd /run/${plain}`,
      'head -c 2M /dev/urandom >big && echo one >file',
    );
    const first = () => drive(here, out, {}, 'start sync#1src', copy);
    expect(await onBrokenLine(here, first)).toMatch(/^done, failed: .*interrupted/);
    expect(await drive(here, out, {}, copy)).toBe('done');
    expect(await setUpAccount(there, below)).toEqual([]);
    await sh(here, `echo two >>/run/${plain}/file`);
    expect(await drive(here, out, {}, 'stop fs#1', 'stop sync#1src')).toBe('done, done');
    const key = `zfs get -H -o value encryptionroot ${below}`;
    expect(await sh(there, key)).toBe(`tank/vault${number}`);
    expect(await sh(there, `zfs get -H -o value readonly,mountpoint ${below}`)).toBe('on\nnone');

    expect(await drive(there, back, {epoch: 2}, ...up.slice(0, 2))).toBe('done, done');
    await sh(there, `echo three >>/run/${below}/file`);
    expect(await drive(there, back, {epoch: 2}, ...down.slice(1))).toBe('done, done');
    expect(await drive(here, out, {epoch: 3}, ...up.slice(0, 2))).toBe('done, done');
    expect(await sh(here, `cat /run/${plain}/file`)).toBe('one\ntwo\nthree');
  });
});

/** This comes last, because it cuts the power of both machines. */
test('multihost keeps a pool from a second host until the first one is off', async () => {
  // The plain import and the forced one each watch the disk for another host, for 20 s and more.
  const proved = {proof: 'P4', epoch: 3, deadlineMs: 220_000} as const;
  const start = (name: Name, order: Order) => drive(name, poolConf, order, 'start disk#1');
  const [file, isUsed] = ['/run/pool/safe/file', /^failed: .*in use on node/];
  expect(await start('node1', proved)).toBe('done');
  await sh('node1', `echo first >${file} && zpool sync shared`);
  expect(await start('node2', proved)).toMatch(isUsed);

  await pair.node1.kill();
  const booting = pair.boot('node1');
  expect(await start('node2', {epoch: 3})).toMatch(/^failed: .*confirm-dead node1/);
  expect(await start('node2', proved)).toBe('done');
  await sh('node2', `echo second >>${file} && zpool sync shared`);
  await booting;
  expect(await start('node1', proved)).toMatch(isUsed);

  await pair.node2.kill();
  expect(await start('node1', proved)).toBe('done');
  expect(await sh('node1', `cat ${file}`)).toBe('first\nsecond');
});
