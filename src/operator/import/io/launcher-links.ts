/**
 * Copies an OpenSVC service's launchers, the scripts in its folder `SERVICE.d`. If the folder
 * itself is a symbolic link, the result is a real folder with copies of the scripts. If a single
 * script is a link, the result is a link to the same file.
 */

import {readdir, realpath, stat} from 'node:fs/promises';
import {dirname, join, resolve} from 'node:path';
import type {Bundle, BundleEntry} from '../../../config/edit/bundle.ts';
import {isLeftOut, modeMax} from '../../../config/edit/bundle.ts';
import {readBounded} from '../../../config/io/bounded.ts';
import {fileBytesMax, launchersMax} from '../../../config/read/limits.ts';

const folderMode = 0o755;

export interface OwnLaunchers {
  readonly bundle: Bundle;
  /** Launchers that could not be copied, with the reason. */
  readonly unread: readonly string[];
}

export async function withOwnLaunchers(directory: string, bundle: Bundle): Promise<OwnLaunchers> {
  const folder = `${bundle.service}.d`;
  const link = bundle.entries.find(({path, kind}) => path === folder && kind === 'link');
  if (link === undefined) {
    const entries = bundle.entries.map((entry) => stillLeading(directory, folder, entry));
    return {bundle: {...bundle, entries}, unread: []};
  }
  const rest = bundle.entries.filter((entry) => entry !== link);
  const target = await realpath(join(directory, folder)).catch(() => null);
  const files = target === null ? null : await readdir(target).catch(() => null);
  if (target === null || files === null) {
    return {
      bundle: {...bundle, entries: rest},
      unread: [`${folder} is a symbolic link that does not point to a folder`],
    };
  }
  const {changedMs} = link;
  const head = {kind: 'folder', mode: folderMode, changedMs, content: ''} as const;
  const entries: BundleEntry[] = [{path: folder, ...head}];
  const names = files.filter((name) => !isLeftOut(name)).sort();
  const unread = names.slice(launchersMax).map((name) => `${folder}/${name}: too many launchers`);
  for (const name of names.slice(0, launchersMax)) {
    const path = `${folder}/${name}`;
    const read = await readBounded(join(target, name), fileBytesMax);
    if ('failure' in read) {
      unread.push(`${path}: ${read.failure}`);
      continue;
    }
    // The mode is copied too, because a launcher that is not executable is disabled.
    const mode = (await stat(join(target, name))).mode & modeMax;
    entries.push({path, kind: 'file', mode, changedMs, content: read.bytes.toString('base64')});
  }
  return {bundle: {...bundle, entries: [...rest, ...entries]}, unread};
}

/**
 * Keeps a symbolic link working after it has been copied. A relative link to a file outside the
 * folder would break, so its target is made absolute.
 */
function stillLeading(directory: string, folder: string, entry: BundleEntry): BundleEntry {
  if (entry.kind !== 'link') return entry;
  const target = resolve(dirname(join(directory, entry.path)), entry.content);
  const isInside = target.startsWith(`${join(directory, folder)}/`);
  return isInside && !entry.content.startsWith('/') ? entry : {...entry, content: target};
}
