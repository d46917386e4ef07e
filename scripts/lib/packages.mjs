// The Debian packages that the tests use, in one place, and their installation. Nothing
// that a package brings may start by itself: policy-rc.d forbids it meanwhile and is put back
// afterwards.

import {spawnSync} from 'node:child_process';
import {chmodSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync} from 'node:fs';
import {say} from './process.mjs';

/** Package -> what the tests use of it. */
export const wanted = {
  'iproute2': 'ip: namespaces, bridges, links',
  'dnsmasq-base': 'dnsmasq: a name server',
  'ucarp': 'a speaker of CARP',
  'nftables': 'nft: loss, one-way cuts, duplication, held clients',
  'tini': 'process 1 of a node',
  'nbdkit': 'a disk that hangs or fails',
  'libnbd-bin': 'nbdfuse: that disk as a file',
  'fuse3': 'fusermount3: mounts it',
  'mount': 'losetup, mount',
  'e2fsprogs': 'mkfs.ext4, e2fsck',
  'acl': 'setfacl: another user who may write to a file',
  'xfsprogs': 'mkfs.xfs',
  'btrfs-progs': 'mkfs.btrfs, btrfs',
  'faketime': 'a wall clock that steps',
  'spin': 'searches the models',
  'etcd-server': 'the witness',
  'gcc': 'compiles the search that spin writes',
  'libc6-dev': 'the headers for that',
  'resource-agents': 'agents of the Open Cluster Framework: Dummy, IPaddr2, Filesystem',
  'systemd-container': 'systemd-nspawn: a machine with a real systemd',
  'procps': 'pgrep: its process 1',
  'udev': 'udevadm: what the kernel says of disks',
  'chromium': 'opens the page of the HTTP port',
  'libnss3-tools': 'checks certificates with the library of Firefox',
  'curl': 'asks a web server through its socket',
  'openipmi': 'ipmi_sim: the management controller of a node',
  'ipmitool': 'what fence_ipmilan calls',
  'fence-agents': 'fence_ipmilan',
  'tgt': 'tgtd: a disk with persistent reservations, and disks over the network',
  'libiscsi-dev': 'the adapter through which a node reaches it',
  'sg3-utils': 'sg_persist',
  'nfs-kernel-server': 'exportfs',
  'nfs-ganesha': 'a server of a recipe',
  'nfs-ganesha-vfs': 'how it reads a file system',
  'libnfs-utils': 'nfs-cp: its client',
  'samba': 'a server of a recipe',
  'smbclient': 'its client',
  'rsync': 'rsync: copies of folders',
  'git': 'the history, from which older releases and the date of a package are taken',
  'kmod': 'modprobe, which an agent looks for',
  'nginx-light': 'a web server as an application, and under its agent',
  'keepalived': 'the addresses that an import takes over',
  'haproxy': 'a load balancer that asks where a service runs',
  'hcloud-cli': 'claims an address from a mock of a cloud',
  'socat': 'asks HAProxy for its table',
  'prometheus': 'promtool: checks metrics and alert rules',
  'msmtp-mta': 'sendmail: the way of alerts without a server of their own',
  'tinyproxy-bin': 'a proxy on the way of a webhook',
  'pacemaker-common': 'sample agents for alerts',
  'pacemaker': 'the cluster that an import takes over',
  'corosync': 'its heartbeats',
  'pcs': 'one of its shells',
  'crmsh': 'the other one',
  'postgresql': 'a database under its agent, and in the recipes',
  'patroni': 'the cluster that an import takes over, and what the benchmark compares with',
  'python3-etcd': 'its way to etcd',
  'pgbackrest': 'its backup, in a recipe',
  'pgbouncer': 'the pooler that is paused in a switchover',
  'mariadb-server': 'a database of the recipes',
  'bc': 'its agent compares positions with it',
  'resource-agents-paf': 'pgsqlms, another agent for PostgreSQL',
  'drbd-utils': 'drbdadm, over an emulated kernel',
  'zfs-fuse': 'zpool, zfs: a ZFS of its own for each of two hosts',
  'mbuffer': 'a copy that leaves room on its line',
  'openssh-server': 'sshd: the way to an array, and between hosts with a ZFS',
  'lxc': 'containers of LXC',
  'podman': 'containers of images',
  'catatonit': 'containers with init = yes',
  'crun': 'what starts them',
  'lvm2': 'vgs, lvchange: the real ones',
  'mdadm': 'arrays of the kernel',
  'cryptsetup-bin': 'cryptsetup: LUKS',
  'libvirt-daemon': 'libvirtd, with its test driver as a hypervisor',
  'libvirt-clients': 'virsh, which fence_virsh calls',
  'redis-server': 'what runs in a container of the recipes',
  'redis-tools': 'redis-cli, its client',
  'busybox-static': 'what runs in them; the first shell of a virtual machine',
};

