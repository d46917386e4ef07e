/**
 * Every limit of the table, at its edge and one past it: all works, then the user is told what
 * there is too much of, where, and what to do. Both in little memory and time.
 */

import {once} from 'node:events';
import {Worker} from 'node:worker_threads';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {limits} from '../../src/base/common/limit-table.ts';
import {edges} from './edges.ts';
import type {Trial} from './trial.ts';

/** The thread ends with ERR_WORKER_OUT_OF_MEMORY beyond it. */
const memoryMb = 192;
/** For a trial on a machine that does five other things. */
const trialMs = 60_000;

const chapters = Object.keys(limits) as readonly (keyof typeof limits)[];
const rows = chapters.flatMap((chapter) =>
  Object.entries(limits[chapter]).map(([name, limit]) => ({
    id: `${chapter}.${name}`,
    chapter,
    name,
    ...limit,
  })),
);

let worker: Worker;
beforeAll(() => {
  const resourceLimits = {maxOldGenerationSizeMb: memoryMb};
  worker = new Worker(new URL('./trial.ts', import.meta.url), {resourceLimits});
});
afterAll(() => worker.terminate());

async function tryWith(trial: Trial): Promise<string> {
  worker.postMessage(trial, []);
  const [said] = (await once(worker, 'message', {signal: AbortSignal.timeout(trialMs)})) as [
    string,
  ];
  return said;
}

test('each limit has a trial, and each trial a limit', () => {
  for (const chapter of chapters) {
    expect(Object.keys(edges[chapter]).toSorted()).toEqual(Object.keys(limits[chapter]).toSorted());
  }
});

/** Findings that no single line has caused. */
const ofWhole = ['entries', 'fileBytes', 'lines', 'findings', 'clusterKeys', 'launchers'];
/** For example `web.conf:12: the file would have 65 words. Shorten it. (HA_CONF_BAD_VALUE)`. */
const finding = (code: string): RegExp =>
  new RegExp(`^\\S+:[1-9]\\d*: .+\\. [A-Z].+\\. \\(${code}\\)$`);
const wholeFinding = (code: string): RegExp => new RegExp(`^.+\\. [A-Z].+\\. \\(${code}\\)$`);

describe.each(rows)('the limit $id', {timeout: 3 * trialMs}, (row) => {
  const {chapter, name, most, beyond} = row;

  test('holds at its edge, and one past it the user is told why and what to do', async () => {
    expect(await tryWith({chapter, name, count: most})).toBe('');
    const said = await tryWith({chapter, name, count: most + 1});
    expect(said).not.toBe('');
    const exit = /exit code \d+/.exec(beyond);
    if (exit !== null) expect(said).toContain(exit[0]);
    if (!beyond.startsWith('HA_')) return;
    const hasLine = beyond.startsWith('HA_CONF') && !ofWhole.includes(name);
    expect(said.split('\n')[0]).toMatch((hasLine ? finding : wholeFinding)(beyond));
    expect(said.split(/\D+/)).toContain(String(most));
    // Nothing else is said to be wrong because of it.
    expect(said.split('\n').filter((line) => !line.includes(beyond))).toEqual([]);
  });
});
