/**
 * The supported iSCSI target implementations for each operating system. Each entry has the name
 * used in service files, and a program to look for to detect whether the implementation is
 * installed. ha uses the first implementation that is installed.
 */

const known = {
  linux: [
    ['tgt', 'tgtadm'],
    ['lio', 'modprobe'],
  ],
  freebsd: [['ctld', 'ctladm']],
  sunos: [
    ['comstar', 'stmfadm'],
    ['iscsitgt', 'iscsitadm'],
  ],
} as const;

type TargetProgram = (typeof known)[keyof typeof known][number];

/** Returns the supported iSCSI servers for a value of `process.platform`. The list may be empty. */
export function targetPrograms(platform: string): readonly TargetProgram[] {
  return Object.hasOwn(known, platform) ? known[platform as keyof typeof known] : [];
}
