/** Loads the configuration for commands that can not work without a valid one. */

import type {LoadedConfig} from '../../config/io/read-directory.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {findingLines} from './config-lines.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {loadConfiguration} from './load-config.ts';
import {printLines} from '../terminal/print.ts';

export interface UsableConfig extends LoadedConfig {
  readonly config: ClusterConfig;
}

/**
 * Returns the configuration. If the files have errors, prints the errors on stderr and returns the
 * exit code.
 */
export async function usableConfig({
  world,
  paths,
}: Pick<Invocation, 'world' | 'paths'>): Promise<UsableConfig | number> {
  const loaded = await loadConfiguration(paths);
  const {config, findings} = loaded;
  if (config !== null) return {...loaded, config};
  const errors = findings.filter(({severity}) => severity === 'error');
  printLines({...world, stdout: world.stderr}, findingLines(paths.conf, errors));
  return exitCodes.configuration;
}
