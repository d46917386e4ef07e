/** The folder `SERVICE.d` and its launchers. `names` is null if the folder can not be read. */
export interface LauncherFolder {
  readonly path: string;
  readonly names: readonly string[] | null;
}
