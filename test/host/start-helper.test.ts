import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {pathToFileURL} from 'node:url';
import {afterAll, describe, expect, test} from 'vitest';
import {startHelper} from '../../src/base/host/start-helper.ts';
import type {Helper} from '../../src/base/host/start-helper.ts';

const directory = mkdtempSync(join(tmpdir(), 'ha-helper-'));
afterAll(() => rmSync(directory, {recursive: true}));
let scripts = 0;

interface Run {
  readonly helper: Helper;
  readonly ended: Promise<string>;
  readonly said: Promise<string>;
}

function run(text: string, argument = ''): Run {
  scripts += 1;
  const path = join(directory, `helper${scripts}.mjs`);
  writeFileSync(path, text);
  const ended = Promise.withResolvers<string>();
  const said = Promise.withResolvers<string>();
  const helper = startHelper({
    script: pathToFileURL(path),
    flags: ['--max-old-space-size=16'],
    argument,
    onText: said.resolve,
    onEnd: ended.resolve,
  });
  return {helper, ended: ended.promise, said: said.promise};
}

describe('a helper process', () => {
  test('has its argument, no environment, and answers what it is told', async () => {
    const {helper, said} = run(
      `process.stdin.on('data', (text) => {
        const {HOME, PATH} = process.env;
        process.stdout.write(JSON.stringify([process.argv[2], String(text), HOME, PATH]));
      });`,
      'its task',
    );
    helper.tell('hello');
    expect(JSON.parse(await said)).toEqual(['its task', 'hello', null, null]);
    helper.kill();
  });

  test.each([
    ['process.exit(3)', 'exit code 3'],
    ["process.kill(process.pid, 'SIGKILL')", 'SIGKILL'],
    ["throw new RangeError('too much')", 'exit code 1: RangeError: too much'],
  ])('that does %s is reported with how it ended', async (text, how) => {
    expect(await run(text).ended).toBe(how);
  });

  test('that was killed says nothing more', async () => {
    const {helper, ended} = run("process.stdin.on('data', () => undefined)");
    let told = false;
    void ended.then(() => {
      told = true;
    });
    helper.kill();
    helper.tell('into the void');
    expect(await run('process.exit(0)').ended).toBe('exit code 0');
    expect(told).toBe(false);
  });
});

test('a helper that is not trusted is killed if it reads nothing', async () => {
  const end = Promise.withResolvers<string>();
  const helper = startHelper({
    script: new URL(import.meta.url),
    flags: ['--eval', 'setTimeout(() => {}, 30_000)'],
    argument: '',
    unreadBytesMax: 1_000,
    onText: () => undefined,
    onEnd: end.resolve,
  });
  // More than the buffers of the kernel take.
  for (let count = 0; count < 8; count += 1) helper.tell('x'.repeat(1 << 20));
  expect(await end.promise).toBe('SIGKILL');
});
