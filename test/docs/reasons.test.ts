/**
 * docs/reference/reasons.md: codes, sentences and commands are made from the code, the notes are
 * written by hand. Who waits for something must read here what to do.
 */

import {describe, expect, test} from 'vitest';
import {reasons, type ReasonCode} from '../../src/base/common/reasons.ts';
import {remediesFor} from '../../src/operator/status/remedies.ts';
import {readFiles} from '../tidy/files.ts';
import {expectTable} from './made.ts';
import {page} from './pages.ts';

const {text} = page('docs/reference/reasons.md');
const rows = [...text.matchAll(/^\| `([a-z-]+)` \|.* \| ([^|]*) \|$/gm)];
const notes = new Map(rows.map(([, code, note]) => [code!, note!]));
const context = {service: 'SVC', node: 'NODE', peer: 'NODE'};
const commandsOf = (reason: string): readonly string[] =>
  remediesFor(reason as ReasonCode, context);

const judging = /\/(?:propose-start|rank|(?:ownership|judge)\/[\w-]+)\.ts$/;

/** Reasons that the engine and the judge give for waiting or refusing. */
function waitingReasons(): readonly string[] {
  const pattern = /(?:\bno|frozen|wait|refusal)\(\s*(?:'\w+',\s*)?'([a-z-]+)'/g;
  const given = readFiles('src/engine', 'src/ownership', 'src/judge', 'src/arbitration')
    .filter(({path}) => judging.test(path))
    .flatMap((file) => [...file.text.matchAll(pattern)].map((match) => match[1]!));
  return [...new Set(given)].filter((reason) => reason in reasons);
}

/** These end by themselves, or need nothing. */
const calm = [
  'peer-runs-it',
  'peer-silent-briefly',
  'disk-wait',
  'arbiter-wait',
  'node-leaving',
  'better-placed-peer',
];

describe('docs/reference/reasons.md', () => {
  test('has each reason with the commands that end it', () => {
    const made = Object.entries(reasons).map(([reason, sentence]) => {
      const commands = commandsOf(reason).map((command) => `\`${command}\``);
      return [`\`${reason}\``, sentence, commands.join(', '), notes.get(reason) ?? ''];
    });
    expectTable('docs/reference/reasons.md', '| code | meaning | commands | notes |', made);
  });

  test('says what to do for each reason to wait', () => {
    const given = waitingReasons();
    expect(given.length).toBeGreaterThan(20);
    const silent = given.filter(
      (reason) => commandsOf(reason).length === 0 && (notes.get(reason) ?? '') === '',
    );
    expect(silent.filter((reason) => !calm.includes(reason))).toEqual([]);
  });
});
