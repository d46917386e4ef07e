/**
 * Makes a machine of the recipes look like FreeBSD. The daemon, the guard and `ha` see what
 * platform.mjs lets them see, and call the emulated programs of this folder. ZFS is zfs-fuse, on
 * disks that the emulated HAST copies.
 */

import {join} from 'node:path';
import {projectRoot} from '../../cluster/harness/node.ts';
import {quickNode} from '../../quick-node.ts';
import {ipProgram} from './links.ts';
import {installStorage} from './storage/install.ts';

const emulators = join(projectRoot, 'test/emulators');
const shims = '/usr/local/sbin';
/** The kit of the recipes puts this folder first into the PATH of typed commands. */
const typed = '/run/programs';
const platform = join(emulators, 'freebsd/platform.mjs');
/** Where the tarball puts the program. */
const home = '/usr/local/lib/understudy';

export interface Hardware {
  /** Names below /dev of the empty disks. */
  readonly disks?: readonly string[];
  /** The name of the interfaces, without their number. */
  readonly driver?: string;
  /** The driver of its watchdog. By default there is only the kernel's own timer. */
  readonly watchdog?: string;
}

/** Installs a program of the emulated HAST. It needs the name of its node and hast.conf. */
function hast(program: string, ...words: readonly string[]): string {
  const file = join(emulators, `hast/${program}.ts`);
  const call = quickNode(file, '"$(uname -n | cut -d. -f1)"', '/etc/hast.conf', ...words).join(' ');
  return `printf '%s\\n' '#!/bin/sh' 'exec ${call} "$@"' >${shims}/${program}`;
}

const firstBoot = [
  'rm -rf /usr/local/etc/ha',
  'mkdir /usr/local/etc/ha',
  // The kit of the recipes expects the configuration there.
  'rmdir /etc/ha',
  'ln -s /usr/local/etc/ha /etc/ha',
  'head -c 4 /dev/urandom >/etc/hostid',
  `gcc -O1 -shared -fPIC -o /root/flush.so ${emulators}/hast/flush.c`,
  'rm -rf /etc/rc.d /etc/sysctl.conf',
  `mkdir -p /etc/rc.d /usr/local/etc/rc.d ${home}`,
  `cp ${emulators}/freebsd/rc.subr /etc`,
  `cp ${emulators}/freebsd/rc.d/* /etc/rc.d`,
  `cp ${projectRoot}/conf/rc.d/ha /usr/local/etc/rc.d`,
  'chmod 755 /usr/local/etc/rc.d/ha',
  `cp -r ${projectRoot}/bin ${home}`,
  `ln -s ${projectRoot}/dist ${home}`,
  'rm -f /usr/local/bin/node',
  ...script('/usr/local/bin/node', [
    // The host of the tests has no /var/db.
    `export HA_STATE=/var/lib/ha NODE_OPTIONS="$NODE_OPTIONS --import=${platform}"`,
    `exec ${process.execPath} "$@"`,
  ]),
  // The PATH of rc(8) would lead to Debian's Node first.
  `mkdir -p ${home}/node_modules/node-linux-${process.arch}`,
  `ln -s /usr/local/bin ${home}/node_modules/node-linux-${process.arch}/bin`,
  'sync -f /run/vda',
];

function script(path: string, lines: readonly string[]): readonly string[] {
  return [`cat >${path} <<'END'`, '#!/bin/sh', ...lines, 'END', `chmod 755 ${path}`];
}

/** Shell scripts do not find these either. A call is noted as platform.mjs does it. */
const hideLinux = [
  'mkdir /run/linux',
  `cp "$(command -v ip)" ${ipProgram}`,
  ...script('/run/linux/absent', [
    'echo "the program ${0##*/}" >>/run/logs/reached.log',
    'echo "${0##*/}: not found" >&2',
    'exit 127',
  ]),
  'for name in ip ss ucarp arping runuser; do',
  '  path=$(command -v $name) || continue',
  '  mount --bind /run/linux/absent $path',
  'done',
];

