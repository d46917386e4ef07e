import {spawn} from 'node:child_process';
import {existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {fileURLToPath} from 'node:url';
import {expect, onTestFinished, test} from 'vitest';
import {hangMs} from '../../src/tools/demo/patience.ts';
import {naming} from '../naming.ts';

const pathOf = (file: string): string => fileURLToPath(new URL(`../../${file}`, import.meta.url));
const demo = [pathOf('bin/ha'), 'demo'];
const npmStart = [process.execPath, pathOf('scripts/run.mjs'), 'start'];
/** This limit is longer than the demo's own, so that a demo that hangs can say at which step. */
const demoMs = 2 * hangMs;

interface Played {
  readonly exit: number | null;
  readonly text: string;
  readonly directory: string;
}

function play(
  [program = '', ...args]: readonly string[],
  onText: (text: string) => void = () => {},
) {
  const child = spawn(program, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      onText(text);
    });
  }
  const ended = new Promise<Played>((resolve) => {
    child.on('close', (exit) => {
      resolve({exit, text, directory: /files are in (\S+)/.exec(text)?.[1] ?? ''});
    });
  });
  onTestFinished(() => void child.kill('SIGTERM'));
  return {child, ended};
}

/** Processes whose command line names the folder of the demo. */
function left(directory: string): readonly string[] {
  if (process.platform !== 'linux') return [];
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
        return line.includes(directory) ? [line] : [];
      } catch {
        return []; // It ended while we looked.
      }
    });
}

/** Returns a function that requests a page from the demo, and yields '' if nobody answers. */
function clientOf(text: string): () => Promise<string> {
  const directory = /files are in (\S+)/.exec(text)![1]!;
  const launcher = readFileSync(join(directory, 'node1/conf/web.d/web'), 'utf8');
  const [, port] = /web-server\.js'? (\d+)/.exec(launcher)!;
  return () =>
    fetch(`http://127.0.0.1:${port}/`, {signal: AbortSignal.timeout(10_000)})
      .then((response) => response.text())
      .catch(() => '');
}

/** With all that it said, because nothing else of it is left. */
function expectExit({exit, text}: Played, wanted: number): void {
  expect(exit, text).toBe(wanted);
}

function expectNothingLeft({directory}: Played): void {
  expect(directory).not.toBe('');
  expect(existsSync(directory)).toBe(false);
  expect(left(directory)).toEqual([]);
  // A guard names the folder only in the path of its socket.
  if (process.platform === 'linux') {
    expect(readFileSync('/proc/net/unix', 'utf8')).not.toContain(directory);
  }
}

test('the demo plays its takeover and sees each step from outside', {timeout: demoMs}, async () => {
  // Without a terminal `npm start` ends by itself.
  const played = await play(npmStart).ended;
  const steps = played.text.split('\n').filter((line) => /^\d\. /.test(line));
  expect(played.text).toContain('The demo succeeded: 9 of 9 steps were confirmed.');
  expectExit(played, 0);
  expect(steps).toMatchSnapshot();
  const frozen = played.text.slice(0, played.text.indexOf('\n2. '));
  expect(frozen, 'nothing moves while it is frozen').not.toMatch(/START_READY|STARTING|STARTED/);
  expectNothingLeft(played);
});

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