/** For the extended part `vm`. The kernel is fetched and unpacked, not installed. */
export const machinePackages = {
  'qemu-system-x86': 'the virtual machines',
  'qemu-system-arm': 'one with the processor ARM',
  'mmdebstrap': 'the systems of those that do not use the files of the host',
  'binutils-aarch64-linux-gnu': 'strip: the package for ARM as users get it',
  'cpio': 'packs their first file system',
  'nginx-light': 'the web server of the recipe for a whole application',
  'pgbouncer': 'the pooler of that recipe',
  'open-iscsi': 'how they reach a disk of two nodes',
  'python3-rtslib-fb': 'what targetcli would save of the disks that the kernel serves',
};

/** For the extended part `network`. */
export const networkPackages = {
  'bird2': 'speaks BGP and BFD on the nodes and on their router',
  'qemu-system-x86': 'a guest that is migrated',
  'libvirt-daemon-driver-qemu': 'how libvirtd runs it',
};

/** For the extended part `cloud`. */
export const providerPackages = {
  'awscli': 'the client of AWS',
  'azure-cli': 'that of Azure',
  'openssl': 'a certificate for its mock',
  'python3-openstackclient': 'that of OpenStack',
};

/** For the extended part `packages`. */
export const packagePackages = {
  'mmdebstrap': 'the systems of the machines',
  'lintian': 'checks the package for Debian',
  'rpm': 'rpmbuild, and rpm to install what it makes',
  'gnupg': 'signs a release with a temporary key',
  'apt-utils': 'apt-ftparchive: the index for apt',
  'createrepo-c': 'the index for dnf',
  'dnf': 'installs from that repository',
  'rpmlint': 'checks that package',
  'binutils-aarch64-linux-gnu': 'strip: makes the package for ARM smaller',
  'ansible-core': 'installs and configures the machines',
};

/** For `npm test -- --clean-root`, on the machine itself. */
export const rootPackages = {
  'mmdebstrap': 'the root of those tests',
  'dpkg-dev': 'dpkg-architecture, which it calls',
  'git': 'unpacks the last release, for the test of the upgrade',
};

const policy = '/usr/sbin/policy-rc.d';
const saved = `${policy}.saved-by-understudy`;
const marker = '# written by the test set-up of understudy';
/** Installing takes seconds; a stuck mirror must not stop a run for ever. */
const aptMs = 10 * 60_000;

export function missing(packages) {
  const names = Object.keys(packages);
  const query = ['-W', '-f', '${Package} ${db:Status-Status}\n', ...names];
  const answer = spawnSync('dpkg-query', query, {encoding: 'utf8'});
  const there = new Set((answer.stdout ?? '').split('\n'));
  return names.filter((name) => !there.has(`${name} installed`));
}

/** Why the packages can not be installed here, or '' where they can be. */
export function hindrance() {
  if (!existsSync('/etc/debian_version') || !existsSync('/usr/bin/apt-get')) {
    return 'this is not Debian';
  }
  return process.getuid?.() === 0 ? '' : 'this is not root';
}

function apt(...args) {
  const env = {...process.env, DEBIAN_FRONTEND: 'noninteractive'};
  const options = ['-qq', '-o', 'DPkg::Lock::Timeout=120', '-o', 'Dpkg::Use-Pty=0'];
  const stdio = ['ignore', 'ignore', 'inherit'];
  return spawnSync('apt-get', [...options, ...args], {env, stdio, timeout: aptMs}).status === 0;
}

function installAll(names) {
  const install = ['install', '-y', '--no-install-recommends', ...names];
  // The lists may be old or absent: they are only fetched when the first try shows it.
  return apt(...install) || (apt('update') && apt(...install));
}

function restorePolicy() {
  if (existsSync(policy) && readFileSync(policy, 'utf8').includes(marker)) {
    rmSync(policy);
  }
  if (existsSync(saved)) {
    renameSync(saved, policy);
  }
}

function withoutStarts(work) {
  restorePolicy(); // an earlier run may have been killed between the two halves
  if (existsSync(policy)) {
    renameSync(policy, saved);
  }
  writeFileSync(policy, `#!/bin/sh\n${marker}\nexit 101\n`);
  chmodSync(policy, 0o755);
  try {
    return work();
  } finally {
    restorePolicy();
  }
}

/** Installs what is missing where that is possible. The tests say themselves what they lack. */
export function installPackages(packages = wanted, {isQuiet = false} = {}) {
  const names = missing(packages);
  if (names.length === 0) {
    return;
  }
  const why = hindrance();
  if (why !== '') {
    say(`not installed, because ${why}: ${names.join(', ')}`);
    return;
  }
  say(`installing the Debian packages ${names.join(', ')} ...`);
  if (!withoutStarts(() => installAll(names)) && !isQuiet) {
    say(`apt-get could not install ${missing(packages).join(', ')}: its message above says why`);
  }
}
