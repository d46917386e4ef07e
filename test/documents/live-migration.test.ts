/** The recipe for a live migration, with libvirt, QEMU without KVM, and ssh between the hosts. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import type {JournalRecord} from '../../src/journal/types.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {partBlocks} from '../recipes/kit/blocks.ts';
import {Machine} from '../recipes/kit/machine.ts';
import {readyMs, untilReady} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';

const blocks = partBlocks('docs/recipes/containers-and-guests.md#live-migration-of-a-guest');
const disk = '/dev/disk/by-id/wwn-0x5000c500a1b2c3d4';
const virsh = 'virsh -c qemu:///system';

/** A guest of one sector. It writes B to its serial port, and then a dot twice a second. */
const program = [
  'baf803 b042 ee fb', // mov dx, 0x3f8; mov al, 'B'; out dx, al; sti
  'b90900 f4 e2fd', // again: mov cx, 9; wait: hlt; loop wait
  'b02e ee ebf5', // mov al, '.'; out dx, al; jmp again
];

const definition = `<domain type='qemu'>
<name>vm</name>
<uuid>11111111-2222-3333-4444-555555555555</uuid><memory unit='MiB'>32</memory>
<os><type arch='x86_64' machine='pc'>hvm</type></os>
<devices>
<disk type='block'><driver name='qemu' type='raw' cache='none'/>
<source dev='${disk}'/><target dev='hda'/></disk>
<serial type='file'><source path='/run/serial' append='on'/></serial>
<controller type='usb' model='none'/><memballoon model='none'/>
</devices>
</domain>`;

/** What the page takes for granted. A node has no systemd, no KVM and no security module. */
const hostSetUp = (key: string): string => `
mkdir -p /etc/libvirt /root/.ssh /run/sshd; mount -t tmpfs -o mode=700 none /root/.ssh
mount -t tmpfs none /var/cache
cat >/etc/libvirt/vm.xml <<'END'\n${definition}\nEND
cat >/etc/libvirt/qemu.conf <<'END'
user = "root"
group = "root"
security_driver = "none"
cgroup_controllers = []
namespaces = []
stdio_handler = "file"
remember_owner = 0
dynamic_ownership = 0
END
cat >/etc/libvirt/libvirtd.conf <<END
auth_unix_rw = "none"
auth_unix_ro = "none"
host_uuid = "$(cat /proc/sys/kernel/random/uuid)"
END
grep -q ^libvirt-qemu: /etc/passwd || echo libvirt-qemu:x:64055:64055::/:/bin/false >>/etc/passwd
grep -q ^libvirt-qemu: /etc/group || echo libvirt-qemu:x:64055: >>/etc/group
[ ! -e /dev/kvm ] || mount --bind /dev/null /dev/kvm
for other in /usr/bin/qemu-system-*; do
  [ $other = /usr/bin/qemu-system-x86_64 ] || [ -L $other ] || mount --bind /dev/null $other
done
: >/run/serial
install -m 600 ${key} /root/.ssh/id_ed25519
cp ${key}.pub /root/.ssh/authorized_keys
echo "node1,node2 $(cat ${key}.pub)" >/root/.ssh/known_hosts
/usr/sbin/sshd -f /dev/null -h /root/.ssh/id_ed25519 -o StrictModes=no -E /run/logs/sshd.log
setsid libvirtd </dev/null >>/run/logs/libvirtd.log 2>&1 &
timeout 120 sh -c 'until ${virsh} capabilities; do sleep 0.2; done' >/dev/null 2>&1`;

const serialOf = ({node}: Machine): string => readFileSync(node.path('/run/serial'), 'utf8');

async function untilTicks(host: Machine): Promise<void> {
  const {length} = serialOf(host);
  await waitFor(`the guest runs on ${host.name}`, () => serialOf(host).length > length, readyMs);
}

async function alarmsOn(host: Machine): Promise<readonly unknown[]> {
  const lines = (await host.type('ha events --json --limit 1000')).trim().split('\n');
  const records = lines.map((line) => JSON.parse(line) as JournalRecord);
  return records
    .filter(({kind, service}) => kind === 'alarm' && service === 'vm')
    .map(({data, cause}) => data['code'] ?? cause?.reason);
}

const title = 'a guest is migrated in a freeze without an alarm, and one that is gone raises it';

clusterTest(title, {disk: 'none', bmcs: true}, async (cluster) => {
  const hosts = await Machine.install(cluster, {[disk]: 1});
  const [first, second] = hosts as [Machine, Machine];
  const [key, sector] = [join(cluster.shared, 'key'), Buffer.alloc(512)];
  await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key]);
  sector.write(program.join('').replaceAll(' ', ''), 'hex');
  sector.write('55aa', 510, 'hex');
  writeFileSync(join(cluster.shared, 'sector'), sector);
  await first.type(`dd if=${cluster.shared}/sector of=${disk} conv=fsync status=none`);
  await Promise.all(hosts.map((host) => host.type(hostSetUp(key))));
  const migration = blocks.filter(({section}) => section === 'Migrate');
  await typeBlocks(
    hosts,
    blocks.filter((one) => !migration.includes(one)),
  );
  expect(await untilReady(hosts, 'vm')).toBe(first);
  await untilTicks(first);
  const before = await Promise.all(hosts.map(alarmsOn));

  await typeBlocks(hosts, migration);
  expect(await untilReady(hosts, 'vm')).toBe(second);
  await untilTicks(second);

  // On the way back the freeze lasts until both nodes know where the guest is.
  const back = migration[0]!.text.replace('node2', 'node1').replace(/^ha unfreeze.*/m, '');
  await second.type(back);
  await waitFor('both nodes know that node1 has the guest', async () => {
    const {stateOf} = await askStatus(second.node);
    const states = hosts.map(({name}) => stateOf('vm', name));
    expect(states).toEqual(['FROZEN_START', 'FROZEN_STOP']);
    return true;
  });
  await untilTicks(first);
  expect(await Promise.all(hosts.map(alarmsOn))).toEqual(before);
  expect(hosts.map((host) => serialOf(host).replaceAll('.', ''))).toEqual(['B', '']);

  await first.type(`${virsh} destroy vm`);
  await waitFor('the loss of the guest is an alarm', async () => {
    const {alarms} = await askStatus(first.node);
    return alarms.some(({code}) => code === 'RESOURCE_BROKEN');
  });
});
