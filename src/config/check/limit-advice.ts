/**
 * For a time outside of its range, the hint names the nearest limit. In cluster.conf a timing rule
 * may refuse that limit, so it is tried before it is advised.
 */

import type {ConfigFiles} from '../config-files.ts';
import {draftCluster} from '../draft.ts';
import {collectFindings} from '../findings/collect.ts';
import type {Finding} from '../findings/place.ts';
import {clusterFile} from '../service/service-names.ts';
import {checkSafety} from './safety.ts';

/** Each try reads the file again. */
const triesMax = 16;
const rangeCodes: readonly string[] = ['HA_CONF_OUT_OF_RANGE', 'HA_CONF_INTERVAL_NOT_POSITIVE'];
const limitHint = /^Write (?:\w+ = )?(\d[\d.hm]*[hms])(?: or more)?\.$/;

export function withTriedLimits(files: ConfigFiles, all: readonly Finding[]): readonly Finding[] {
  const tried = all
    .filter(({file, code}) => file === clusterFile && rangeCodes.includes(code))
    .slice(0, triesMax);
  return all.map((one) => (tried.includes(one) ? {...one, hint: triedHint(files, one)} : one));
}

function triedHint(files: ConfigFiles, {line, hint}: Finding): string {
  const lines = files.texts.get(clusterFile)!.split('\n');
  const [, limit] = limitHint.exec(hint) ?? [];
  const [start, key] = /^\s*(\w+)[^=]*=/.exec(lines[line - 1] ?? '') ?? [];
  if (limit === undefined || key === undefined) return hint;
  const known = errorsOf(files, lines).map(({message}) => message);
  const broken = errorsOf(files, lines.with(line - 1, `${start} ${limit}`)).filter(
    ({message}) => !known.includes(message),
  );
  const better = broken
    .flatMap((one) =>
      one.hint
        .replace(/\.$/, '')
        .replace(/^Write /, '')
        .split(', or '),
    )
    .find((way) => way.startsWith(`${key} = `));
  if (better !== undefined) return `Write ${better}.`;
  const more = new Set(broken.map((one) => one.hint));
  return more.size === 0 ? hint : `${hint} That requires another change. ${[...more].join(' ')}`;
}

/** The services play no part in these rules. */
function errorsOf(files: ConfigFiles, lines: readonly string[]): readonly Finding[] {
  const texts = new Map([...files.texts].filter(([name]) => ['nodes', 'monitor'].includes(name)));
  texts.set(clusterFile, lines.join('\n'));
  const {report, list} = collectFindings();
  checkSafety(draftCluster({...files, texts}, report), report);
  return list().filter(({severity}) => severity === 'error');
}
