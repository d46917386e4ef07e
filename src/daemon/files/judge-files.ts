/**
 * Checks whether the daemon could start with the configuration files on disk. This check reads and
 * parses all files, which may take longer than the heartbeat interval. So the daemon runs the check
 * in a separate process (`judge-files-process.ts`).
 */

import {decidingFiles} from '../../config/check/deciding-files.ts';
import {namedPaths} from '../../config/parse.ts';
import type {ConfigFiles} from '../../config/config-files.ts';
import {inSlices} from '../../config/io/in-slices.ts';
import {nodeName} from '../../base/common/ids.ts';
import {sha256Text} from '../../journal/io/journal-directory.ts';
import type {DaemonOptions} from '../process/options.ts';
import {readConf, type Conf} from './read-conf.ts';

export interface Judged {
  /** The first error, with its file and line. Null if the daemon could start with the files. */
  readonly refusal: string | null;
  /** A checksum of the contents of all configuration files. */
  readonly digest: string;
  /**
   * The files on which the result depends. If one of them changes, the configuration must be
   * checked again.
   */
  readonly paths: readonly string[];
}

/** Checks the files. `cluster` is the cluster name that the files must have. */
export async function judgeFiles(
  options: Pick<DaemonOptions, 'conf' | 'nodeName'>,
  cluster: string,
): Promise<Judged> {
  const conf = await readConf(options);
  if (!conf.ok) {
    const {brief, files} = conf.error;
    return {refusal: brief, digest: textsDigest(files), paths: namedPaths(files).deciding};
  }
  const {name} = conf.value.config;
  return {
    ...(await judgedOf(conf.value)),
    refusal: name === cluster ? null : otherName(cluster, name),
  };
}

/**
 * Returns the same result as `judgeFiles`, for files that the daemon has just accepted. They are
 * not checked again.
 */
export async function judgedOf({config, files}: Pick<Conf, 'config' | 'files'>): Promise<Judged> {
  const own = nodeName(files.facts.nodeName);
  const deciding = await inSlices(decidingFiles(config, own, files));
  const paths = deciding.map(({path}) => path);
  return {refusal: null, digest: textsDigest(files), paths: [...new Set(paths)]};
}

export function otherName(expected: string, found: string): string {
  return (
    `the cluster name in the configuration files is ${found}, ` +
    `but this daemon runs in cluster ${expected}`
  );
}

/** What the scripts contain does not count. */
export function textsDigest({texts}: Pick<ConfigFiles, 'texts'>): string {
  const all = [...texts].map(([name, text]) => [name, name.endsWith('/') ? '' : text] as const);
  const sorted = all.toSorted(([left], [right]) => (left < right ? -1 : 1));
  return sha256Text(JSON.stringify(sorted));
}
