/**
 * Finds the values in the configuration that may be secrets although their names do not say so.
 * Output that people pass on masks these values wherever they appear, for example in the label of
 * a resource or in a journal record.
 */

import {mayBeSecret} from '../../base/common/secret-names.ts';
import {silent} from '../../config/findings/findings.ts';
import {readIni, unquote, type IniEntry} from '../../config/read/ini.ts';
import {splitWords} from '../../config/read/words.ts';

type Texts = ReadonlyMap<string, string>;

/** The path of a webhook is its password. Short paths such as `/health` are no such token. */
const urlPath = /\bhttps?:\/\/[^\s/"']+\/([^\s"']{12,})/g;

/** Returns the values of environment variables, and the paths of the URLs in commands. */
export function commandSecrets(texts: Texts): readonly string[] {
  return sectionsOf(texts)
    .flatMap(({entries}) => entries)
    .flatMap((entry) => [...variablesOf(entry), ...urlPathsOf(entry)]);
}

/** Returns the values in `[env]` sections, which other keys insert with `{env.NAME}`. */
export function referenceSecrets(texts: Texts): readonly string[] {
  return sectionsOf(texts)
    .flatMap(({name, entries}) => (name === 'env' ? entries : []))
    .flatMap(({key, raw}) => (mayBeSecret(key, unquote(raw)) ? unquote(raw) : []));
}

function sectionsOf(texts: Texts) {
  return [...texts].flatMap(([file, text]) =>
    /\.(?:conf|env)$/.test(file) ? readIni(file, text, silent).sections : [],
  );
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

/** The keys `url` and `check_url` name a bucket or a page, so their paths stay readable. */
function urlPathsOf({key, raw}: IniEntry): readonly string[] {
  return key.endsWith('url') ? [] : [...raw.matchAll(urlPath)].map(([, path]) => path!);
}