/** What sysctl(8) shows. */
const kernelValues = (watchdog: string | undefined): readonly string[] => [
  'mkdir /run/kernel',
  // sys/kern/kern_tc.c
  'date +%s >/run/kernel/kern.boottime',
  // sys/kern/kern_mib.c: sysctl_bootid()
  'tr -d - </proc/sys/kernel/random/boot_id >/run/kernel/kern.boot_id',
  // libexec/rc/rc.d/hostid
  `od -An -tu4 /etc/hostid | tr -d ' ' >/run/kernel/kern.hostid`,
  // sys/kern/init_main.c: INIT_SHUTDOWN_TIMEOUT
  'echo 120 >/run/kernel/kern.init_shutdown_timeout',
  // sys/kern/subr_param.c
  'echo none >/run/kernel/kern.vm_guest',
  // sys/dev/watchdog/watchdog.c: the device is always there. Here it has the numbers of /dev/null.
  'echo 0 >/run/kernel/hw.watchdog.wd_last_u',
  'mknod -m 600 /dev/fido c 1 3',
  // sys/kern/subr_bus.c: device_sysctl_init()
  ...(watchdog === undefined ? [] : [`echo ${watchdog} >/run/kernel/dev.${watchdog}.0.%driver`]),
];

/**
 * A line of sh. sys/kern/kern_tc.c: tc_setclock() moves the time of the boot with the clock. The
 * clock itself stays, because it is that of the machine that runs the tests.
 */
export const stepClock = (seconds: number): string =>
  `cd /run/kernel; echo $(($(cat kern.boottime) + ${seconds})) >new; mv new kern.boottime`;

/** Lines of sh at each boot. */
export const freebsdBoot = ({
  disks = ['ada1'],
  driver = 'em',
  watchdog,
}: Hardware = {}): string[] => [
  '[ -e /etc/rc.subr ] || {',
  // The smallest size that ZFS accepts.
  ...disks.map((disk) => `fallocate -l 64M /run/vda/${disk}`),
  ...firstBoot,
  '}',
  ...disks.map((disk) => `ln -s /run/vda/${disk} /dev/${disk}`),

  `driver=${driver}`,
  'for number in 0 1 2; do',
  '  ip link show eth$number >/run/link 2>&1 || continue',
  '  ip link show $driver$number >/run/link 2>&1 && continue',
  '  ip link set eth$number down',
  '  ip link set eth$number name $driver$number',
  // The tests cut and connect it by its old name.
  '  ip link property add dev $driver$number altname eth$number',
  '  ip link set $driver$number up',
  'done',
  ...hideLinux,
  ...kernelValues(watchdog),

  `cp ${emulators}/freebsd/programs/* ${shims}`,
  ...installStorage(shims),
  hast('hastctl'),
  hast('hastd', '/run/hast'),
  `chmod 755 ${shims}/*`,
  `ln -s ${shims}/* ${typed}`,

  // The launcher in the project would choose the Node of Linux beside it.
  ...script('/run/ha-of-freebsd', [
    'export PATH=/usr/local/bin:$PATH HA_PROGRAM=${HA_PROGRAM:-${0##*/}}',
    `exec ${home}/bin/ha "$@"`,
  ]),
  `mount --bind /run/ha-of-freebsd ${projectRoot}/bin/ha`,

  'mkdir -p /run/hast/dev /dev/hast /run/lock/zfs /run/zfs /var/lib/zfs',
  'mount --bind /run/hast/dev /dev/hast',
  'install -d -o redis -g redis /run/redis /var/log/redis',
  '[ -e /dev/fuse ] || mknod /dev/fuse c 10 229',
  'export LD_PRELOAD=/root/flush.so',
  'setsid zfs-fuse -n --no-kstat-mount --disable-block-cache >/run/zfs.log 2>&1 </dev/null &',
  'unset LD_PRELOAD',
  `timeout 60 sh -c 'until zpool list; do sleep 0.1; done' >/run/zpool.log 2>&1`,
  `setsid ${quickNode(join(emulators, 'freebsd/kernel.ts')).join(' ')} \\`,
  '  >>/run/logs/kernel.log 2>&1 </dev/null &',
  `timeout 60 sh -c 'until ${shims}/ifconfig -l; do sleep 0.1; done' >/run/link 2>&1`,
  `PATH=${typed}:$PATH rc`,
];
