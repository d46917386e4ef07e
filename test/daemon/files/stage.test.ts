/** An installation is cut off after each of its steps, and the next start completes it. */

import {existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync} from 'node:fs';
import {expect, test, vi} from 'vitest';
import {readMarks} from '../../../src/daemon/files/carried.ts';
import {headOf, noHistory, pruned, withGeneration} from '../../../src/daemon/files/history.ts';
import {readHistory, writeNext} from '../../../src/daemon/files/history-file.ts';
import {changesBetween} from '../../../src/daemon/files/marks.ts';
import {
  finishStage,
  installStaged,
  stageChanges,
  stageOf,
} from '../../../src/daemon/files/stage.ts';
import {listTree} from '../../../src/daemon/files/tree.ts';
import {inFolder} from '../../limits/edge.ts';

const power = vi.hoisted(() => ({steps: Infinity}));

vi.mock('node:fs/promises', async (original) => {
  const real = await original<Record<string, (...words: unknown[]) => Promise<unknown>>>();
  const failing = ['rename', 'rm', 'mkdir', 'chmod'].map((name) => [
    name,
    (...words: unknown[]) => {
      power.steps -= 1;
      return power.steps < 0 ? Promise.reject(new Error('no power')) : real[name]!(...words);
    },
  ]);
  return {...real, ...(Object.fromEntries(failing) as object)};
});

async function filesIn(directory: string): ReturnType<typeof readMarks> {
  const tree = await listTree(directory, new Map());
  return readMarks(tree, [...tree.keys()]);
}

/** `web.d` turns from a folder into a link, to a folder that has a file of the same name. */
function lay(path: string): void {
  for (const folder of ['old/web.d', 'new/db.d', 'state', 'far']) {
    mkdirSync(`${path}/${folder}`, {recursive: true});
  }
  for (const file of ['old/web.conf', 'old/gone.conf', 'old/web.d/run', 'old/db.d', 'far/run']) {
    writeFileSync(`${path}/${file}`, file);
  }
  for (const file of ['new/web.conf', 'new/db.d/run']) {
    writeFileSync(`${path}/${file}`, file, {mode: 0o750});
  }
  symlinkSync(`${path}/far`, `${path}/new/web.d`);
}

/** Returns which files the node has in the end, and whether the installation was cut off. */
function cutAfter(steps: number): Promise<{readonly has: string; readonly isCut: boolean}> {
  return inFolder(async (path) => {
    lay(path);
    const place = {conf: `${path}/old`, state: `${path}/state`, nodeName: 'node1'};
    const [before, after] = [await filesIn(place.conf), await filesIn(`${path}/new`)];
    const changes = changesBetween(before.marks, after.marks);
    const fields = {kind: 'apply', author: 'root', node: 'node1', at: '', what: ''} as const;
    await stageChanges(stageOf(place), changes, after.contents);
    await writeNext(place.state, pruned(withGeneration(noHistory, after, fields)));
    power.steps = steps;
    const isCut = await installStaged(stageOf(place), changes).then(
      () => false,
      () => true,
    );
    power.steps = Infinity;
    await finishStage(stageOf(place));
    const history = await readHistory(place.state);
    const isNew = history.ok && headOf(history.value) !== null;
    expect((await filesIn(place.conf)).marks).toEqual(isNew ? after.marks : before.marks);
    expect(readdirSync(place.conf).filter((name) => name.startsWith('.'))).toEqual([]);
    expect(existsSync(`${path}/far/run`)).toBe(true);
    return {has: isNew ? 'new' : 'old', isCut};
  });
}

test('after a crash a node has the old files and history, or the new ones', async () => {
  const ends: string[] = [];
  for (let isCut = true; isCut;) {
    const end = await cutAfter(ends.length);
    ends.push(end.has);
    ({isCut} = end);
  }
  expect(ends.join(' ')).toMatch(/^old( new){10,}$/);
}, 60_000);
