/**
 * Plays the scenarios in test/scenarios, and compares each transcript with the one in its file.
 * Transcripts have codes and values (in-codes.ts), so a reworded message changes none of them.
 * `UPDATE=1` rewrites them; commit such a change only if you understand what caused it.
 */

import {readFileSync, readdirSync, writeFileSync} from 'node:fs';
import {expect, it} from 'vitest';
import {parseScenario, playScenario} from '../../src/tools/sim/scenario.ts';
import {inCodes} from './in-codes.ts';

const directory = new URL('../scenarios/', import.meta.url);
const rule = '----\n';

/** Defines a test for every second scenario, so that two workers can share them. */
export function testScenarios(half: 0 | 1): void {
  const files = readdirSync(directory).filter((name) => name.endsWith('.txt'));
  it.each(files.toSorted().filter((_, index) => index % 2 === half))('the scenario %s', (name) => {
    const path = new URL(name, directory);
    const [source = '', golden = ''] = readFileSync(path, 'utf8').split(rule);
    const scenario = parseScenario(source);
    if (!scenario.ok) throw new Error(scenario.error);
    const played = playScenario(scenario.value, inCodes);
    expect(played).not.toMatch(/BROKEN [A-Z]\d/);
    if (process.env['UPDATE'] === '1') writeFileSync(path, source + rule + played);
    else expect(played).toBe(golden);
  });
}
