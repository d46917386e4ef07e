/** Words and codes that scripts match: in answers, in the journal, in messages. */

import {configCodes} from '../../src/config/findings/codes.ts';
import {monitorActionWords, serviceClasses} from '../../src/config/types.ts';
import {dropReasons} from '../../src/heartbeat/types.ts';
import {reasons} from '../../src/base/common/reasons.ts';
import {serviceStates} from '../../src/base/common/words.ts';
import {readFiles} from '../tidy/files.ts';
import {keepPromises} from './promised.ts';

const source = readFiles('src');

/** Upper-case words in quotes, or keys of a table: codes of errors, alarms, first lines. */
function codesIn(pattern: RegExp, ...paths: readonly string[]): readonly string[] {
  const files = source.filter(({path}) => paths.some((start) => path.startsWith(start)));
  const found = files.flatMap(({text}) => [...text.matchAll(pattern)].map((match) => match[1]!));
  return [...new Set(found)].toSorted();
}

const errorCode = /(?:'|^ +)(HA_[A-Z0-9_]+)(?:'|:)/gm;
const alarmCode = /'([A-Z]+(?:_[A-Z]+)*)'/g;
const alarmFiles = [
  'src/engine/status/alarms',
  'src/daemon/sync/late-copies',
  'src/operator/status/headline',
  'src/operator/status/levels',
  'src/operator/status/abnormal-services',
  'src/operator/status/guard',
];

const words: Readonly<Record<string, readonly string[]>> = {
  'reason': Object.keys(reasons),
  'error': codesIn(errorCode, 'src/'),
  'alarm or level': codesIn(alarmCode, ...alarmFiles),
  'state': serviceStates,
  'class': serviceClasses,
  'monitor action': monitorActionWords,
  'dropped frame': dropReasons,
};

const severities = ['note', 'warning', 'error'];

function answerTo(question: string): string | null {
  const [, kind = '', word = ''] = /^(.*): (\S+)$/.exec(question) ?? [];
  if (!words[kind]!.includes(word)) return null;
  const finding = configCodes[word as keyof typeof configCodes];
  return finding?.severity ?? 'is used';
}

keepPromises({
  name: 'codes',
  to: 'scripts and alerts',
  questions: () =>
    Object.entries(words).flatMap(([kind, all]) => all.map((word) => `${kind}: ${word}`)),
  ask: answerTo,
  // A file that was taken with a warning must not be refused; a milder word is welcome.
  isKept: (was, is) => severities.includes(is) && severities.indexOf(is) < severities.indexOf(was),
});
