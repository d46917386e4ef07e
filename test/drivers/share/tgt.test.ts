/** Disks over the network by a real tgtd, and what a client of iSCSI sees of them. */

import {spawn, spawnSync, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {constants, existsSync, truncateSync} from 'node:fs';
import {chmod, mkdir, readdir, readFile, readlink, rename} from 'node:fs/promises';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {IscsiShare} from '../../../src/drivers/share/iscsi/type.ts';
import {createIscsiShareDriver} from '../../../src/drivers/share/iscsi/driver.ts';
import {inquire} from '../../../src/drivers/share/iscsi/inquiry.ts';
import {hideLuns, placeOf, showLuns} from '../../../src/drivers/share/iscsi/trial-luns.ts';
import type {Driver} from '../../../src/failover/types.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {compileInitiator} from '../../emulators/scsi.ts';
import {answers} from '../../emulators/threepar/bench.ts';
import {freePort} from '../../free-port.ts';
import {must} from '../../cluster/harness/command.ts';
import {askReady, contextFor, fsResource, makeFolder, serviceOf, type Folder} from '../scripts.ts';
import {inShort} from '../in-short.ts';
import {naming} from '../../naming.ts';
import {begun} from '../../../src/drivers/kit/context.ts';

const name = 'iqn.1998-01.com.vmware:vh0';
const hasTgt = existsSync('/usr/sbin/tgtd') && process.getuid?.() === 0;

describe.skipIf(!hasTgt)('a disk over the network', {timeout: 60_000}, () => {
  let folder: Folder;
  let server: ChildProcess;
  let launch: () => Promise<void>;
  const clients: ChildProcess[] = [];
  let driver: Driver<IscsiShare>;
  let port: number;
  let share: IscsiShare;
  let admin: string;

  beforeAll(async () => {
    folder = await makeFolder();
    port = await freePort();
    // Its control socket has a number of its own, of 15 bits: another one may run here.
    const control = String(100 + (port % 30_000));
    const words = ['-f', '-C', control, '--iscsi', `portal=127.0.0.1:${port}`];
    launch = async () => {
      server = spawn('/usr/sbin/tgtd', words, {stdio: 'ignore'});
      expect(await answers(port)).toBe(true);
    };
    await launch();
    admin = await folder.script('tgtadm', `exec /usr/sbin/tgtadm -C ${control} "$@"`);
    driver = createIscsiShareDriver({node: nodeName('node1'), programs: {tgtadm: admin}});
    const device = await folder.file('lun0', '');
    truncateSync(device, 1 << 20);
    share = {
      ...baseDefaults,
      rid: resourceId('share#1'),
      type: 'share.iscsi',
      startMs: 20_000,
      stopMs: 20_000,
      probeMs: 20_000,
      place: {file: 'web.conf', line: 1},
      device,
      iqn: 'iqn.2026-11.net.example:lun0',
      lun: 3,
      identity: {
        naa: '600144f0c49b910000004cbd12340abc',
        serial: 'SN0001',
        vendor: 'SUN',
        product: 'COMSTAR',
      },
      clients: ['192.0.2.5'],
      clientsElsewhere: [],
      server: 'tgt',
      portals: [],
      chap: null,
    };
  });

  /** It does not heed SIGTERM while it has targets. */
  const crash = async (): Promise<void> => {
    const over = once(server, 'exit');
    server.kill('SIGKILL');
    await over;
  };

  afterAll(async () => {
    for (const client of clients) client.kill();
    await crash();
    await folder.remove();
  });

  const probe = async (one: IscsiShare): Promise<string> => {
    return inShort(await driver.probe(one, contextFor(one)));
  };
  const start = (one: IscsiShare) => driver.start(one, contextFor(one, {deadlineMs: 20_000}));
  const stop = (one: IscsiShare) => driver.stop(one, contextFor(one, {deadlineMs: 20_000}));
  const ask = ({iqn, lun}: IscsiShare, initiator = name) =>
    inquire({host: '127.0.0.1', port, iqn, lun, initiator}, 5_000);
  const nobody = /refused the login|closed the connection/;

  it('is opened to its clients once it is what they know, and to nobody else', async () => {
    expect(await probe(share)).toBe('down: iqn.2026-11.net.example:lun0 is not served');
    expect((await askReady(driver, share)).word).toBe('ready');
    expect((await askReady(driver, {...share, device: '/dev/lost'})).word).toBe('not-ready');
    const served = `${share.device} is served as naa.600144f0c49b910000004cbd12340abc`;
    expect(await start(share)).toMatchObject({kind: 'done', detail: served});
    expect(await probe(share)).toBe(`up: ${served}`);
    // This host is none of them.
    expect(await ask(share)).toMatch(nobody);
    expect(await start(share)).toMatchObject({
      kind: 'done',
      detail: `${share.iqn} is already served`,
    });
    expect(await stop(share)).toMatchObject({kind: 'done'});
    expect(await probe(share)).toMatch(/^down/);
    expect(await stop(share)).toMatchObject({kind: 'done'});
  });

  it('says over the wire what it is known as', async () => {
    const open = {...share, clients: ['ALL']};
    expect(await start(open)).toMatchObject({kind: 'done'});
    expect(await ask(open)).toEqual(share.identity);
    await stop(open);
  });

  it('has each write on the disk before the client hears of it', async () => {
    expect(await start(share)).toMatchObject({kind: 'done'});
    const open = `/proc/${server.pid}/fd`;
    const flags: number[] = [];
    for (const file of await readdir(open)) {
      // It may still be closing the connection of the last tgtadm.
      if ((await readlink(`${open}/${file}`).catch(() => null)) !== share.device) continue;
      const info = await readFile(`/proc/${server.pid}/fdinfo/${file}`, 'utf8');
      flags.push(Number.parseInt(/^flags:\s*(\d+)$/m.exec(info)![1]!, 8));
    }
    expect(flags.map((each) => each & constants.O_SYNC)).toEqual([constants.O_SYNC]);
    await stop(share);
  });

  it('lets in whom it names, and with a secret nobody without it', async () => {
    const named = {...share, clients: [name]};
    expect(await start(named)).toMatchObject({kind: 'done'});
    expect(await ask(named)).toEqual(share.identity);
    expect(await ask(named, `${name}1`)).toMatch(nobody);
    await stop(named);
    expect(await start({...named, clients: [name, '192.0.2.5']})).toMatchObject({
      code: 'unsupported',
      detail: naming('addresses', 'names'),
    });

    const file = await folder.file('chap', 'correct-horse-battery\n', 0o644);
    const proven = {...named, chap: {user: 'web', file}};
    expect((await start(proven)).detail).toEqual(naming(`chmod 600 ${file}`));
    await chmod(file, 0o600);
    const context = contextFor(proven, {deadlineMs: 20_000});
    expect(await driver.start(proven, context)).toMatchObject({kind: 'done'});
    expect(context.lines.join('\n')).not.toContain('horse');
    expect(await ask(proven)).toMatch(nobody);
    await stop(proven);
    const accounts = ['--lld', 'iscsi', '--op', 'show', '--mode', 'account'];
    expect(spawnSync(admin, accounts, {encoding: 'utf8'}).stdout).not.toContain('web');
  });

  it('is not opened where it turns out to be another one', async () => {
    const lying = await folder.script(
      'lying',
      `case "$*" in *scsi_id=*) set -- $(echo "$*" | sed s/scsi_id=6001/scsi_id=6002/);; esac\n` +
        `exec ${admin} "$@"`,
    );
    const other = createIscsiShareDriver({node: nodeName('node1'), programs: {tgtadm: lying}});
    const outcome = await other.start(share, contextFor(share, {deadlineMs: 20_000}));
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toEqual(naming('lun 3', 'naa', /"600244f0/));
    expect(await probe(share)).toMatch(/^down/);
  });

  it('never takes the place of a target of that name that is another one', async () => {
    await start(share);
    const moved = {...share, device: await folder.file('other', 'x'.repeat(4_096))};
    const refused = await start(moved);
    expect((await askReady(driver, moved)).word).toBe('not-ready');
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toContain(`its lun 3 is ${share.device}, not ${moved.device}`);
    expect(await probe(share)).toMatch(/^up/);
    await stop(share);
  });

  it('is shown from a clone to clients of this site, and gives way to the service', async () => {
    const clone = await folder.file('clone', '');
    truncateSync(clone, 1 << 20);
    const mount = fsResource({fsType: 'zfs', device: 'tank/web', mountPoint: folder.path});
    const trials = `${folder.path}/trial/web/sync.1`;
    await mkdir(trials, {recursive: true});
    await rename(clone, `${trials}/lun0`);
    const place = {source: 'tank/web', root: 'dr/web', trial: 'dr/web.trial', folder: trials};
    const zfs = await folder.script('zfs', `printf 'dr/web\\t%s\\n' "$(cat ${folder.path}/kept)"`);
    await folder.file('kept', '-');
    const host = {node: nodeName('dr1'), programs: {tgtadm: admin, zfs}};
    const at = (one: IscsiShare) => {
      const service = serviceOf([mount, one]);
      return {host, place, context: begun(contextFor(one, {service, deadlineMs: 20_000}))};
    };
    const own = {...share, clients: [name]};
    const lines = await showLuns(at(own));
    expect(lines).toEqual([
      `${share.iqn} lun 3, naa.${share.identity.naa}, for ${name}:`,
      `  iscsiadm -m node -T ${share.iqn} -p dr1 -o new -l`,
    ]);
    expect(await ask(own)).toEqual(share.identity);
    expect(await probe(own)).toEqual(naming(/^down busy: /, share.iqn, 'ha dr test'));
    expect(await start(own)).toMatchObject({kind: 'done', detail: expect.stringMatching(/served/)});
    // It is the service's now, and the end of the test leaves it alone.
    expect(await hideLuns(at(own))).toBe(null);
    expect(await probe(own)).toMatch(/^up/);
    expect(await showLuns(at(own))).toEqual(naming(own.iqn, 'lun 3', 'unchanged'));
    await stop(own);

    expect(await showLuns(at({...own, clientsElsewhere: [name]}))).toEqual([
      naming('share#1', name, '"clients@dr1"'),
    ]);
    await folder.file('kept', `${share.iqn} 3 600144f0 SN0001 SUN COMSTAR`);
    expect(await showLuns(at(own))).toEqual(naming('dr/web', 'zfs inherit ha:lun.share.1 dr'));
    expect(await probe(own)).toMatch(/^down/);
  });

  it('comes back as the same disk after its daemon was restarted under a client', async () => {
    const own = {...share, clients: [name]};
    await start(own);
    const program = await compileInitiator(folder.path);
    const login = async (): Promise<readonly string[]> => {
      const socket = `${folder.path}/client`;
      const url = `iscsi://127.0.0.1:${port}/${own.iqn}/${own.lun}`;
      const client = spawn(program, ['serve', url, name, socket], {stdio: ['pipe', 'pipe', 2]});
      clients.push(client);
      expect(String(await once(client.stdout!, 'data'))).toBe('ready\n');
      return [program, 'io', socket];
    };
    await must([...(await login()), 'write', '7', 'kept']);
    expect(await probe(own)).toMatch(/^up/);

    // As far as the unit of systemd comes where somebody is logged in.
    const state = ['--op', 'update', '--mode', 'target', '--tid', '1', '-n', 'state', '-v'];
    await must([admin, '--lld', 'iscsi', ...state, 'offline']);
    expect(await probe(own)).toBe(`unknown mismatch: ${own.iqn}: its lun 3 is offline`);
    await crash();
    expect(await probe(own)).toEqual(naming(/^unknown: /, 'systemctl start tgt'));
    await launch();
    expect(await probe(own)).toEqual(naming(/^down absent: /, own.iqn));
    // A restart in place stops first what it found dead.
    expect(await stop(own)).toMatchObject({kind: 'done'});
    expect(await start(own)).toMatchObject({kind: 'done'});
    expect(await ask(own)).toEqual(own.identity);
    expect(await must([...(await login()), 'read', '7'])).toBe('kept\n');
    await stop(own);
    expect(await probe(own)).toBe(`down: ${own.iqn} is not served`);
  });

  it('is not known where the daemon of tgt is down, or speaks another language', async () => {
    const odd = await folder.script('odd', 'echo "tgtadm 9: targets: none"');
    const host = {node: nodeName('node1'), programs: {tgtadm: odd}};
    expect(await createIscsiShareDriver(host).probe(share, contextFor(share))).toMatchObject({
      state: 'unknown',
      detail: naming('tgtadm', '"tgtadm 9: targets: none"'),
    });
    const gone = await folder.script('gone', 'exec /usr/sbin/tgtadm -C 1 "$@"');
    const other = createIscsiShareDriver({node: nodeName('node1'), programs: {tgtadm: gone}});
    const {state, detail} = await other.probe(share, contextFor(share));
    expect(state).toBe('unknown');
    expect(detail).toEqual(naming('systemctl start tgt'));
  });
});

it.each([
  ['/dev/zvol/tank/web/lun0', '/dev/zvol/dr/web.trial/lun0', 'dr/web/lun0'],
  ['/dev/zvol/rdsk/tank/web', '/dev/zvol/rdsk/dr/web.trial', 'dr/web'],
  ['/dev/zvol/dr/web/a b', '/dev/zvol/dr/web.trial/a b', 'dr/web/a b'],
  ['/srv/sub/lun0', '/trial/sub/lun0', 'dr/web/sub'],
])('the disk %j is %j in the clone', (device, expected, dataset) => {
  const resources = [fsResource({fsType: 'zfs', device: 'tank/web/sub', mountPoint: '/srv/sub'})];
  const place = {source: 'tank/web', root: 'dr/web', trial: 'dr/web.trial', folder: '/trial'};
  expect(placeOf(device, {resources}, place)).toEqual({device: expected, copy: dataset});
  expect(placeOf('/dev/zvol/tank/webs/lun0', {resources}, place)).toBe(null);
  expect(placeOf('/srv/subs', {resources}, place)).toBe(null);
});
