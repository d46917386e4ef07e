/** Reads and checks the configuration and the key, for a start and for a reload. */

import {join} from 'node:path';
import type {ConfigFiles} from '../../config/config-files.ts';
import {unknownHost} from '../../config/check/host-facts.ts';
import {loadConfig} from '../../config/io/read-directory.ts';
import type {Finding} from '../../config/findings/place.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {readKeyFile} from '../../heartbeat/io/key-file.ts';
import type {ClusterKey} from '../../heartbeat/io/key-file.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {err, ok} from '../../base/common/result.ts';
import type {HaError, Result} from '../../base/common/result.ts';
import {errorsFirst, findingLine, placeOf} from '../log/findings-text.ts';
import type {DaemonOptions} from '../process/options.ts';
import {failure, type StartFailure} from '../process/start-failure.ts';

export interface Conf {
  readonly config: ClusterConfig;
  readonly findings: readonly Finding[];
  readonly keys: readonly ClusterKey[];
  /** The files that the configuration comes from. */
  readonly files: ConfigFiles;
  /** The time just before the first file was read, ms since 1970. */
  readonly readMs: number;
}

export interface RefusedConf extends StartFailure {
  /** The first error, with its file and line. */
  readonly brief: string;
  readonly files: ConfigFiles;
  readonly findings: readonly Finding[];
}

/** Reads and checks the configuration and the key. Reports all findings, not only the first one. */
export async function readConf({
  nodeName,
  conf,
}: Pick<DaemonOptions, 'conf' | 'nodeName'>): Promise<Result<Conf, RefusedConf>> {
  const readMs = Date.now();
  const {config, findings, files} = await loadConfig({directory: conf, nodeName});
  if (config === null) {
    const ordered = errorsFirst(findings);
    const [first] = ordered;
    const brief = first === undefined ? conf : `${placeOf(first)}: ${first.message}`;
    const lines = ordered.map(findingLine);
    return err({exit: exitCodes.configuration, lines, brief, files, findings});
  }
  const keys = await readKeyFile(join(conf, 'secret.key'));
  if (keys.ok) return ok({config, findings, keys: keys.value, files, readMs});
  const {message} = keys.error;
  return err({...failure(exitCodes.configuration, keys.error), brief: message, files, findings});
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
  return {...failure(exitCodes.failed, error), brief: error.message, files, findings: []};
}
