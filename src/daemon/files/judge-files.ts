/** Checks whether the daemon could start with the configuration files on disk. */

import type {ConfigFiles} from '../../config/config-files.ts';
import {sha256Text} from '../../journal/io/journal-directory.ts';
import type {DaemonOptions} from '../process/options.ts';
import {readConf, isRefusal} from './read-conf.ts';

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

/** `cluster` is the name that the files must have. Rejects if they could not be checked. */
export async function judgeFiles(
  options: Pick<DaemonOptions, 'conf' | 'nodeName'>,
  cluster: string,
  signal: AbortSignal,
): Promise<Judged> {
  const conf = await readConf(options, {priority: 'background', signal});
  if (conf.ok) {
    const {config, files, paths} = conf.value;
    const refusal = config.name === cluster ? null : otherName(cluster, config.name);
    return {refusal, digest: textsDigest(files), paths};
  }
  if (!isRefusal(conf.error)) throw new Error(conf.error.lines.join(' '));
  const {brief, files, paths} = conf.error;
  return {refusal: brief, digest: textsDigest(files), paths};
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
