/**
 * The supported iSCSI target implementations for each operating system. Each entry has the name
 * used in service files, and the name of a program. If that program exists, the implementation
 * counts as installed. ha uses the first installed implementation.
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

export type TargetProgram = (typeof known)[keyof typeof known][number];

/** Returns the supported iSCSI servers for a value of `process.platform`. The list may be empty. */
export function targetPrograms(platform: string): readonly TargetProgram[] {
  return Object.hasOwn(known, platform) ? known[platform as keyof typeof known] : [];
}
