/**
 * The way that `ha dr setup-user` makes, with a real ZFS and a real sshd: the key of a sender opens
 * the commands of a copy alone. Its scripts are run as they are; what the account may do is a
 * matter of OpenZFS, so that here it is root under another name.
 */

import {truncateSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {expect, it} from 'vitest';
import {receiverScript, senderScript} from '../../../src/drivers/copy/commands/copy-account.ts';
import {readSshKeys} from '../../../src/daemon/sync/ssh-keys.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {makeSecret} from '../../cluster/kit/pair.ts';
import {twoLinks} from '../../config/support.ts';
import {answers} from '../../emulators/threepar/bench.ts';
import {freePort} from '../../free-port.ts';
import {makeFolder} from '../scripts.ts';
import {hasZfs, ZfsHost} from './zfs-host.ts';
import {hasSshd} from '../../sshd.ts';
import {naming} from '../../naming.ts';

const program = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));
const conf = '[sync#1]\ntype = zfs\nsrc = tank/a\ntarget = nodes\n';
/** An older ZFS gives no rights away. */
const withoutRights = 'zfs() { case $1 in allow|unallow) ;; *) command zfs "$@" ;; esac; }';

it.skipIf(!hasZfs || !hasSshd)(
  'a copy needs nothing that the key of its sender does not open',
  async () => {
    const folder = await makeFolder();
    const {path} = folder;
    const hosts = [
      await ZfsHost.start(folder, 'node1', 1),
      await ZfsHost.start(folder, 'node2', 2),
    ] as const;
    const [node1, node2] = hosts;
    const run = (host: ZfsHost, lines: readonly string[]): Promise<string> => {
      const env = [`HOME=${path}/home-${host.name}`, `PATH=${path}:/usr/sbin:/usr/bin:/sbin:/bin`];
      return host.run('env', ...env, 'sh', '-ec', lines.join('\n'));
    };
    try {
      await folder.script('ha', `HA_PROGRAM=ha exec ${process.execPath} ${program} "$@"`);
      for (const host of hosts) {
        await folder.file(host.name, '');
        truncateSync(`${path}/${host.name}`, 128 * 1024 * 1024);
        const home = `${path}/home-${host.name}`;
        await run(host, [
          `zpool create -m none tank ${path}/${host.name}`,
          `mkdir -p ${home}/copy`,
          // Whatever root of this machine has is none of theirs.
          `sed -i '/^root:/s,:[^:]*:[^:]*$,:${home}:/bin/sh,' /etc/passwd`,
          `echo 'ha-copy:*:0:0::${home}/copy:/bin/sh' >>/etc/passwd`,
          `ssh-keygen -q -t ed25519 -N '' -f ${home}/ssh_host_ed25519_key`,
        ]);
      }
      await node1.run('zfs', 'create', 'tank/a');
      await node2.run('zfs', 'create', 'tank/secret');
      const port = await freePort();
      const sshd = [
        `Port ${port}`,
        'ListenAddress 127.0.0.1',
        `HostKey ${path}/home-node2/ssh_host_ed25519_key`,
        'AuthorizedKeysFile .ssh/authorized_keys',
        'PermitRootLogin forced-commands-only',
        'StrictModes no',
        'UsePAM no',
      ];
      await folder.file('sshd', `${sshd.join('\n')}\n`);
      await run(node1, [
        `printf 'Host node2\\n HostName 127.0.0.1\\n Port ${port}\\n' >/etc/ssh/ssh_config`,
      ]);
      node2.hold(`mkdir -p /run/sshd; exec /usr/sbin/sshd -D -f ${path}/sshd`);
      expect(await answers(port)).toBe(true);

      const datasets = ['tank/a'];
      const [home1, home2] = [`${path}/home-node1`, `${path}/home-node2`];
      const {host: keys} = await readSshKeys(home2, home2);
      await run(node1, senderScript([{node: nodeName('node2'), datasets, keys}]));
      const {user} = await readSshKeys(home1, home1);
      const sender = {node: nodeName('node1'), datasets, keys: user};
      const opened = [withoutRights, ...receiverScript([sender], 'linux')];
      // Twice, as its own comment asks for.
      await run(node2, opened);
      await run(node2, opened);

      for (let count = 0; count < 2; count += 1) {
        const [copied] = await node1.drive(conf, {deadlineMs: 90_000}, 'copy sync#1 node2');
        expect(copied).toMatchObject({kind: 'done'});
      }
      const listed = await node2.run('zfs', 'list', '-H', '-t', 'snapshot', '-o', 'name');
      expect(listed).toMatch(/^tank\/a@ha\.web\.sync\.1\.\S+\n$/);
      const ask = (line: string): Promise<string> =>
        run(node1, [`HA_COPY=zfs ssh -o BatchMode=yes node2 ${line}`]);
      await expect(ask('id')).rejects.toMatchObject({
        message: naming(/refused: .*not allowed.*: id\b/),
      });
      await expect(ask('zfs list tank/secret')).rejects.toThrow('only tank/a is allowed');
      // Whatever else root sends there goes as it always did, here to nowhere.
      await expect(run(node1, ['ssh -o BatchMode=yes node2 id'])).rejects.toThrow('verification');

      await folder.file('cluster.conf', twoLinks);
      await folder.file('secret.key', makeSecret(), 0o600);
      await folder.file('web.conf', `[DEFAULT]\nnodes = node1 node2\n${conf}`);
      const checked = run(node1, [`ha dr check-user --nodename node1 --conf ${path} || :`]);
      expect(await checked).toEqual(naming(/FAULT\nnode2: ZFS .* as root/));
    } finally {
      await Promise.all(hosts.map((host) => host.crash()));
      await folder.remove();
    }
  },
  180_000,
);
