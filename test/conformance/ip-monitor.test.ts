/**
 * `ip monitor` of iproute2 cuts a wait short: it prints a line as soon as a carrier goes or comes.
 */

import {spawn, spawnSync} from 'node:child_process';
import {createInterface} from 'node:readline';
import {expect, it, onTestFinished} from 'vitest';
import {hintOfIp} from '../../src/base/os/linux/events.ts';
import {noForwarding} from '../no-forwarding.ts';

const can = process.getuid?.() === 0 && spawnSync('ip', ['-V']).status === 0;
const [here, there] = [`ha-mon-${process.pid}-a`, `ha-mon-${process.pid}-b`];
const ip = (...words: readonly string[]): unknown => spawnSync('ip', words);

it.skipIf(!can)('ip monitor prints a line when the carrier goes, and when it comes', async () => {
  onTestFinished(() => {
    for (const one of [here, there]) ip('netns', 'del', one);
  });
  for (const one of [here, there]) ip('netns', 'add', one);
  for (const one of [here, there]) ip('netns', 'exec', one, 'sh', '-c', noForwarding);
  ip('-n', here, 'link', 'add', 'eth0', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', there);
  ip('-n', here, 'link', 'set', 'eth0', 'up');
  const words = ['-n', here, '-o', 'monitor', 'link', 'address'];
  const monitor = spawn('ip', words, {stdio: ['ignore', 'pipe', 'ignore']});
  onTestFinished(() => void monitor.kill('SIGKILL'));
  const told = new Set<string>();
  createInterface({input: monitor.stdout}).on('line', (line) => {
    told.add(hintOfIp(line)?.words.join(' ') ?? '');
  });
  // Nothing is told of what was before it listened: the cable is pulled until it has said so.
  const pull = (): boolean => {
    for (const state of ['up', 'down']) ip('-n', there, 'link', 'set', 'eth0', state);
    return told.has('LINK eth0 DOWN');
  };
  await expect.poll(pull, {timeout: 20_000}).toBe(true);
  told.clear();
  ip('-n', there, 'link', 'set', 'eth0', 'up');
  await expect.poll(() => told.has('LINK eth0 UP'), {timeout: 20_000}).toBe(true);
});
