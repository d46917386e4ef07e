import {programs} from './kit/programs.ts';
import {recipeTest} from './kit/recipe-test.ts';

const client = 'smbclient //10.50.0.100/team -U alice%secret';

/** The kernel of a test has no ZFS: a node has zfs-fuse, which reads the host id once. */
const zfs = [
  'mkdir -p /run/lock/zfs /run/zfs /var/lib/zfs',
  '[ -e /dev/fuse ] || mknod /dev/fuse c 10 229',
  `cat >${programs.path}/start-zfs <<'END_OF_PROGRAM'
#!/bin/sh
setsid zfs-fuse -n --no-kstat-mount --disable-block-cache >/run/zfs.log 2>&1 </dev/null &
echo $! >/run/zfs.pid
timeout 60 sh -c 'until zpool list; do sleep 0.1; done' >/run/zpool.log 2>&1
END_OF_PROGRAM`,
  `cat >${programs.path}/zgenhostid <<'END_OF_PROGRAM'
#!/bin/sh
head -c 4 /dev/urandom >/etc/hostid
kill $(cat /run/zfs.pid)
timeout 60 sh -c 'while kill -0 $(cat /run/zfs.pid); do sleep 0.1; done' 2>/run/zpool.log
${programs.path}/start-zfs
END_OF_PROGRAM`,
  `chmod 755 ${programs.path}/start-zfs ${programs.path}/zgenhostid`,
  `${programs.path}/start-zfs`,
];

/** Each number is the name of a file, which has as many bytes as its name. */
recipeTest('samba-zfs', {
  service: 'files',
  watched: 'smbd',
  disks: {
    '/dev/disk/by-id/wwn-0x5000c500a1b2c301': 256,
    '/dev/disk/by-id/wwn-0x5000c500a1b2c302': 256,
  },
  boot: zfs,
  packages: ['zfs-fuse'],
  machines: {bmcs: true},
  write: (number) => [
    'sh',
    '-c',
    `f=$(mktemp) && printf ${number} >$f && ${client} -c "put $f ${number}"; r=$?; rm $f; exit $r`,
  ],
  read: ['sh', '-c', `${client} -c ls | awk '$3 == length($1) {print $1}'`],
});
