/**
 * The guide to disaster recovery with ZFS, iSCSI and VMware: a nightly copy, a test on a clone
 * under the disk's own identity, another point in time, and the loss of the first site. The guide
 * plays on OpenSolaris. This plays on Linux with zfs-fuse and tgtd, and the disk is a file.
 */

import {existsSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {describe, expect} from 'vitest';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {prepareZfs} from '../cluster/kit/zfs-pair.ts';
import {naming} from '../naming.ts';

const inquire = fileURLToPath(new URL('../cluster/kit/inquire.ts', import.meta.url));
const iqn = 'iqn.1986-03.com.sun:02:ss1-zstore0';
const naa = '600144f0c49b910000004cbd12340abc';
const [production, recovery] = ['iqn.1998-01.com.vmware:vh1.0', 'iqn.1998-01.com.vmware:vh0.0'];
const times = '59 23 * * *';

const options = {
  disk: 'none',
  links: 1,
  timeout: '30s',
  members: ['nodes = node1', 'drpnodes = node2'],
  resources: `[sync#1]
type = zfs
src = tank/web
target = drpnodes
schedule = ${times}
keep_dst = hourly=24
[fs#1]
type = zfs
dev = tank/web
mnt = /run/web
[share#1]
type = iscsi
dev = /run/web/lun0
iqn = ${iqn}
lun = 3
naa = ${naa}
clients = ${production}
clients@node2 = ${recovery}`.split('\n'),
} as const;

async function story(pair: Pair): Promise<void> {
  const sh = (name: string, line: string) => pair.node(name).must(['sh', '-ec', line]);
  const ha = async (name: string, line: string): Promise<string> =>
    pair.node(name).must(['ha', ...line.split(' ')], {deadlineMs: 300_000});
  const seenBy = async (client: string): Promise<unknown> =>
    JSON.parse(await pair.node('node2').must([process.execPath, inquire, iqn, '3', client]));
  await prepareZfs(pair);
  await pair.start();
  await pair.untilRuns('node1', 'node2');

  // The whole line of the crontab is refused, and the screen says what to write.
  const whole = `s,${times.replaceAll('*', '[*]')},& ./zfs-daily.sh zfs-daily.rpl,`;
  const typed = `cp -a "\${HA_CONF:-/etc/ha}/." /run/typed; sed -i '${whole}' /run/typed/web.conf`;
  const checked = await sh('node1', `${typed}; ha check --conf /run/typed 2>&1 || :`);
  expect(checked.replaceAll(/\s+/g, ' ')).toContain(`"${times}"`);
  expect(await ha('node1', 'schedule web')).toEqual(naming('sync#1', '23:59'));

  for (const night of ['one', 'two']) {
    await sh('node1', `echo ${night} >/run/web/night`);
    await ha('node1', 'sync update web');
  }
  const [first] = (await sh('node2', 'zfs list -H -t snapshot -o name -s name')).split('\n');
  const clone = '/run/ha/trial/web/sync.1/night';
  await ha('node2', 'dr test web');
  expect(await seenBy(recovery)).toMatchObject({naa});
  expect(await seenBy(production)).toEqual(expect.any(String));
  expect(await sh('node2', `cat ${clone}; echo tested >${clone}`)).toBe('two\n');

  // Writes to the clone do not disturb the copies.
  await sh('node1', 'echo three >/run/web/night');
  await ha('node1', 'sync update web');
  await ha('node2', `dr test web --move ${first!.split('@')[1]!}`);
  expect(await sh('node2', `cat ${clone}`)).toBe('one\n');
  expect(await seenBy(recovery)).toMatchObject({naa});
  await ha('node2', 'dr test web --end');

  await sh('node1', 'echo lost >/run/web/night');
  await pair.powerOff('node1');
  await pair.untilPeer('node2', 'node1', 'silent');
  const unproved = await pair.ha('node2', 'start', 'web', '--node', 'node2', '--yes');
  expect(unproved.code).toBe(106);
  expect(unproved.stderr).toContain('ha explain web');
  expect((await pair.ha('node2', 'explain', 'web')).stdout).toContain('ha confirm-dead node1');
  await ha('node2', 'confirm-dead node1 --i-have-checked');
  await ha('node2', 'start web --node node2 --yes');
  expect(await sh('node2', 'cat /run/web/night')).toBe('three\n');
  expect(await seenBy(recovery)).toMatchObject({naa});
  expect(pair.doubleOwners()).toEqual([]);
}

describe.skipIf(!existsSync('/sbin/zfs-fuse') || !existsSync('/usr/sbin/tgtd'))('the guide', () => {
  pairTest('to ZFS, iSCSI and a disaster site plays to its end', options, story);
});
