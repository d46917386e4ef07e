/**
 * What a person reads who is woken up, in each situation, and what comes of the advice. A file has
 * the situation, what the screen must show there, and the advice as it was followed. `UPDATE=1`
 * writes them anew: read them as somebody who was asleep a minute ago.
 */

import {readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {reasons, type ReasonCode} from '../../src/base/common/reasons.ts';
import {remediesFor} from '../../src/operator/status/remedies.ts';
import {internalCodes} from './internal-codes.ts';
import {playSituation, readSituation} from './situation.ts';

const directory = new URL('./situations/', import.meta.url);
const files = readdirSync(directory).filter((name) => name.endsWith('.txt'));
const rule = '----\n';
const goldenOf = (name: string): readonly string[] =>
  readFileSync(new URL(name, directory), 'utf8').split(rule);

/** What the screen says of a reason in words of its own. */
const ownWords: Readonly<Record<string, string>> = {
  'fence-unsure': 'FENCE_UNSURE',
  'service-down': 'may be down, because',
  'resource-impaired': 'but a resource is degraded',
};
/** What the simulator has no words for, and where it is tried. */
const triedElsewhere: Readonly<Record<string, string>> = {
  'config-partial': 'daemon/process/boundary.test.ts',
  'not-serving': 'engine/resources/health.test.ts',
};

describe('the screen', () => {
  it.each(files)('%s', async (name) => {
    const [source = '', golden = ''] = goldenOf(name);
    const {text, broken, isAsSaid} = await playSituation(readSituation(source));
    expect(broken, text).toEqual([]);
    // First: an update keeps nothing that does not help.
    expect(isAsSaid, text).toBe(true);
    expect(internalCodes(text), text).toEqual([]);
    if (process.env['UPDATE'] === '1') {
      writeFileSync(new URL(name, directory), source + rule + text);
    } else expect(text).toBe(golden);
  });

  it('shows a situation for each reason that has a command', () => {
    const context = {service: 'SVC', node: 'NODE', peer: 'NODE'};
    const codes = (Object.keys(reasons) as ReasonCode[]).filter(
      (code) => remediesFor(code, context).length > 0,
    );
    expect(codes.length).toBeGreaterThan(40);
    const shown = files.map((name) => goldenOf(name)[1] ?? '').join('\n');
    const flat = shown.replaceAll(/\s+/g, ' ');
    const missing = codes
      .filter((code) => !flat.includes(`${code}:`) && !flat.includes(`(${code})`))
      .filter((code) => !flat.includes(`${code.toUpperCase().replaceAll('-', '_')}:`))
      .filter((code) => !flat.includes(reasons[code]))
      .filter((code) => !flat.includes(ownWords[code] ?? '(no words of its own)'))
      .filter((code) => {
        const file = triedElsewhere[code];
        if (file === undefined) return true;
        return !readFileSync(new URL(`../${file}`, import.meta.url), 'utf8').includes(code);
      });
    expect(missing.join(' ')).toBe('');
  });
});
