/**
 * True if the device belongs to a test clone made by `ha dr test`. Such a clone is recognized by
 * its name or its mount point. drivers/copy/zfs/trial.ts chooses both.
 */
export function isOfTrial(device: string): boolean {
  return (
    /^\/dev\/zvol\/(?:.+\.trial|[^/]+\/trial)(?:\/|$)/.test(device.replace(/\/r?dsk\//, '/')) ||
    /\/trial\/[^/]+\/sync\.[^/]+\//.test(device)
  );
}

/** The dataset of a ZFS volume, from the path of its device. Null for any other device. */
export function volumeOf(device: string): string | null {
  return /^\/dev\/zvol\/(?:r?dsk\/)?(.+)$/.exec(device)?.[1] ?? null;
}
