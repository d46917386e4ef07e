/** Parses what the kernel and mdadm report about RAID arrays. It runs no command itself. */

export interface MdArray {
  /** The kernel's name of the array, such as `md127`. */
  readonly name: string;
  /** False if the array is assembled but not running, because a required member is missing. */
  readonly isActive: boolean;
  /**
   * The number of missing members. Always 0 for RAID 0 and linear arrays, because they do not run
   * if a member is missing.
   */
  readonly missing: number;
  /** The progress of a rebuild or check, such as `recovery = 12.6%`. Empty if none is running. */
  readonly sync: string;
}

/** Parses the kernel's report, mdstat. */
export function parseMdstat(text: string): readonly MdArray[] {
  return text.split(/\n(?=md)/).flatMap((block) => {
    const [, name, state] = /^(md\S*) : (active|inactive)\b/.exec(block) ?? [];
    if (name === undefined) return [];
    const [, wanted, there] = /\[(\d+)\/(\d+)\] \[[U_]+\]/.exec(block) ?? [];
    const [, sync = ''] = /\]\s+((?:recovery|resync|reshape|check) = *[\d.]+%)/.exec(block) ?? [];
    const missing = wanted === undefined ? 0 : Number(wanted) - Number(there);
    return [{name, isActive: state === 'active', missing, sync}];
  });
}

/**
 * Finds the UUID of an array in the output of `mdadm --detail --export DEVICE`. Null if the output
 * has no UUID.
 */
export function parseUuid(text: string): string | null {
  return /^MD_UUID=([0-9a-f]{8}(?::[0-9a-f]{8}){3})$/m.exec(text)?.[1] ?? null;
}

/** This command prints the RAID metadata of all disks that belong to arrays, assembled or not. */
export const membersCommand = ['mdadm', '--examine', '--scan', '--verbose'] as const;

/** Returns the devices of the array with this UUID. They are on the line after its `ARRAY` line. */
export function parseMembers(text: string, uuid: string): readonly string[] {
  const [, devices = ''] = /\sdevices=(\S+)/.exec(blockOf(text, uuid)) ?? [];
  return devices.split(',').filter((device) => device !== '');
}

/** How many devices the complete array has. 0 if the text does not say. */
export function parseMemberCount(text: string, uuid: string): number {
  return Number(/\snum-devices=(\d+)/.exec(blockOf(text, uuid))?.[1] ?? 0);
}

function blockOf(text: string, uuid: string): string {
  return text.split(/^(?=ARRAY )/m).find((one) => one.includes(`UUID=${uuid}`)) ?? '';
}
