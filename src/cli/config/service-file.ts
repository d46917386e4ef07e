/** Finds the configuration file of the service that the user has typed on the command line. */

import {nearest} from '../../config/read/nearest.ts';
import {serviceFileName, serviceFileNames} from '../../config/service/service-names.ts';
import type {ConfigFiles} from '../../config/config-files.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {loadConfiguration} from './load-config.ts';
import type {LoadedConfig} from '../../config/io/read-directory.ts';

export interface ServiceFile {
  readonly service: string;
  /** The name of the file: `NAME.conf` or `NAME.env`. */
  readonly file: string;
  readonly path: string;
  readonly text: string;
  readonly loaded: LoadedConfig;
  /** True if the file does not exist yet. */
  readonly isNew?: boolean;
}

/** Returns the file. If there is none, prints an error and returns the exit code. */
export async function openServiceFile(invocation: Invocation): Promise<ServiceFile | number> {
  const {paths, operands, world} = invocation;
  const service = operands[1]!;
  const loaded = await loadConfiguration(paths);
  const file = serviceFileName(loaded.files, service);
  const text = file === null ? undefined : loaded.files.texts.get(file);
  if (file === null || text === undefined) {
    world.stderr.write(`ha: ${printable(noFile(loaded.files, service, paths.conf))}\n`);
    return exitCodes.noSuch;
  }
  return {service, file, path: `${paths.conf}/${file}`, text, loaded};
}

/** The same for `cluster.conf`. No service can have its name. */
export async function openClusterFile({paths, world}: Invocation): Promise<ServiceFile | number> {
  const loaded = await loadConfiguration(paths);
  const file = 'cluster.conf';
  const [path, text] = [`${paths.conf}/${file}`, loaded.files.texts.get(file)];
  if (text !== undefined) return {service: 'cluster', file, path, text, loaded};
  world.stderr.write(`ha: there is no ${printable(path)}. To create it, run: ha init\n`);
  return exitCodes.noSuch;
}

function noFile(files: ConfigFiles, service: string, directory: string): string {
  const names = serviceFileNames(files);
  const near = nearest(service, names);
  const known =
    names.length === 0 ? 'No service is configured.' : `Known services: ${names.join(' ')}`;
  const hint = near === null ? known : `Did you mean "${near}"?`;
  return `there is no ${service}.conf or ${service}.env in ${directory}. ${hint}`;
}
