/** Makes a machine of the recipes look like illumos with Node, sshd, ZFS and COMSTAR. */

import {join} from 'node:path';

const here = import.meta.dirname;
const [clock, platform] = ['clock.mjs', 'platform.mjs'].map((name) => join(here, name));
const node = `/run/linux/node --import=${clock}`;

/** Lines of sh at each boot. The file `ahead` has the ms by which all clocks are ahead. */
export const illumosBoot = (ahead: string): readonly string[] => [
  'mkdir -p /run/linux/sbin /run/sshd /etc/svc/volatile /etc/programs',
  'mount --bind /usr/sbin /run/linux/sbin',
  `touch /run/linux/node; mount --bind ${process.execPath} /run/linux/node`,
  // Only this empty folder is made on the host.
  'mkdir -p /var/svc',
  'for folder in opt home usr/bin usr/sbin var/svc; do',
  '  own=/run/vda/$folder',
  '  mkdir -p $own/files $own/work',
  '  mount -t overlay -o lowerdir=/$folder,upperdir=$own/files,workdir=$own/work none /$folder',
  'done',
  'mount -t tmpfs none /etc/svc/volatile',
  `ln -sf ${ahead} /etc/ahead`,
  'touch /etc/user_attr /etc/mnttab',
  'install -m 666 /dev/null /run/reached',
  `cp ${here}/programs/* /etc/programs`,
  'for name in zpool stmfadm itadm esx; do cp /etc/programs/zfs /etc/programs/$name; done',
  'cp --remove-destination /etc/programs/* /usr/sbin',
  'rm -f /usr/local/bin/ha /usr/local/bin/node /usr/bin/node',
  "cat >/usr/bin/node <<'END'",
  '#!/bin/sh',
  `exec ${node} --import=${platform} "$@"`,
  'END',
  'chmod 755 /usr/bin/node',
  '[ -e /etc/svc/first-boot ] || {',
  '  rm -rf /etc/ssh /root/.ssh; mkdir /etc/ssh; touch /etc/svc/first-boot',
  "  ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key",
  "  printf 'PermitRootLogin no\\nUsePAM no\\n' >/etc/ssh/sshd_config",
  '}',
  '/usr/sbin/sshd -E /run/logs/sshd.log',
  `setsid ${node} ${here}/kernel.ts >>/run/logs/kernel.log 2>&1 </dev/null &`,
  `timeout 60 sh -c 'until itadm list-target; do sleep 0.1; done' >/run/link 2>&1`,
  'svcadm boot ha',
];
