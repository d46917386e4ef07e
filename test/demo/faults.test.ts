/** The demo on a machine that pauses it, with a service that fails, and after a signal. */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {expect, onTestFinished, test} from 'vitest';
import {hangMs} from '../../src/tools/demo/patience.ts';
import {naming} from '../naming.ts';
import {clientOf, demo, demoMs, expectExit, expectNothingLeft, play} from './play.ts';

test('the demo succeeds if it is paused during the whole outage', {timeout: demoMs}, async () => {
  let text = '';
  const {child, ended} = play([...demo, '--once'], (soFar) => (text = soFar));
  onTestFinished(() => void child.kill('SIGCONT'));
  const patiently = {timeout: hangMs, interval: 10};
  await expect.poll(() => text, patiently).toMatch(/^4\. /m);
  const server = clientOf(text);
  await expect.poll(server, patiently).not.toBe('node1\n');
  child.kill('SIGSTOP');
  await expect.poll(server, patiently).toBe('node2\n');
  child.kill('SIGCONT');
  const played = await ended;
  expectExit(played, 0);
  expectNothingLeft(played);
});

test('the demo succeeds if the active daemon stalls for 4 s', {timeout: demoMs}, async () => {
  let text = '';
  const {ended} = play([...demo, '--once'], (soFar) => (text = soFar));
  await expect.poll(() => text, {timeout: hangMs, interval: 10}).toMatch(/^8\. /m);
  const pid = Number(/node2 +pid (\d+)/.exec(text)![1]);
  // The duration is the fault. With `profile = fast`, node2's lease would expire meanwhile.
  process.kill(pid, 'SIGSTOP');
  await sleep(4_000);
  const answer = await clientOf(text)();
  process.kill(pid, 'SIGCONT');
  expect(answer).toBe('node2\n');
  expectExit(await ended, 0);
});

test(
  'a service that does not start makes the demo fail at that step',
  {timeout: demoMs},
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ha-launcher-'));
    onTestFinished(() => rmSync(directory, {recursive: true}));
    const launcher = join(directory, 'broken');
    writeFileSync(launcher, '#!/bin/sh\n[ "$1" = status ] && exit 3\n[ "$1" = stop ]\n');
    const played = await play([...demo, '--once', '--launcher', launcher]).ended;
    expect(played.text).toEqual(naming(/Step 2 failed: /, 'ha unfreeze web'));
    expect(played.text).toEqual(naming(/HTTP .* node1; seen: nobody/));
    expectExit(played, 1);
    expectNothingLeft(played);
  },
);

test('a demo that is told to end takes everything with it', {timeout: demoMs}, async () => {
  const {child, ended} = play(demo, (text) => {
    // The service runs by then, apart from its daemon.
    if (/^3\. /m.test(text)) child.kill('SIGTERM');
  });
  const played = await ended;
  expectExit(played, 0);
  expectNothingLeft(played);
});
