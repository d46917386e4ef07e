/**
 * No message of the program has a word beyond the five ideas, whichever screen, alert or page may
 * show it, or a second word for one thing. Exempt is only what somebody has asked for.
 */

import {expect, test} from 'vitest';
import {isTypeScript, readFiles} from '../tidy/files.ts';
import {linesWithSpecialWords} from '../tidy/special-words.ts';

/** By the reason why such a word may stand there. They match `PATH:LINE: CODE`. */
const exempt: Readonly<Record<string, readonly RegExp[]>> = {
  'with --all': [
    /^src\/cli\/command-table\/.*'ha check --all'/,
    /^src\/cli\/output\/(?:check|timeline)-lines.*(?:grade |proofNeeded)/,
    /^src\/operator\/status\/explain.*const (?:epoch|numbers) =/,
  ],
  'ha simulate, ha replay and the metrics': [
    /^src\/tools\/sim\//,
    /^src\/cli\/output\/replay-lines/,
    /^src\/operator\/status\/metrics/,
  ],
  'the reference': [
    /^src\/config\/(?:keys|cluster\/(?:arbitrator|fence)|options\/(?:cluster-keys|watchdog))\.ts/,
    /^src\/config\/findings\/safety-codes.*\(timing rule I\d+\)/,
    /^src\/heartbeat\/layout/,
    /^src\/operator\/web\/status-schema\//,
  ],
  'a response that `ha` rewords, and the commands of OpenHA print as it is': [
    /^src\/cli\/ask-daemon\/run-orders.*plainStates/,
    /^src\/engine\/service\/orders.*FROZEN_STOP/,
  ],
  'the words of other products': [
    /^src\/tools\/import\/opensvc\/cluster.*OpenSVC arbitrators/,
    /^src\/drivers\/ip\/address\/conflict.*arp probe/,
  ],
  'no message': [
    /^src\/arbitration\/io\/seal.*const purpose/,
    /^src\/config\/digest.*`arbiter /,
    /^src\/drivers\/app\/postgresql\/.*extract\(epoch/,
    /^src\/engine\/proof\/verdict-log.*clauses\.join/,
    /^src\/heartbeat\/peer-view.*must be higher/,
    /^src\/tools\/import\/pacemaker\/audit.*admin_epoch/,
  ],
};

test('messages need no word beyond the five ideas', () => {
  const found = readFiles('src').filter(isTypeScript).flatMap(linesWithSpecialWords);
  const places = Object.values(exempt).flat();
  expect(found.filter((line) => !places.some((place) => place.test(line)))).toEqual([]);
  expect(places.filter((place) => !found.some((line) => place.test(line)))).toEqual([]);
});

test.each([
  ['a.ts', 'say(`held by ${node} in epoch ${number}`);', true],
  ['a.ts', "say('needs a reset (P3)');", true],
  ['a.ts', 'say(`has only ${context.proof}`);', true],
  ['a.ts', "say('the arbiter does not answer');", true],
  ['a.ts', 'say(`generation ${number} is in force`);', true],
  ['a.ts', "say('no probe has found it');", true],
  ['a.ts', "say('arbitrator#1 takes no writes');", true],
  ['a.ts', "say('Write [arbitrator#1], probe = none or --arbiter-fail here');", false],
  ['a.tsx', '<dt>Epoch</dt>', true],
  ['a.ts', "if (verdict.proof === 'P3') use(epoch); // The epoch grows.", false],
  ['a.ts', 'say(`${verdict.cause.detail} before the upgrade`);', false],
])('%s: %s', (path, text, isFound) => {
  expect(linesWithSpecialWords({path, text})).toHaveLength(isFound ? 1 : 0);
});
