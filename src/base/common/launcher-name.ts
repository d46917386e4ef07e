/**
 * The names of the launchers in a folder `SERVICE.d`, such as `S10web`, `K90web` and `C10web`. The
 * letter says when a launcher is run: for a start, a stop or a check.
 */

const namePattern = /^([SKC])(\d{1,9})[A-Za-z0-9._@+-]*$/;
/** Names of backup files that editors and package managers create. */
const leftoverPattern = /(?:~|\.(?:bak|old|orig|rej|sw[op]|rpm(?:save|new|orig)|dpkg-[a-z]+))$/;

/**
 * True if the file name starts with S, K or C and a digit, and so is probably meant as a launcher.
 * Other files in the folder, such as a README or a script that a launcher links to, do not match.
 */
export function isMeantAsLauncher(name: string): boolean {
  return /^[SKC]\d/.test(name);
}

/**
 * Returns why a file is not run, such as `is not a valid name for a launcher`. Null if its name is
 * valid.
 */
export function launcherNameFault(name: string): string | null {
  if (leftoverPattern.test(name)) return 'looks like a backup from an editor or package manager';
  return namePattern.test(name) ? null : 'is not a valid name for a launcher';
}

/** Launchers are run in the order of this number. */
export function launcherNumber(name: string): number {
  return Number(namePattern.exec(name)?.[2]);
}
