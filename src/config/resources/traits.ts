/**
 * What a type may say about itself. Other modules ask `kindOf(resource)` for these, and never test
 * for the name of a type.
 */

import type {DiskSource} from '../../base/common/disk-source.ts';

export type Traits<Config> = StorageTraits<Config> & GeneralTraits<Config>;

interface StorageTraits<Config> {
  /** What it is stored on. The physical disks are looked up from there. */
  storedOn?(resource: Config): readonly DiskSource[];
  /** True if the device `path` lies on the same storage, and may not exist before the start. */
  makes?(resource: Config, path: string): boolean;
}

interface GeneralTraits<Config> {
  /**
   * Names what the resource is on the host, such as an address, whichever service it belongs to.
   * Absent if the settings alone do not tell.
   */
  thing?(resource: Config): string;
}
