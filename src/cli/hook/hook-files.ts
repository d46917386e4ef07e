/**
 * Lists the hook files and their installation paths. These files make other programs run `ha hook`.
 * We never overwrite a file that somebody else wrote: it may belong to another cluster manager.
 */

import {lstatSync, readFileSync} from 'node:fs';
import {mkdir, rm} from 'node:fs/promises';
import {dirname, join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {replaceManagedFile} from '../../base/host/replace-file.ts';

export interface HookFile {
  /** The path of the shipped file, below `conf/`. */
  readonly from: string;
  readonly to: string;
  readonly mode: number;
  /** What the user must do after the file was installed. */
  readonly next: string;
  /** What the user must do after the file was removed. Defaults to `next`. */
  readonly after?: string;
}

const devd = 'service devd restart';

/** The hook files of each platform. The keys are values of `process.platform`. */
export const hookFiles: Readonly<Record<string, readonly HookFile[]>> = {
  freebsd: [
    {from: 'freebsd/devd.conf', to: '/usr/local/etc/devd/ha.conf', mode: 0o644, next: devd},
    {
      from: 'freebsd/hast-event',
      to: '/usr/local/libexec/ha/hast-event',
      mode: 0o755,
      next:
        'write "exec /usr/local/libexec/ha/hast-event" in hast.conf, and run: service hastd ' +
        'onereload',
      after: 'remove the "exec" line from hast.conf, and run: service hastd onereload',
    },
    {from: 'freebsd/failover', to: '/usr/local/bin/failover', mode: 0o755, next: ''},
  ],
  linux: [
    {
      from: 'linux/90-ha.rules',
      to: '/etc/udev/rules.d/90-ha.rules',
      mode: 0o644,
      next: 'udevadm control --reload',
    },
  ],
};

export type Standing = 'absent' | 'ours' | 'current' | 'foreign';

const project = fileURLToPath(new URL('../../../', import.meta.url));
/**
 * The shipped files call `ha` at this path. The installation replaces it with the real path of `ha`
 * on this host.
 */
const usualProgram = '/usr/local/bin/ha';

/** A hook file, as it is installed on this host. */
export class InstalledHook {
  readonly file: HookFile;
  readonly path: string;
  readonly #text: string;

  /** `root` is `/`, or the directory in which a package is built. */
  constructor(file: HookFile, root: string) {
    this.file = file;
    this.path = join(root, file.to);
    const text = readFileSync(join(project, 'conf', file.from), 'utf8');
    this.#text = text.replaceAll(usualProgram, join(project, 'bin/ha'));
  }

  /**
   * Compares the file on this host with the one that ha would install now:
   * - `current`: they are the same
   * - `ours`: ha installed the file, but with a different text
   * - `foreign`: somebody else wrote the file
   * - `absent`: there is no readable file
   */
  standing(): Standing {
    let text: string;
    try {
      if (!lstatSync(this.path).isFile()) return 'foreign';
      text = readFileSync(this.path, 'utf8');
    } catch {
      return 'absent';
    }
    if (text === this.#text) return 'current';
    return / hook (?:devd|hast|udev) /.test(text) ? 'ours' : 'foreign';
  }

  async put(): Promise<void> {
    await mkdir(dirname(this.path), {recursive: true});
    await replaceManagedFile(this.path, this.#text, this.file.mode);
  }

  take(): Promise<void> {
    return rm(this.path);
  }
}
