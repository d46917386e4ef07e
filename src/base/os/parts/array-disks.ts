/** What this host must do after a storage array has changed a disk. */

export interface DiskLayers {
  /** The paths to the disk. A plain disk is its own path. */
  readonly paths: readonly string[];
  /** The multipath device over them. Null if there is none. */
  readonly map: string | null;
}

/** `root` is a prefix for the kernel's files. Only tests set it. */
export interface ArrayDisks {
  layersOf(device: string, root?: string): Promise<DiskLayers>;
  /** True if the kernel refuses writes to it. Null if the kernel does not say. */
  isProtected(device: string, root?: string): Promise<boolean | null>;
  /** Has the kernel ask the disk again for its size and its write protection. */
  rescan(path: string, root?: string): Promise<void>;
  unprotectCommand(device: string): readonly string[];
  reloadCommand(device: string): readonly string[];
  readyCommand(device: string): readonly string[];
}
