/** Loads the configuration directory as the daemon of this node would. */

import {hostname} from 'node:os';
import {resolve} from 'node:path';
import {loadConfig, type LoadedConfig} from '../../config/io/read-directory.ts';
import type {Paths} from '../terminal/paths.ts';

/**
 * Reads and checks the configuration. With `asksAgents`, it also runs each fence agent to list its
 * parameters, which is slow.
 */
export function loadConfiguration(
  paths: Paths,
  {asksAgents = false}: {readonly asksAgents?: boolean} = {},
): Promise<LoadedConfig> {
  const nodeName = paths.nodeName ?? hostname();
  return loadConfig({directory: resolve(paths.conf), nodeName, asksAgents});
}
