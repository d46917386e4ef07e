/** Reads and checks the configuration and the key, for a start and for a reload. */

import {join} from 'node:path';
import {unknownHost} from '../../config/unknown-host.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {readKeyFile, type ClusterKey} from '../../base/host/key-file.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {err, ok, type HaError, type Result} from '../../base/common/result.ts';
import {errorsFirst, findingLine, placeOf} from '../log/findings-text.ts';
import type {DaemonOptions} from '../process/options.ts';
import {failure, type StartFailure} from '../process/start-failure.ts';
import {readInChild, type ReaderOptions} from './reader.ts';
import type {Reading} from './reading.ts';

export interface Conf extends Reading {
  readonly config: ClusterConfig;
  readonly keys: readonly ClusterKey[];
  /** The time just before the first file was read, ms since 1970. */
  readonly readMs: number;
}

export interface RefusedConf extends StartFailure, Pick<Reading, 'files' | 'findings' | 'paths'> {
  /** The first error, with its file and line. */
  readonly brief: string;
}

/** True if the files are at fault. Otherwise they were not checked. */
export const isRefusal = (error: StartFailure): error is RefusedConf => 'brief' in error;

/** Reads and checks the configuration and the key. Reports all findings, not only the first one. */
export async function readConf(
  {nodeName, conf}: Pick<DaemonOptions, 'conf' | 'nodeName'>,
  options?: ReaderOptions,
): Promise<Result<Conf, RefusedConf | StartFailure>> {
  const readMs = Date.now();
  const read = await readInChild({directory: conf, nodeName}, options);
  if (!read.ok) return read;
  const {config, findings, files, paths} = read.value;
  const seen = {files, findings, paths};
  if (config === null) {
    const ordered = errorsFirst(findings);
    const [first] = ordered;
    const brief = first === undefined ? conf : `${placeOf(first)}: ${first.message}`;
    return err({exit: exitCodes.configuration, lines: ordered.map(findingLine), brief, ...seen});
  }
  const keys = await readKeyFile(join(conf, 'secret.key'));
  if (keys.ok) return ok({...read.value, config, keys: keys.value, readMs});
  return err({...failure(exitCodes.configuration, keys.error), brief: keys.error.message, ...seen});
}

/**
 * Creates the error to report when the daemon's startup failed before it could read the
 * configuration files.
 */
export function refusedUnread(
  {nodeName, conf}: Pick<DaemonOptions, 'conf' | 'nodeName'>,
  error: HaError,
): RefusedConf {
  const files = {texts: new Map(), directory: conf, facts: unknownHost(nodeName)};
  return {
    ...failure(exitCodes.failed, error),
    brief: error.message,
    files,
    findings: [],
    paths: [],
  };
}
