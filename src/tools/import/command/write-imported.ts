/**
 * Writes the converted files into our configuration directory. An existing file is never
 * overwritten.
 */

import {access, mkdir} from 'node:fs/promises';
import {join} from 'node:path';
import {rootNames, type Bundle} from '../../../config/edit/bundle.ts';
import {createFile} from '../../../config/io/create-file.ts';
import {installBundle} from '../../../daemon/files/install.ts';
import {modeForText} from '../../../base/common/secret-names.ts';
import type {Imported} from '../types.ts';

export interface Written {
  readonly path: string;
  /** False if the file already existed, and so was not changed. */
  readonly isNew: boolean;
}

export async function writeImported(
  directory: string,
  {cluster, services, copies = []}: Imported,
): Promise<readonly Written[]> {
  await mkdir(directory, {recursive: true, mode: 0o755});
  const path = join(directory, 'cluster.conf');
  const mode = modeForText(cluster, 0o644);
  const written: Written[] = [{path, isNew: await createFile(path, cluster, mode)}];
  for (const {name, text, isSecret} of copies) {
    const copy = join(directory, name);
    written.push({path: copy, isNew: await createFile(copy, text, isSecret ? 0o600 : 0o644)});
  }
  for (const bundle of services) written.push(await writeService(directory, bundle));
  return written;
}

async function writeService(directory: string, bundle: Bundle): Promise<Written> {
  const names = rootNames(bundle.service).map((name) => join(directory, name));
  const own = bundle.entries.find(({path}) => /^[^/]+\.(?:conf|env)$/.test(path));
  const path = join(directory, own?.path ?? bundle.service);
  const present = await Promise.all(names.map(exists));
  if (present.includes(true)) return {path, isNew: false};
  const installed = await installBundle(directory, bundle);
  await installed.keep();
  return {path, isNew: true};
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
