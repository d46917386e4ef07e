/** The guard under the shipped unit and a real systemd. The other node runs in the same machine. */

import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {makeSecret} from '../cluster/kit/pair.ts';
import {hasNspawn, startMachine, type Machine} from '../drivers/systemd-machine.ts';
import {eventually} from '../eventually.ts';

const root = fileURLToPath(new URL('../..', import.meta.url)).replace(/\/$/, '');
const deadlineMs = 180_000;
const program = '/usr/lib/understudy/bin/ha';

const cluster = `[cluster]
nodes = inside other
peer_port@other = 7002
[hb#1]
type = unicast
address = 127.0.0.1
port@inside = 7003
port@other = 7004
[hb#2]
type = disk
device = /var/disk
lease = 5m
[web]
listen@other = 7781
`;

const layout = `
mkdir -p $root/usr/lib $root/etc/systemd/system/ha.service.d
ln -s ${root} $root/usr/lib/understudy
cp ${root}/conf/systemd/ha.service $root/etc/systemd/system/
printf '[Service]\\nWatchdogSec=3s\\n' >$root/etc/systemd/system/ha.service.d/test.conf
rm -rf $root/etc/ha $root/var/lib/ha; mkdir $root/etc/ha
echo inside >$root/etc/hostname
printf '${makeSecret()}' >$root/etc/ha/secret.key
printf '${cluster}' >$root/etc/ha/cluster.conf
printf '[DEFAULT]\\nnodes = inside other\\n[app#1]\\ntype = simple\\nstart = /bin/sleep 9999\\n' \\
  >$root/etc/ha/web.conf
chmod 600 $root/etc/ha/*; cp -a $root/etc/ha $root/etc/other
truncate -s 16M $root/var/disk
`;
const places = '--nodename other --conf /etc/other --state /var/lib/other --run /run/other';

describe.skipIf(!hasNspawn)('the guard of the shipped unit', {timeout: 2 * deadlineMs}, () => {
  let machine: Machine;
  const inside = async (line: string): Promise<string> => (await machine.inside(line)).trim();
  const mainPid = (): Promise<string> => inside('systemctl show --property=MainPID --value ha');
  const guardPid = async (): Promise<string> =>
    (await inside('cd /run/ha; echo guard.*')).replace('guard.', '');
  const workers = (): Promise<string> => inside('pgrep -f "^/bin/sleep 9999"');

  async function untilStarted(): Promise<void> {
    await eventually(async () => {
      const status: unknown = JSON.parse(await inside(`${program} status --json || true`));
      const web = {instances: {inside: {state: 'STARTED'}}};
      expect(status).toMatchObject({stale: null, services: {web}});
    }, deadlineMs);
  }

  beforeAll(async () => {
    const other = `[Service]\nExecStart=${program} daemon ${places}\n`;
    machine = await startMachine({'other.service': other}, {binds: [root], layout});
    await inside('systemctl start ha other');
    await untilStarted();
  }, 2 * deadlineMs);
  afterAll(() => machine.remove());

  test.each([
    ['is killed', 'kill -KILL DAEMON'],
    ['hangs until systemd kills it', 'kill -STOP DAEMON'],
    ['is killed and restarted by hand', 'kill -KILL DAEMON; systemctl restart ha'],
    ['dies with its terminal', 'kill -HUP GUARD; kill -INT GUARD; kill -KILL DAEMON'],
  ])('stays, and so does the service, if the daemon %s', async (_, line) => {
    const [daemon, guard, before] = [await mainPid(), await guardPid(), await workers()];
    expect(await inside(`ps -o sid= -p ${guard}`)).toBe(guard);
    await inside(line.replace('DAEMON', daemon).replaceAll('GUARD', guard));
    await eventually(async () => expect([daemon, '0']).not.toContain(await mainPid()), deadlineMs);
    await untilStarted();
    expect([await guardPid(), await workers()]).toEqual([guard, before]);
  });

  test('leaves the HTTP port open after --keep, and the next start replaces it', async () => {
    const ask = 'curl --noproxy "*" -s -m 9 -w "%{http_code}" 127.0.0.1:7780/service/web || true';
    const healthy = async (): Promise<void> => expect(await inside(ask)).toBe('STARTED\n200');
    const ports = 'pgrep -x ha-web';
    const other = await inside('systemctl show --property=MainPID --value other');
    // No port is left that has outlived its daemon.
    const replaced = async (): Promise<void> => {
      const own = await inside(`${ports} -P ${await mainPid()}`);
      const expected = [own, await inside(`${ports} -P ${other}`)];
      expect(new Set((await inside(ports)).split('\n'))).toEqual(new Set(expected));
    };
    await eventually(replaced, deadlineMs);
    await eventually(healthy, deadlineMs);
    await inside(`${program} daemon stop --keep --yes`);
    await eventually(async () => expect(await mainPid()).toBe('0'), deadlineMs);
    await healthy();
    await inside('systemctl start ha');
    await eventually(replaced, deadlineMs);
    await eventually(healthy, deadlineMs);
  });

  test('gives its service the ordinary priority', async () => {
    expect(await inside(`ps -o ni= -p ${await mainPid()}`)).toBe('-15');
    expect(await inside(`ps -o ni= -p ${await workers()}`)).toBe('0');
  });
});
