/**
 * `ha hook install` and `uninstall` handle all hook files of this system. If one of these files was
 * written by somebody else, nothing is installed.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {hookFiles, InstalledHook} from './hook-files.ts';
import type {Invocation} from '../command-line/invocation.ts';

export async function installHooks(
  {world, flags}: Invocation,
  verb: 'install' | 'uninstall',
): Promise<number> {
  const say = (line: string): void => world.stdout.write(`${printable(line)}\n`);
  const files = hookFiles[world.platform];
  if (files === undefined) {
    world.stderr.write(`ha: no hooks are available for the platform ${world.platform}\n`);
    return exitCodes.failed;
  }
  // Packagers set `DESTDIR` to the directory in which they build a package.
  const hooks = files.map((file) => new InstalledHook(file, world.env['DESTDIR'] ?? '/'));
  const foreign = hooks.filter((hook) => hook.standing() === 'foreign');
  if (verb === 'install' && foreign.length > 0) {
    for (const {path} of foreign) {
      world.stderr.write(`ha: ${path} exists, but was not installed by ha\n`);
    }
    world.stderr.write(
      'Such a file might act on resources that the daemon manages. ' +
        'Move the file away, then try again.\n',
    );
    return exitCodes.failed;
  }
  const isDry = flags['dry-run'] === true;
  const next: string[] = [];
  for (const hook of hooks) {
    try {
      const done = await settle(hook, verb, isDry);
      say(`${hook.path}: ${done ?? 'not changed'}`);
      const {next: installed, after: removed = installed} = hook.file;
      const step = verb === 'install' ? installed : removed;
      if (done !== null && step !== '') next.push(step);
    } catch (error) {
      const {code, message} = error as NodeJS.ErrnoException;
      const isDenied = code === 'EACCES' || code === 'EPERM';
      const advice = isDenied ? '; run this command as root' : '';
      world.stderr.write(`ha: ${printable(message)}${advice}\n`);
      return isDenied ? exitCodes.notPermitted : exitCodes.failed;
    }
  }
  for (const line of next) say(`then: ${line}`);
  return exitCodes.done;
}

/**
 * Installs or removes one hook file. Returns the text for the operator, such as "written", or
 * "would be written" with `--dry-run`. Returns null if there is nothing to do.
 */
async function settle(
  hook: InstalledHook,
  verb: 'install' | 'uninstall',
  isDry: boolean,
): Promise<string | null> {
  const standing = hook.standing();
  if (verb === 'install') {
    if (standing === 'current') return null;
    if (isDry) return standing === 'absent' ? 'would be written' : 'would be replaced';
    await hook.put();
    return standing === 'absent' ? 'written' : 'replaced';
  }
  if (standing === 'absent' || standing === 'foreign') return null;
  if (isDry) return 'would be removed';
  await hook.take();
  return 'removed';
}
