import {expect, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {needDaemon} from '../../../src/cli/ask-daemon/need-daemon.ts';
import type {World} from '../../../src/cli/terminal/process-context.ts';
import type {SeenView} from '../../../src/cli/terminal/seen-view.ts';
import {healthy} from '../../status/views.ts';

const world = {stderr: {write: () => undefined}} as unknown as World;
const live: SeenView = {view: healthy(), stale: null};

/** The status that a daemon has left behind, with or without `--keep`. */
function stored(keeping: boolean, ageMs: number): SeenView {
  const view = healthy();
  const nodes = view.nodes.map((node) => ({...node, keeping}));
  return {view: {...view, nodes}, stale: {ageMs, why: '', commands: [], guard: []}};
}

test.each([
  ['waits for the daemon that follows a stop with --keep', stored(true, 1_000), live.view],
  ['does not wait long after such a stop', stored(true, 60_000), exitCodes.unreachable],
  ['does not wait after an ordinary stop', stored(false, 1_000), exitCodes.unreachable],
])('a command %s', async (_title, first, expected) => {
  const answers = [first, first, live];
  expect(await needDaemon({world}, () => Promise.resolve(answers.shift()!))).toBe(expected);
});
