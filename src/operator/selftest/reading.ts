/** The commands that only read. The self-test runs no other, whatever a driver asks for. */

import {basename} from 'node:path';

/** Each pattern is matched against the whole command, without the folder of its program. */
const forms: readonly RegExp[] = [
  /^ip -j addr show$/,
  /^ifconfig (?:-a|\w[\w.:-]*)$/,
  /^sysctl (?:-[nbx]+ )*[a-z][\w.]*$/,
  /^mount(?: -p)?$/,
  /^(?:ps|pgrep) /,
  /^getent \w+ \S+$/,
  /^showmount -e 127\.0\.0\.1$/,
  /^zpool (?:list|get|status)(?!.* -c)(?: |$)/,
  /^zfs (?:list|get) /,
  /^blkid -c \/dev\/null -o export /,
  /^hastctl (?:list|status)(?: |$)/,
  /^drbdadm sh-(?:resources|dev \S+)$/,
  /^drbdsetup status /,
  /^(?:vgs|lvs) /,
  /^mdadm --(?:examine --scan --verbose|(?:examine|detail) --export \S+)$/,
  /^(?:sg_persist -n|mpathpersist -i) -[kr] \S+$/,
  /^tgtadm --lld iscsi --op show /,
  /^ctladm devlist -x$/,
  /^cat \/etc\/ctl\.conf$/,
  /^service ctld onestatus$/,
  /^(?:stmfadm|itadm) list-/,
  /^svccfg -s iscsitgt listprop$/,
  /^systemctl show /,
  /^symdg -g \S+ list ld /,
  /^symrdf -g \S+ -rdfg \d+ query /,
  /^symdev -sid \S+ list /,
  /^symld -g \S+ list /,
  /^\S+ -sys \S+ -nohdtot -csvtable show(?:rcopy|sys)(?: |$)/,
];

const programOf = ([path = '']: readonly string[]): string => basename(path);

export function onlyReads(argv: readonly string[]): boolean {
  const line = [programOf(argv), ...argv.slice(1)].join(' ');
  return forms.some((form) => form.test(line));
}

/** True if the answer may have secrets without a name: environments of processes, CHAP. */
export const isPrivate = (argv: readonly string[]): boolean =>
  ['ps', 'cat', 'svccfg'].includes(programOf(argv));

const devices = new Map([
  ['zpool', '/dev/zfs'],
  ['zfs', '/dev/zfs'],
  ['ctladm', '/dev/cam/ctl'],
]);

/** If this device is missing, even a reading command of the program loads a kernel module. */
export const deviceOf = (argv: readonly string[]): string | undefined =>
  devices.get(programOf(argv));
