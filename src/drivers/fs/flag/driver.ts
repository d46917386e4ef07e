/**
 * The driver for a flag file, which exists while the service runs on this node, so that scripts can
 * check for it. The file is in the run directory, and systemd can delete that directory while
 * services run. So each file has a backup copy in the state directory. The copy is valid until the
 * next boot.
 */

import {mkdir, readdir, rename, rm, stat, writeFile} from 'node:fs/promises';
import type {FlagResource} from './type.ts';
import {emptyKillTarget} from '../../../base/common/kill-target.ts';
import {answer, defineDriver, done, failed, unmeasured} from '../../kit.ts';
import type {DefinedDriver, DriverHost, ProbeOutcome, Untimed} from '../../kit.ts';
import {BootFolder, faultOf} from '../../../base/host/boot-folder.ts';

export function createFlagDriver(host: DriverHost): DefinedDriver<FlagResource> {
  const flags = new Flags(host.environment ?? {});
  const pathOf = ({name}: FlagResource): string => flags.pathOf(name);
  return defineDriver(host, {
    type: 'fs.flag',
    label: pathOf,
    describe: (resource, action) => [
      `# the file ${pathOf(resource)} is ${action === 'start' ? 'made' : 'removed'}`,
    ],
    probe: ({resource}) => probe(flags, resource.name),
    ready: async () => unmeasured('a flag needs nothing'),
    killTarget: async () => emptyKillTarget,
    start: ({resource: {name}}) => change(flags.pathOf(name), () => flags.make(name)),
    stop: ({resource: {name}}) => change(flags.pathOf(name), () => flags.remove(name)),
  });
}

class Flags {
  readonly #folder: string;
  readonly #kept: BootFolder;
  #whole: Promise<void> | null = null;

  constructor({HA_STATE: state, HA_RUN: run = '/run/ha'}: Readonly<Record<string, string>>) {
    this.#folder = `${run}/flags`;
    this.#kept = new BootFolder(state, 'flags');
  }

  pathOf(name: string): string {
    return `${this.#folder}/${name}`;
  }

  async make(name: string): Promise<void> {
    await this.whole();
    await writeFile(`${await this.#kept.path()}/${name}`, '', {flush: true});
    await writeFile(this.pathOf(name), '');
  }

  async remove(name: string): Promise<void> {
    await this.whole();
    await rm(this.pathOf(name), {force: true});
    await rm(`${await this.#kept.path()}/${name}`, {force: true});
  }

  /**
   * Synchronizes the flag files in the run directory with their backup copies. After the first
   * success, this is not repeated until the daemon restarts.
   */
  whole(): Promise<void> {
    this.#whole ??= this.#mend().catch((error: unknown) => {
      this.#whole = null;
      throw new Error(faultOf(this.#folder, error), {cause: error});
    });
    return this.#whole;
  }

  /**
   * Reconciles the flag files with their backups. If the flag folder exists, the backups are
   * updated to match it, because an operator may have removed a flag on purpose. If systemd has
   * deleted the flag folder, the flags are restored from the backups.
   */
  async #mend(): Promise<void> {
    const kept = await this.#kept.path();
    const names = await readdir(this.#folder).catch(() => null);
    if (names === null) return this.#putBack(kept);
    for (const name of names) await writeFile(`${kept}/${name}`, '');
    for (const name of await readdir(kept)) {
      if (!names.includes(name)) await rm(`${kept}/${name}`);
    }
  }

  /**
   * Restores the flag files from the backup folder `kept`. They are written to a temporary folder
   * that is then renamed, so a crash of the daemon can not leave only some of them restored.
   */
  async #putBack(kept: string): Promise<void> {
    const beside = `${this.#folder}.new`;
    await mkdir(beside, {recursive: true, mode: 0o755});
    for (const name of await readdir(kept)) await writeFile(`${beside}/${name}`, '');
    await rename(beside, this.#folder);
  }
}

async function change(path: string, work: () => Promise<void>): Promise<Untimed> {
  try {
    await work();
    return done(path);
  } catch (error) {
    return failed(faultOf(path, error));
  }
}

async function probe(flags: Flags, name: string): Promise<ProbeOutcome> {
  const path = flags.pathOf(name);
  try {
    await flags.whole();
  } catch (error) {
    return answer('unknown', (error as Error).message);
  }
  try {
    const found = await stat(path);
    if (found.isFile()) return answer('up', `${path} exists`);
    return answer('unknown', `${path} exists, but is not a regular file`, 'mismatch');
  } catch (error) {
    const isAbsent = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return isAbsent
      ? answer('down', `${path} does not exist`)
      : answer('unknown', faultOf(path, error));
  }
}
