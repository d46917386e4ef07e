/**
 * Copies without root at the receiver: the script that `ha dr setup-user` prints, run by a real
 * shell, gives the account what copies ask for, and nothing more.
 */

import {execFile} from 'node:child_process';
import {mkdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs';
import {promisify} from 'node:util';
import {expect, test} from 'vitest';
import {accountFaults} from '../../../src/drivers/copy/commands/account-faults.ts';
import {receiverScript} from '../../../src/drivers/copy/commands/copy-account.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {copyRights} from '../../../src/drivers/copy/zfs/rules/rights.ts';
import {emptyDataset} from '../../emulators/openzfs/dataset.ts';
import {makeFolder} from '../scripts.ts';
import {makeZfsRig, zfsCopy} from './zfs-rig.ts';
import {naming} from '../../naming.ts';

test('an account has the rights that copies need, and in the end no others', async () => {
  const rig = await makeZfsRig();
  const host = await makeFolder();
  const {pair} = rig;
  pair.user = 'ha-copy';
  try {
    mkdirSync(`${host.path}/bin`);
    for (const name of ['id', 'useradd', 'usermod', 'ha']) {
      writeFileSync(`${host.path}/bin/${name}`, '#!/bin/sh\n', {mode: 0o755});
    }
    symlinkSync(pair.programs['far-zfs']!, `${host.path}/bin/zfs`);
    const sender = {node: nodeName('node1'), datasets: [zfsCopy.dst], keys: ['ssh-ed25519 AAAA']};
    const script = receiverScript([sender], 'linux').join('\n');
    const setUp = async (): Promise<void> => {
      const env = {PATH: `${host.path}/bin:/usr/bin:/bin`};
      await promisify(execFile)('sh', ['-e', '-c', script], {cwd: host.path, env});
    };
    const ask = async (words: readonly string[]) => {
      const {code, out, err} = pair.node2.run(words, {user: pair.user});
      return {kind: 'exited', code, stdout: out, stderr: err} as const;
    };
    const faults = (): Promise<readonly string[]> =>
      accountFaults([zfsCopy.dst], {ask, user: pair.user, platform: 'linux'});

    expect((await rig.copy()).detail).toContain('permission denied');
    await setUp();
    expect(await faults()).toEqual([]);
    // The account does not exist on this host, so its folder has the name as it is written.
    const forced = `${host.path}/bin/ha dr serve dr/site/a`;
    expect(readFileSync(`${host.path}/~ha-copy/.ssh/authorized_keys`, 'utf8')).toBe(
      `restrict,command="${forced}" ssh-ed25519 AAAA node1\n`,
    );
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    expect(await faults()).toMatchSnapshot();
    await setUp();
    expect(await faults()).toEqual([]);
    rig.source().data = 'two';
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    rig.target().data = 'theirs';
    expect(await rig.copy(zfsCopy, {forced: true})).toMatchObject({kind: 'done'});
    expect(rig.target()).toMatchObject({data: 'two', properties: {readonly: 'on'}});
    expect(rig.target().snapshots).toHaveLength(1);
    expect([...pair.node2.asked].toSorted()).toEqual(copyRights);

    pair.node1.datasets.set('tank/a/safe', emptyDataset({encrypted: true, key: 'one'}));
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    // An account that release 0.4 has set up.
    pair.node2.grants = pair.node2.grants.map((one) => ({...one, rights: [...copyRights]}));
    expect(await faults()).toEqual([]);
    expect((await rig.copy()).detail).toEqual(naming('dr/site/a/safe', 'ha dr setup-user | sh'));

    pair.node2.grants = pair.node2.grants.map((one) => ({...one, below: false}));
    expect(await faults()).toEqual([
      naming(/^dr\/site\/a: /, 'lacks', new RegExp(`: ${copyRights.join(',')}$`)),
    ]);
  } finally {
    await rig.end();
    await host.remove();
  }
});
