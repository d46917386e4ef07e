/** `ha apply` and the owners of files, on two daemons that run. */

import {chownSync, statSync} from 'node:fs';
import {expect, onTestFinished, test} from 'vitest';
import {startPair} from './pair.ts';

const asRoot = test.runIf(process.geteuid?.() === 0);

asRoot('a group is carried, also as the only change', {timeout: 120_000}, async () => {
  const {site, one, two} = await startPair();
  onTestFinished(() => site.remove());
  const file = 'configs/shared';
  one.write(file, 'text', 0o640);
  for (const gid of [1, 0]) {
    chownSync(one.path(file), 0, gid);
    expect(await one.report()).toMatchObject({exit: 0, result: 'applied'});
    expect(statSync(two.path(file))).toMatchObject({uid: 0, gid});
  }
  expect(await one.report()).toMatchObject({exit: 0, result: 'unchanged'});
});
