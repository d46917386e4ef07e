/**
 * Finds the values in the configuration that may be secrets although their names do not say so.
 * Output that people pass on masks these values wherever they appear, for example in the label of
 * a resource or in a journal record.
 */

import {mayBeSecret} from '../../base/common/secret-names.ts';
import {silent} from '../../config/findings/findings.ts';
import type {LoadedConfig} from '../../config/io/read-directory.ts';
import {readIni, unquote, type IniEntry} from '../../config/read/ini.ts';
import {splitWords} from '../../config/read/words.ts';

/** The path of a webhook is its password. Short paths such as `/health` are no such token. */
const urlPath = /\bhttps?:\/\/[^\s/"']+\/([^\s"']{8,})/g;

/** Returns the values of environment variables and of `[env]`, and the paths of URLs. */
export function unnamedSecrets({files, config}: LoadedConfig): readonly string[] {
  const texts = [...files.texts].filter(([file]) => /\.(?:conf|env)$/.test(file));
  const values = texts.flatMap(([file, text]) => [
    ...urlPathsIn(text),
    ...readIni(file, text, silent).sections.flatMap(({name, entries}) =>
      entries.flatMap(name === 'env' ? referenceOf : variablesOf),
    ),
  ]);
  // A variable may hold the name of a node or a service, without which the output is unreadable.
  const names: readonly string[] =
    config?.services.flatMap((one) => [one.name, ...one.nodes]) ?? [];
  return values.filter((value) => !names.includes(value));
}

function referenceOf({key, raw}: IniEntry): readonly string[] {
  return mayBeSecret(key, unquote(raw)) ? [unquote(raw)] : [];
}

function variablesOf({key, raw}: IniEntry): readonly string[] {
  if (key !== 'environment' && key !== 'run_args') return [];
  const assignment = key === 'environment' ? /^([^=]+)=(.+)$/s : /^(?:--env=|-e=?)?(\w+)=(.+)$/s;
  // The quotes around a whole value may also be those of a single assignment with a blank in it.
  const words = [raw, unquote(raw)].map(splitWords).flatMap((one) => (one.ok ? one.value : []));
  return words.flatMap((word) => {
    const [, name, value = ''] = assignment.exec(word) ?? [];
    return name !== undefined && mayBeSecret(name, value) ? value : [];
  });
}

/** Comments count too. The keys `url` and `check_url` name a bucket or a page, and stay readable. */
function urlPathsIn(text: string): readonly string[] {
  const others = text.replaceAll(/^[ \t]*(?:check_)?url\b.*/gm, '');
  return [...others.matchAll(urlPath)].map(([, path]) => path!);
}
