/**
 * What we rely on of the programs that serve disks. tgtd is Debian's own (1.0.85), on a port and a
 * control socket of its own. Of the others there is what they print, made from the formats in their
 * sources, which are named beside it.
 */

import {spawn, spawnSync, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {existsSync, truncateSync} from 'node:fs';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {IscsiShare} from '../../src/drivers/share/iscsi/type.ts';
import {comstar} from '../../src/drivers/share/iscsi/comstar.ts';
import {ctld} from '../../src/drivers/share/iscsi/ctld.ts';
import {createIscsiShareDriver} from '../../src/drivers/share/iscsi/driver.ts';
import {iscsitgt} from '../../src/drivers/share/iscsi/iscsitgt.ts';
import type {Look} from '../../src/drivers/share/iscsi/server-types.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {contextFor, makeFolder, type Folder} from '../drivers/scripts.ts';
import {compileInitiator} from '../emulators/scsi.ts';
import {answers} from '../emulators/threepar/bench.ts';
import {freePort} from '../free-port.ts';

const client = 'iqn.1998-01.com.vmware:vh0';
const share: IscsiShare = {
  ...baseDefaults,
  rid: resourceId('share#1'),
  type: 'share.iscsi',
  startMs: 20_000,
  stopMs: 20_000,
  probeMs: 20_000,
  place: {file: 'web.conf', line: 1},
  device: '/dev/zvol/tank/lun0',
  iqn: 'iqn.2026-11.net.example:lun0',
  lun: 3,
  identity: {
    naa: '600144f0c49b910000004cbd12340abc',
    serial: 'SN0001',
    vendor: 'SUN',
    product: 'COMSTAR',
  },
  clients: [client],
  clientsElsewhere: [],
  server: null,
  portals: [],
  chap: null,
};

const hasTgt = existsSync('/usr/sbin/tgtd') && process.getuid?.() === 0;

describe.skipIf(!hasTgt)('tgtd', {timeout: 60_000}, () => {
  let folder: Folder;
  let server: ChildProcess;
  let port: number;
  let admin: string;
  let program: string;

  beforeAll(async () => {
    folder = await makeFolder();
    port = await freePort();
    const control = String(100 + (port % 30_000));
    const words = ['-f', '-C', control, '--iscsi', `portal=127.0.0.1:${port}`];
    server = spawn('/usr/sbin/tgtd', words, {stdio: 'ignore'});
    expect(await answers(port)).toBe(true);
    admin = await folder.script('tgtadm', `exec /usr/sbin/tgtadm -C ${control} "$@"`);
    truncateSync(await folder.file('lun0', ''), 1 << 20);
    program = await compileInitiator(folder.path);
  });
  afterAll(async () => {
    const over = once(server, 'exit');
    server.kill('SIGKILL');
    await over;
    await folder.remove();
  });

  /** Exit code and all that it says. */
  const tell = (words: string): string => {
    const all = ['--lld', 'iscsi', ...words.replace('DISK', `${folder.path}/lun0`).split(' ')];
    const {status, stdout, stderr} = spawnSync(admin, all, {encoding: 'utf8'});
    return `${status}: ${stdout}${stderr}`.trim();
  };

  it('refuses what is there already with 22, and takes what it has not seen', () => {
    const target = '--op new --mode target --tid 9 -T iqn.2026-11.net.example:rows';
    const disk = '--op new --mode logicalunit --tid 9 --lun 3 -b';
    const account = '--op new --mode account --user rows --password';
    const rows = [
      [target, /^0:$/],
      [target, /^22: tgtadm: this target already exists$/],
      [`${disk} DISK`, /^0:$/],
      [`${disk} DISK`, /^22: tgtadm: this logical unit number already exists$/],
      [`${disk.replace('3', '4')} DISKx`, /^22: tgtadm: invalid request$/],
      ['--op bind --mode target --tid 9 -I fd00::/64', /^0:$/],
      [`${account} first-of-secrets`, /^0:$/],
      // It keeps the first secret.
      [`${account} other-of-secrets`, /^22: tgtadm: this account already exists$/],
      ['--op delete --mode account --user rows', /^0:$/],
      ['--op delete --mode account --user rows', /^22: tgtadm: can't find the account$/],
      ['--op show --mode portal', /^0: Portal: 127\.0\.0\.1:\d+,1$/],
      ['--op delete --mode target --force --tid 9', /^0:$/],
      ['--op delete --mode target --force --tid 9', /^22: tgtadm: can't find the target$/],
    ] as const;
    expect(rows.map(([words]) => tell(words))).toEqual(
      rows.map(([, pattern]) => expect.stringMatching(pattern)),
    );
  });

  it('asks for the secret that is in the file now, whatever it was told before', async () => {
    tell('--op new --mode account --user web --password of-an-earlier-start');
    const file = await folder.file('chap', 'correct-horse-battery\n', 0o600);
    const host = {node: nodeName('node1'), programs: {tgtadm: admin}};
    const own: IscsiShare = {
      ...share,
      device: `${folder.path}/lun0`,
      server: 'tgt',
      chap: {user: 'web', file},
    };
    const driver = createIscsiShareDriver(host);
    const context = contextFor(own, {deadlineMs: 20_000});
    expect(await driver.start(own, context)).toMatchObject({kind: 'done'});
    const login = async (secret: string): Promise<string> => {
      const url = `iscsi://web%${secret}@127.0.0.1:${port}/${own.iqn}/${own.lun}`;
      const socket = `${folder.path}/client`;
      const words = ['serve', url, client, socket];
      const child = spawn(program, words, {stdio: ['pipe', 'pipe', 'ignore']});
      const said = once(child.stdout, 'data').then(String);
      const over = once(child, 'exit').then(() => 'refused');
      const first = await Promise.race([said, over]);
      child.kill();
      return first.trim();
    };
    expect(await login('of-an-earlier-start')).toBe('refused');
    expect(await login('correct-horse-battery')).toBe('ready');
    expect(await driver.stop(own, context)).toMatchObject({kind: 'done'});
  });
});

/** What a program prints, by the words that it is asked with. */
const printed = (texts: Readonly<Record<string, string>>): Look => ({
  root: '',
  ask: (argv, nothing) => {
    const text = texts[argv.join(' ')];
    if (text === undefined) return Promise.reject(new Error(`${argv.join(' ')}: not recorded`));
    return Promise.resolve(nothing?.test(text) === true ? '' : text);
  },
});

const there = {
  iqn: share.iqn,
  units: [{lun: 3, device: share.device, naa: share.identity.naa, isOnline: true}],
  clients: [client],
};

describe('what other targets print', () => {
  it('is read from ctladm and ctld of FreeBSD', async () => {
    // sys/cam/ctl/ctl.c, CTL_LUN_LIST; usr.sbin/ctld/kernel.c, kernel_lun_add (14.0).
    const disks = `<ctllunlist>
<lun id="0">
\t<backend_type>block</backend_type>
\t<lun_type>0</lun_type>
\t<size>20480</size>
\t<blocksize>512</blocksize>
\t<serial_number>SN0001          </serial_number>
\t<device_id>iSCSI Disk      SN0001         </device_id>
\t<num_threads>14</num_threads>
\t<naa>0x${share.identity.naa}</naa>
\t<file>${share.device}</file>
\t<ctld_name>${share.iqn},lun,3</ctld_name>
</lun>
</ctllunlist>
`;
    const own = `# ha: begin ${share.iqn}
auth-group "ha:${share.iqn}" {
\tinitiator-name "${client}"
}
# ha: end ${share.iqn}
`;
    const at = printed({
      'cat /etc/ctl.conf': own,
      'ctladm devlist -x': disks,
      'service ctld onestatus': 'ctld is running as pid 700.\n',
    });
    expect((await ctld.look(at, share)).targets).toEqual([there]);
  });

  it('is read from stmfadm and itadm of illumos', async () => {
    // usr/src/cmd/stmfadm/stmfadm.c and itadm/itadm.c: PROPS_FORMAT, VIEW_FORMAT, list_target.
    const guid = share.identity.naa.toUpperCase();
    const head = `${'TARGET NAME'.padEnd(61)}${'STATE'.padEnd(9)}${'SESSIONS'.padEnd(9)}\n`;
    const row = (key: string, value: string, width = 18): string =>
      `    ${key.padEnd(width)}: ${value}\n`;
    const view = [
      'View Entry: 0\n',
      row('Host group', client, 13),
      row('Target group', share.iqn, 13),
      row('LUN', '3', 13),
    ];
    const disk = [
      `LU Name: ${guid}\n`,
      row('Operational Status', 'Online'),
      row('Provider Name', 'sbd'),
      row('View Entry Count', '1'),
      row('Data File', share.device),
    ];
    const texts = {
      'itadm list-target': `${head}${share.iqn.padEnd(61)}${'online'.padEnd(9)}${'0'.padEnd(9)}\n`,
      'stmfadm list-lu -v': disk.join(''),
      'stmfadm list-hg -v': `Host Group: ${client}\n\tMember: ${client}\n`,
      'stmfadm list-tg -v': `Target Group: ${share.iqn}\n\tMember: ${share.iqn}\n`,
      [`stmfadm list-view -l ${guid}`]: view.join(''),
    };
    expect((await comstar.look(printed(texts), share)).targets).toEqual([there]);
    const none = {[`stmfadm list-view -l ${guid}`]: `stmfadm: ${guid}: no views found\n`};
    expect((await comstar.look(printed({...texts, ...none}), share)).targets).toEqual([
      {...there, units: [], clients: []},
    ]);
    const portals = {
      'itadm list-tpg -v san0': `san0\n    portals:\t[fd00::1]:3260,192.0.2.1:3260\n`,
    };
    expect(await comstar.portal(printed(portals), {...share, portals: ['san0']})).toEqual({
      host: 'fd00::1',
      port: 3260,
    });
  });

  it('is read from svccfg of OpenSolaris', async () => {
    // svccfg(8), listprop: name, type and value in columns; the groups of iscsitgtd (b134).
    const rows = [
      ['target_lun0', 'configuration', ''],
      ['target_lun0/iscsi-name', 'astring', share.iqn],
      ['target_lun0/acl-list', 'astring', 'vh0.0'],
      ['initiator_vh0.0', 'configuration', ''],
      ['initiator_vh0.0/iscsi-name', 'astring', client],
      ['param_lun0_3', 'parameter', ''],
      ['param_lun0_3/guid', 'astring', `0x${share.identity.naa}`],
      ['param_lun0_3/backing-store', 'astring', share.device],
      ['param_lun0_3/status', 'astring', 'online'],
    ];
    const text = rows.map(([name, type, value]) => `${name!.padEnd(36)} ${type}  ${value}\n`);
    const at = printed({'svccfg -s iscsitgt listprop': text.join('')});
    expect((await iscsitgt.look(at, share)).targets).toEqual([there]);
  });
});
